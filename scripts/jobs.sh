# Sourced by common.sh: how much the scripts run at a time.
# shellcheck shell=bash

bytes_per_job=1500000000   # the largest files need 1.2 GB to compile

# control_groups ROOT: prints the folders of this process's control groups and of their parents,
# whose limits apply, too. A container may see its own group as the topmost folder.
control_groups() {
    local controllers path
    [[ -r "$1/proc/self/cgroup" ]] || return 0
    while IFS=: read -r _ controllers path; do
        while [[ "$path" == /?* ]]; do
            echo "$1/sys/fs/cgroup/$controllers$path"
            path=${path%/*}
        done
        echo "$1/sys/fs/cgroup/$controllers"
    done <"$1/proc/self/cgroup"
}

# job_limits ROOT: prints how many jobs each limit allows. Of each pair of files, the first belongs
# to version 2 of control groups. Where a group has no limit, they hold `max` or -1.
job_limits() {
    local group quota period bytes
    nproc 2>/dev/null || getconf _NPROCESSORS_ONLN
    [[ ! -r "$1/proc/meminfo" ]] ||
        awk -v job="$bytes_per_job" '$1 == "MemAvailable:" { print int($2 * 1024 / job) }' "$1/proc/meminfo"
    while read -r group; do
        read -r quota period < <(cat "$group"/cpu.{max,cfs_{quota,period}_us} 2>/dev/null | xargs) || true
        [[ ! "$quota" =~ ^[0-9]+$ ]] || echo $(((quota + period - 1) / period))
        bytes=$(cat "$group"/memory.{max,limit_in_bytes} 2>/dev/null) || true
        [[ ! "$bytes" =~ ^[0-9]+$ ]] || echo $((bytes / bytes_per_job))
    done < <(control_groups "$1")
}

# possible_jobs ROOT: one per core, as far as memory allows. ROOT is empty, except in tests.
possible_jobs() { job_limits "$1" | sort -n | awk 'NR == 1 { print ($1 > 1 ? $1 : 1) }'; }

# choose_jobs: sets the variables that CMake and ctest read, unless the user has set them. Tests
# mostly wait, so three of them count as one job.
choose_jobs() {
    export CMAKE_BUILD_PARALLEL_LEVEL=${CMAKE_BUILD_PARALLEL_LEVEL:-$(possible_jobs "")}
    [[ "$CMAKE_BUILD_PARALLEL_LEVEL" =~ ^[1-9][0-9]*$ ]] ||
        fail "CMAKE_BUILD_PARALLEL_LEVEL must be a whole number above 0, not '$CMAKE_BUILD_PARALLEL_LEVEL'"
    export CTEST_PARALLEL_LEVEL=${CTEST_PARALLEL_LEVEL:-$((3 * CMAKE_BUILD_PARALLEL_LEVEL))}
}
