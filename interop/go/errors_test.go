//go:build go1.25

package cluster

import (
	"errors"
	"slices"
	"testing"
)

func TestEachVerdictMatchesOnlyItsErrors(t *testing.T) {
	for verdict, expected := range map[byte][]error{
		1: {ErrNoHandler}, 2: {ErrFailed, ErrLeaving, ErrNoMember}, 3: {ErrFailed, ErrNoResponse},
		4: {ErrFailed}, 5: {ErrFailed, ErrNoResponse}, 6: {ErrFailed, ErrOverloaded}, 200: {ErrFailed},
	} {
		all := []error{ErrNoHandler, ErrFailed, ErrLeaving, ErrNoMember, ErrNoResponse, ErrOverloaded}
		err := errorOfFailure([]byte{verdict})
		expect(t, slices.DeleteFunc(all, func(other error) bool { return !errors.Is(err, other) }), expected...)
	}
}
