package cluster

import (
	"errors"
	"fmt"
)

// Errors may be wrapped, so test for them with [errors.Is].
var (
	ErrInvalid   = errors.New("invalid argument")
	ErrLimit     = errors.New("limit exceeded")
	ErrBusy      = errors.New("too much is waiting to be sent")
	ErrNoMember  = errors.New("no such member")
	ErrNoHandler = errors.New("no handler")
	ErrFailed    = errors.New("the member reports a failure")
	ErrShutdown  = errors.New("the node has shut down")
	// ErrStream wraps the network's error if a connection could not be opened, or has failed for good.
	ErrStream = errors.New("the stream has failed")
)

// These say why a member has failed a request. Such an error also matches [ErrFailed].
var (
	// ErrLeaving means that the request was not handled, so it is safe to ask another member. The
	// error also matches [ErrNoMember], which the caller would get a moment later.
	ErrLeaving = errors.New("the member is leaving")
	// ErrOverloaded means that the request was not handled, so it is safe to ask again.
	ErrOverloaded = errors.New("the member is overloaded")
	// ErrNoResponse means that no reply will come, although the request may have been handled.
	ErrNoResponse = errors.New("the member has dropped the request")
)

// The status codes of failures and confirmations. See "Requests" in docs/internals/topics.md.
const (
	verdictAccepted = iota
	verdictNoHandler
	verdictLeaving
	verdictUncertain
	verdictFailed
	verdictDropped
	verdictOverloaded
	verdictHeld
	verdictPiece
	verdictFull
)

// refusal has the text of its first error, and matches all of them.
type refusal struct{ matches []error }

func (r *refusal) Error() string   { return r.matches[0].Error() }
func (r *refusal) Unwrap() []error { return r.matches }

// errorOfFailure returns what the payload of a failure means to the caller.
func errorOfFailure(payload []byte) error {
	if len(payload) == 0 {
		return ErrNoHandler
	}
	switch payload[0] {
	case verdictNoHandler:
		return ErrNoHandler
	case verdictLeaving:
		return &refusal{[]error{ErrLeaving, ErrNoMember, ErrFailed}}
	case verdictOverloaded:
		return &refusal{[]error{ErrOverloaded, ErrFailed}}
	case verdictUncertain, verdictDropped:
		return &refusal{[]error{ErrNoResponse, ErrFailed}}
	default:
		return fmt.Errorf("%w: verdict %d, %q", ErrFailed, payload[0], cutFailure(payload)[1:])
	}
}

// goneMeanwhile is the one ErrNoMember after which the request may have been handled.
type goneMeanwhile struct{ member string }

func (g goneMeanwhile) Unwrap() error { return ErrNoMember }
func (g goneMeanwhile) Error() string {
	return fmt.Sprintf("%v: %q has failed or left", ErrNoMember, g.member)
}

// isTimeout also finds the timeout in an error that a transport has wrapped.
func isTimeout(err error) bool {
	var timeout interface{ Timeout() bool }
	return errors.As(err, &timeout) && timeout.Timeout()
}

// streamError matches ErrStream. It remains a net.Error, with the text of the network's error.
type streamError struct{ error }

func (e streamError) Unwrap() error        { return e.error }
func (e streamError) Is(target error) bool { return target == ErrStream }
func (e streamError) Timeout() bool        { return isTimeout(e.error) }
func (e streamError) Temporary() bool      { return e.Timeout() }
