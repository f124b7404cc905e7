# Sourced by cluster.sh: the agent of an earlier commit, for clusters in which both run.

# find_last_release: sets `release` to the tag of the newest release in CHANGELOG.md, and `commit`
# to its commit. The tag may be missing.
find_last_release() {
    local section version recorded is_first=true
    [[ -f CHANGELOG.md ]] || end_with_failure "there is no CHANGELOG.md; --release REF takes any commit"
    while read -r section; do
        if [[ "$section" =~ ^##\ \[([0-9.]+)\] ]]; then
            version=${BASH_REMATCH[1]} release=v${BASH_REMATCH[1]}
            recorded=$(recorded_releases | awk -v version="$version" '$1 == version { print $2 }')
            commit=$(git rev-parse --quiet --verify "${recorded:-$release}^{commit}") && return
            # While a release is being prepared, its section is the first, and it has no commit yet.
            if [[ -n "$recorded" ]] || ! $is_first; then
                end_with_failure "the commit of release $version cannot be found; check packaging/releases.txt, or in a shallow clone run: git fetch --unshallow"
            fi
        fi
        is_first=false
    done < <(grep '^## ' CHANGELOG.md)
    skip "there is no release yet; --release REF takes any commit"
}

# build_release REF|"" PRESET: builds memberlist-agent of that commit, or else of the last release,
# in build/releases/COMMIT, and sets `release` to its name and `release_bin` to its folder.
build_release() {
    release=$1
    local commit folder
    if [[ -z "$release" ]]; then
        find_last_release
    else
        commit=$(git rev-parse --quiet --verify "$release^{commit}") || fail "--release: there is no commit '$release'"
    fi
    folder=build/releases/$commit
    if [[ ! -d "$folder" ]]; then
        rm -rf "$folder.new"
        mkdir -p "$folder.new"
        git archive "$commit" | tar -x -C "$folder.new"
        mv "$folder.new" "$folder"
    fi
    pass_signals_on report_interrupt
    run_stoppable "$folder/scripts/build" "$2" memberlist-agent ||
        end_with_failure "the build of $release failed, see above"
    trap - HUP INT TERM
    release_bin=$PWD/$folder/build/$2/bin
}
