# Sourced by common.sh: which Go the scripts use, and what it can build.
# shellcheck shell=bash

# go_minor GO: prints 26 for Go 1.26.8, and 0 for a program that does not answer as Go does.
go_minor() {
    local version
    version=$(GOTOOLCHAIN=local "$1" env GOVERSION 2>/dev/null) || true
    if [[ "$version" =~ go1\.([0-9]+) ]]; then echo "${BASH_REMATCH[1]}"; else echo 0; fi
}

# toolchain_of GO: prints the Go that GO switches to in interop/ if the user has set GOTOOLCHAIN,
# in the environment or with `go env -w`. Otherwise it prints GO, so that no toolchain is downloaded
# unasked. Callers run the result with GOTOOLCHAIN=local.
toolchain_of() {
    local root=""
    if [[ -n "${GOTOOLCHAIN:-}" ]] || grep -qs '^GOTOOLCHAIN=' "$(GOTOOLCHAIN=local "$1" env GOENV 2>/dev/null)"; then
        root=$(cd interop && "$1" env GOROOT) || true   # Go says why it cannot switch
    fi
    if [[ -n "$root" && -x "$root/bin/go" ]]; then echo "$root/bin/go"; else echo "$1"; fi
}

# first_go_from MINOR: prints the path of a Go 1.MINOR or later, or nothing.
first_go_from() {
    local go
    for go in "$(command -v go || true)" /usr/local/go/bin/go; do
        [[ -x "$go" ]] || continue
        go=$(toolchain_of "$go")
        if (($(go_minor "$go") >= $1)); then
            echo "$go"
            return
        fi
    done
}

# find_go: prints the path of a Go that can build all of interop/, or nothing.
find_go() { first_go_from 26; }

# find_any_go: prints that, or else the path of a Go that is enough for scripts/go/peer.
find_any_go() { find_go | grep . || first_go_from 18; }

# can_build_go: whether there is a recent Go and the modules of interop/ are here, so that CMake
# builds all Go programs. interop/CMakeLists.txt asks this question and the next, too.
can_build_go() {
    local go
    go=$(find_go)
    [[ -n "$go" ]] && (cd interop && GOTOOLCHAIN=local GOPROXY=off "$go" list -deps ./go-peer >/dev/null 2>&1)
}

# can_build_go_peer: whether CMake builds at least go-peer.
can_build_go_peer() {
    if [[ -n "$(find_go)" ]]; then can_build_go; else GOPROXY=off scripts/go/peer >/dev/null 2>&1; fi
}

# can_build_go_target TARGET
can_build_go_target() { if [[ $1 == go_peer ]]; then can_build_go_peer; else can_build_go; fi; }
