#!/usr/bin/env bash
# jobs.sh
#
# scripts/jobs.sh on made-up machines with 16 cores.
source "$(dirname "$0")/../support/shell_tests.sh"
source "$(dirname "$0")/../../scripts/jobs.sh"

nproc() { echo 16; }

# allows JOBS WHAT [FILE CONTENT]...
allows() {
    local wanted=$1 what=$2 root jobs
    root=$(mktemp -d "$dir/a machine.XXXXXX")
    shift 2
    while (($#)); do
        mkdir -p "$root/${1%/*}"
        echo "$2" >"$root/$1"
        shift 2
    done
    jobs=$(possible_jobs "$root")
    report "$what allows $wanted" "$([[ "$jobs" == "$wanted" ]] || echo "got $jobs")"
}

top=sys/fs/cgroup
in_pod=(proc/self/cgroup 0::/pods/ours)
allows 16 "a machine that names no limit"
allows 16 "much memory" proc/meminfo "MemAvailable: 64000000 kB"
allows 5 "8 GB" proc/meminfo $'MemTotal: 64000000 kB\nMemAvailable: 8000000 kB'
allows 1 "too little memory" proc/meminfo "MemAvailable: 900000 kB"
allows 16 "a group without limits" "${in_pod[@]}" $top/pods/ours/cpu.max "max 100000" $top/pods/ours/memory.max max
allows 3 "a quota of 2.5 cores" "${in_pod[@]}" $top/pods/ours/cpu.max "250000 100000"
allows 2 "a parent group with 4 GB" "${in_pod[@]}" $top/pods/memory.max 4000000000
allows 4 "a container's own root" proc/self/cgroup 0::/ $top/cpu.max "400000 100000"
allows 6 "a quota of version 1" proc/self/cgroup 3:cpu,cpuacct:/docker/1 \
    $top/cpu,cpuacct/cpu.cfs_quota_us 300000 $top/cpu,cpuacct/cpu.cfs_period_us 50000
allows 16 "no quota in version 1" proc/self/cgroup 3:cpu:/ $top/cpu/cpu.cfs_quota_us -1 $top/cpu/cpu.cfs_period_us 50000
allows 2 "3 GB in version 1" proc/self/cgroup 4:memory:/ $top/memory/memory.limit_in_bytes 3000000000

possible_jobs() { echo 7; }
unset CMAKE_BUILD_PARALLEL_LEVEL
choose_jobs
expect "CMake gets as many jobs as are possible" 0 '^7$' printenv CMAKE_BUILD_PARALLEL_LEVEL
conclude
