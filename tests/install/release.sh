#!/usr/bin/env bash
# tests/install/release.sh
#
# scripts/release tags only a commit whose changelog and examples describe the version in the
# header. Releases are also found in a copy without tags. The repository of this test holds just the
# files that the scripts look at.
source "$(dirname "$0")/../support/shell_tests.sh"

source=$(cd "$(dirname "$0")/../.." && pwd)
read -r last_version last_commit < <(tail -n 1 "$source/packaging/releases.txt")
newest=$(sed -n '/^## /{s/^## \[\([^]]*\)\].*/\1/p;q}' "$source/CHANGELOG.md")
expected="GIT_TAG $last_commit)  # version $last_version"
# A release's own commit names its tag.
[[ "$newest" == Unreleased || "$newest" == "$last_version" ]] || expected="GIT_TAG v$newest)"
report "the examples with GIT_TAG name the last release" \
    "$(grep -h 'GIT_TAG' "$source/docs/install.md" "$source/tests/install/fetch_content/CMakeLists.txt" |
        grep -vF "$expected")"

copy_scripts
cd "$dir/project"
mkdir -p include/memberlist docs packaging interop/go
touch interop/go/go.mod
sed 's/\(VERSION_M[A-Z]*\) [0-9]*/\1 3/; s/\(VERSION_PATCH\) [0-9]*/\1 7/' "$source/include/memberlist/version.hpp" \
    >include/memberlist/version.hpp
printf '# Changelog\n\n## [3.3.7] - 2026-01-31\n\n### Library\n- Something new.\n\n## [3.3.6] - 2026-01-01\n' >CHANGELOG.md
printf 'find_package(memberlist 3.3 REQUIRED)\nGIT_TAG v3.3.7)\n' >docs/install.md
echo '# Releases' >packaging/releases.txt

export GIT_AUTHOR_NAME=test GIT_AUTHOR_EMAIL=test@example.org GIT_COMMITTER_NAME=test GIT_COMMITTER_EMAIL=test@example.org
git init --quiet
commit() { git add --all && git commit --quiet --message "$1"; }

# refuses_after WHAT PATTERN FILE SED-SCRIPT: with this change in FILE, which it then undoes.
refuses_after() {
    sed -i "$4" "$3"
    commit "$1"
    expect "$1" 1 "$2" scripts/release --tag
    git reset --quiet --hard HEAD^
}

commit "a release"
refuses_after "a changelog that is still unreleased is refused" "begins with '## \[Unreleased\]'" CHANGELOG.md 's/\[3.3.7\].*/[Unreleased]/'
refuses_after "a changelog without entries is refused" "no entry for 3.3.7" CHANGELOG.md '/^- /d'
refuses_after "an example with another version is refused" "docs/install.md:1: names another version" docs/install.md 's/t 3.3/t 3.2/'
refuses_after "an example with another tag is refused" "docs/install.md:2: names another version" docs/install.md 's/3.3.7/3.3.6/'
refuses_after "an example with an older commit is refused" "docs/install.md:2: names another version" docs/install.md "s/v3.3.7/$last_commit/"
touch forgotten
expect "a file that is not committed is refused" 1 "changes that are not committed" scripts/release --tag
rm forgotten
git tag v3.10.0
expect "an older version than the last release is refused" 1 "older than the last release, v3.10.0" scripts/release --tag
git tag --delete v3.10.0 >/dev/null
[[ -z "$(git tag)" ]] && problem="" || problem="tags: $(git tag)"
report "none of these made a tag" "$problem"

expect "a commit that is ready is reported" 0 "can be released" scripts/release
expect "and tagged" 0 "push it with: git push origin v3.3.7 interop/go/v3.3.7" scripts/release --tag
[[ "$(git rev-parse 'v3.3.7^{commit}')" == "$(git rev-parse HEAD)" ]] && problem="" || problem="tags: $(git tag)"
report "the tag names the commit" "$problem"
expect "a version is released only once" 1 "v3.3.7 is already tagged" scripts/release --tag

# ---- without tags ----

released=$(git rev-parse HEAD)
expect "the commit is recorded" 0 "^3.3.7 $released$" cat packaging/releases.txt
expect "the examples name it" 0 "^GIT_TAG $released\)  # version 3.3.7$" cat docs/install.md
commit "record the release"
expect "the Go module is tagged, too" 0 "^$released$" git rev-parse 'interop/go/v3.3.7^{commit}'
git tag --delete v3.3.7 interop/go/v3.3.7 >/dev/null
expect "a version is released only once, even if its tag is lost" 1 "v3.3.7 is already tagged" scripts/release --tag

# upgrades WHAT CODE PATTERN: checks which release the scenario `upgrade` starts from.
upgrades() {
    # shellcheck disable=SC2016  # for the inner shell
    expect "$@" bash -c 'source scripts/common.sh; source interop/clusters/lib/build.sh
        source interop/clusters/lib/release.sh; find_last_release; echo "$release $commit"'
}
upgrades "an upgrade finds a release without its tag" 0 "^v3.3.7 $released$"
sed -i '2a ## [3.4.0] - 2026-02-28' CHANGELOG.md
upgrades "an upgrade passes over the release that is being prepared" 0 "^v3.3.7 $released$"
sed -i '2a ## [Unreleased]' CHANGELOG.md
upgrades "an upgrade fails if the last release cannot be found" 1 "^FAIL: the commit of release 3.4.0 cannot be found"
echo '## [Unreleased]' >CHANGELOG.md
upgrades "an upgrade is skipped before the first release" 77 "^SKIPPED: there is no release yet"

expect "a lost tag is restored" 0 "all releases are tagged" scripts/release --restore-tags
expect "it names the same commit" 0 "^$released$" git rev-parse 'v3.3.7^{commit}'
expect "so does that of the Go module" 0 "^$released$" git rev-parse 'interop/go/v3.3.7^{commit}'
git tag --force v3.3.7 HEAD >/dev/null
expect "a tag on another commit is reported" 1 "v3.3.7 does not name $released" scripts/release --restore-tags
conclude
