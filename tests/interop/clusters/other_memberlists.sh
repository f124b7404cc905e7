#!/usr/bin/env bash
# other_memberlists.sh GO BIN
#
# Scenarios with --memberlist: the oldest version, the oldest for our Go package, and a fork.
source "$(dirname "$0")/../../support/shell_tests.sh"

go=$1 bin=$2
project=$(cd "$(dirname "$0")/../../.." && pwd)
interop=$project/scripts/interop

cp -r "$(GOTOOLCHAIN=local "$go" -C "$project/interop" list -m -f '{{.Dir}}' github.com/hashicorp/memberlist)" "$dir/our fork"
chmod -R u+w "$dir/our fork"
cd "$dir" || exit

for choice in "v0.3.1:without" "v0.5.3:with" "our fork:with"; do
    version=${choice%:*}
    peer=$("$project/scripts/go/peer" "$version")
    expect "a cluster with $version" 0 "Go nodes have memberlist .*$version, .*, ${choice#*:} our package" \
        "$interop" converge --bin "$bin" --key-bits 128 --memberlist "$version"
    report "its Go nodes run that peer" "$(grep -qF "+ $peer " "$dir/out" || echo "none is $peer")"

    start seed "$bin/memberlist-agent" --name seed --bind 127.0.0.1:0 --events json
    start go "$peer" --name go --bind 127.0.0.1:0 --events json --stats-every 100ms --join "${address[seed]}"
    await go '"push_pulls_dialed":1'
    report "the counters of $version reach the peer" ""
    stop go KILL
    stop seed KILL
done
rm -r "$(dirname "$peer")"   # the fork's

peer=$("$project/scripts/go/peer" v0.3.1)
expect "tables need a newer version" 77 "SKIPPED: .*v0.5.3.*v0.3.1" "$interop" tables --bin "$bin" --memberlist 0.3.1
expect "a plain peer refuses a table" 2 "not in this build" "$peer" --name go --bind 127.0.0.1:0 --table services
expect "the table of results names the version" 0 "^converge .*PASS \(memberlist v0.3.1\)" \
    env TMPDIR="$dir" "$project/interop/clusters/matrix.sh" "$bin" "$peer" "$dir/table.md" 1 converge serf
expect "and the scenarios that cannot use it" 0 "serf .*SKIPPED: .*their own memberlist" cat "$dir/table.md"
expect "a version that does not exist fails" 1 "^FAIL: .*v0.99.0" \
    env GOPROXY=off "$interop" converge --bin "$bin" --memberlist v0.99.0
conclude
