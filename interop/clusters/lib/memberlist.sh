# Sourced by scripts/interop and cluster.sh: which memberlist the Go nodes have.

memberlist=""   # what --memberlist has chosen: a version, or an absolute path
go_peer=""      # the program of the Go nodes

# choose_memberlist VERSION|FOLDER: sets `memberlist`, or fails with one line.
choose_memberlist() {
    local oldest=v0.3.1
    if [[ "$1" =~ ^v?[0-9]+\.[0-9]+\.[0-9]+(-[-.0-9A-Za-z]+)?$ ]]; then
        memberlist=v${1#v}
        printf '%s\n' $oldest "$memberlist" | sort -CV || fail "--memberlist takes $oldest or later, not $memberlist"
    else
        memberlist=$(cd "$caller_directory" && realpath -m -- "${1:-/}")
        [[ -f "$memberlist/go.mod" && -f "$memberlist/memberlist.go" ]] ||
            fail "--memberlist takes a version such as v0.5.3, or a folder with go.mod and memberlist.go, not '$1'"
    fi
}

# build_chosen_peer: sets `go_peer`, or ends with a verdict.
build_chosen_peer() {
    [[ -n "$(find_any_go)" ]] || skip "no Go nodes, because there is no Go 1.18 or later"
    go_peer=$(scripts/go/peer "$memberlist") ||
        end_with_failure "go-peer cannot be built with memberlist $memberlist, see above"
}

# describe_peer: prints what go-peer says about its build. That of an older release says nothing.
describe_peer() { "$go_peer" --version 2>/dev/null || true; }

# need_go_package: skips a scenario whose Go nodes need topics, requests or tables, if they lack
# these.
need_go_package() {
    [[ "$(describe_peer)" != *"without our package" ]] ||
        skip "it needs our Go package, and so Go 1.24 and memberlist v0.5.3; go-peer has $(describe_peer)"
}

skip_for_own_memberlist() { skip "its Go programs bring their own memberlist, so --memberlist does not apply"; }
