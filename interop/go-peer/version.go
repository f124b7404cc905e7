// What -version prints. The scripts read it.
package main

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
)

// describeBuild returns a line such as `memberlist v0.5.0, go1.19.8, without our package`.
func describeBuild() string {
	kind := "without"
	if hasPackage {
		kind = "with"
	}
	return fmt.Sprintf("memberlist %s, %s, %s our package", linkedMemberlist(), runtime.Version(), kind)
}

// linkedMemberlist returns the version that the linker has recorded, or the folder of a fork.
func linkedMemberlist() string {
	build, isKnown := debug.ReadBuildInfo()
	if !isKnown {
		return "unknown"
	}
	for _, module := range build.Deps {
		if module.Path != "github.com/hashicorp/memberlist" {
			continue
		}
		if module.Replace != nil {
			module = module.Replace
		}
		if strings.HasPrefix(module.Version, "v") {
			return module.Version
		}
		return module.Path
	}
	return "unknown"
}
