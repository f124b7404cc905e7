#!/usr/bin/env bash
# script_verdicts.sh
#
# scripts/interop and the scripts that call it end with a line that says PASS, FAIL or SKIPPED, also
# where the build fails or there is no Go. A mistake on the command line is reported in one line
# before anything is built. The programs of this test are stubs.
source "$(dirname "$0")/../support/shell_tests.sh"

copy_scripts
export TMPDIR=$dir
# shellcheck disable=SC2016  # for the stub
go_stub='case "$1" in env) echo go1.26.0 ;; esac'

# ends_with CODE VERDICT SCRIPT ARGUMENTS...: VERDICT is a pattern for the last line, of output and
# errors.
ends_with() {
    local expected=$1 verdict=$2 code=0 problem=""
    shift 2
    PATH=$dir/bin:$PATH timeout 60 "$dir/project/scripts/$1" "${@:2}" >"$dir/out" 2>&1 || code=$?
    ((code == expected)) || problem="exit code $code; "
    tail -n 1 "$dir/out" | grep -Eqx "$verdict" || problem+="its last line is: $(tail -n 1 "$dir/out")"
    report "$* ends with '$verdict'" "$problem"
}

# complains PATTERN SCRIPT ARGUMENTS...: with one line, and builds nothing.
complains() {
    local pattern=$1
    shift
    ends_with 1 "$pattern" "$@"
    (($(wc -l <"$dir/out") == 1)) && problem="" || problem=$(<"$dir/out")
    report "$* says so in one line" "$problem"
}

write_stub go "$go_stub"
write_stub cmake 'exit 1'
four=(interop-basic.sh interop-encrypted.sh interop-udp-only.sh interop-go-joins.sh)
for script in "${four[@]}"; do
    ends_with 1 "FAIL: the build failed.* memberlist-agent go_peer" "$script"
done
ends_with 1 "FAIL: the build failed.* release .*" interop crash --preset release
ends_with 1 "FAIL: the build failed.*" interop old-peers
ends_with 1 "FAIL: the build failed.*" interop compare
ends_with 1 "FAIL: no memberlist-agent in '/nowhere'.*" interop-basic.sh --bin /nowhere

printf '#!/bin/sh\nexit 1\n' >"$dir/project/scripts/bootstrap"
ends_with 1 "FAIL: scripts/bootstrap failed.*" interop-basic.sh
printf '#!/bin/sh\n' >"$dir/project/scripts/bootstrap"

# ---- what is installed and built ----

printf '#!/bin/sh\necho "installs <$*>"\n' >"$dir/project/scripts/bootstrap"
# prepares PATTERN ARGUMENTS...: the output of scripts/interop, as one line, matches.
prepares() {
    PATH=$dir/bin:$PATH timeout 60 "$dir/project/scripts/interop" "${@:2}" >"$dir/out" 2>&1 || true
    report "interop ${*:2}: $1" "$(tr '\n' ' ' <"$dir/out" | grep -Ev "$1" || true)"
}
prepares "installs <agent>.*build agent memberlist-agent go_peer" basic
prepares "installs <agent>.*build agent memberlist-agent go_peer" full --preset demo
prepares "installs <demo>.*build demo demo-member go_peer" demo
prepares "installs <agent>.*build agent memberlist-agent go_peer" demo --preset agent
prepares "installs <>.*build release demo-member memberlist-debug-members go_peer" demo --preset release
ends_with 1 "FAIL: the build failed.* demo demo-member go_peer" demo --label blue
prepares "installs <>.*build dev memberlist-agent memberlist-debug-members go_peer" full
prepares "installs <>" udp-only
prepares "installs <old-peers>" old-peers
prepares "installs <old-peers>.*build dev .*-codec .*-ping .*-recv go_peer go_serf datacenter go_scheduler( |\$)"
prepares "^FAIL: no memberlist-agent" basic --bin /nowhere

# ---- several at a time ----

# Neither `basic` nor `soak` ends before the other has begun, and `crash` fails.
cp "$dir/project/interop/clusters/cluster.sh" "$dir/cluster.sh"
cat >"$dir/project/interop/clusters/cluster.sh" <<END
#!/bin/sh
echo "\$1 begins"
touch "$dir/\$1.began"
[ "\$1" != crash ] || { echo "FAIL: as planned"; exit 1; }
until [ -e "$dir/basic.began" ] && [ -e "$dir/soak.began" ] || [ ! -d "$dir" ]; do sleep 0.1; done
echo PASS
END
write_stub cmake 'exit 0'
ends_with 1 "2 passed, 1 failed, 0 skipped; .*" interop --jobs 2 basic crash soak
order=$(sed -n 's/^starting //p' "$dir/out" | xargs)
report "the longest starts first" "$([[ "$order" == "soak basic crash" ]] || echo "the order is: $order")"
for name in basic soak; do
    whole=$(grep -A 3 -x "==== $name ====" "$dir/out" | tail -n 2 | xargs)
    report "the output of $name is in one piece" "$([[ "$whole" == "$name begins PASS" ]] || cat "$dir/out")"
done
cp "$dir/cluster.sh" "$dir/project/interop/clusters/cluster.sh"
write_stub cmake 'exit 1'
printf '#!/bin/sh\n' >"$dir/project/scripts/bootstrap"

# ---- no Go, and mistakes ----

write_stub go 'exit 1'   # and no other Go is of use in a copy without interop/go.mod
for script in "${four[@]}"; do ends_with 77 "SKIPPED: no Go nodes.*" "$script"; done
ends_with 1 "FAIL: the build failed.*" interop-basic.sh --nodes-go 0
ends_with 1 "FAIL: the build failed.* demo demo-member" demo

complains "interop: there is no scenario 'nosuch'.*" interop nosuch
complains "interop: there is no scenario 'nosuch'.*" interop basic nosuch
complains "interop: there is no scenario 'nosuch'.*" interop --except nosuch
complains "interop: unknown option '--loud'.*" interop --loud
complains "interop: --memberlist takes v0.3.1 or later.*" interop --memberlist v0.3.0
complains "interop basic: --memberlist takes a version .* not 'newest'" interop basic --memberlist newest
complains "interop: --memberlist is only for scenarios" interop --memberlist v0.5.3 --differential 1
for name in serf serf-tcp-only; do ends_with 77 "SKIPPED: .*their own memberlist.*" interop $name --memberlist v0.5.3; done
complains "interop: --jobs takes a whole number.*" interop --jobs 0
complains "interop basic: unknown option '--loud'.*" interop-basic.sh --loud
complains "interop basic: --seconds needs a value" interop basic --seconds
complains "interop basic: .*--seconds.* whole numbers" interop basic --seconds soon
complains "interop crash: this scenario has no use for --loss" interop crash --loss 10
complains "interop compare: unknown fault 'rain'.*" interop compare --fault rain
complains "interop old-peers: --seconds .*20 or more" interop old-peers --seconds 1
conclude
