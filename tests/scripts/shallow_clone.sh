#!/usr/bin/env bash
# shallow_clone.sh
#
# What scripts/lint does when old commits are missing. The linters of this test are stubs.
source "$(dirname "$0")/../support/shell_tests.sh"

copy_scripts
export PATH=$dir/bin:$PATH
export GIT_AUTHOR_NAME=test GIT_AUTHOR_EMAIL=test@example.org GIT_COMMITTER_NAME=test GIT_COMMITTER_EMAIL=test@example.org
for program in cmake shellcheck cargo; do write_stub $program ''; done

cd "$dir/project"
echo 'find_go() { :; }' >scripts/go/find.sh
printf '#!/bin/sh\nshift\necho clang-tidy: $(printf "%%s\\n" "$@" | sort)\n' >scripts/checks/clang-tidy
mkdir -p .ci examples include src tests tools
touch {examples,include,tests,tools}/empty src/old.cpp
echo /build/ >.gitignore

# commit: commits all files, and prints the hash.
commit() { git add --all && git commit --quiet --message change && git rev-parse HEAD; }

git init --quiet
first=$(commit)
sed -i "s/^last_unchecked=.*/last_unchecked=$first/" scripts/lint
linted=$(commit)
echo "$linted" >.ci/linted
echo 'int i;' >src/new.cpp
commit >/dev/null

git clone --quiet --depth 1 "file://$dir/project" "$dir/clone"
cd "$dir/clone"
advice='run: git fetch --unshallow$'
program=scripts/lint
expect "a shallow clone is told what to fetch" 1 "$advice" "$program" --new
report "in one line" "$(cat "$dir/out"; tail -n +2 "$dir/err")"
expect "also for the commit of --since" 1 "$advice" "$program" --since "$linted"
expect "named files need no history" 0 "^clang-tidy: .*/src/old.cpp$" "$program" src/old.cpp
git fetch --quiet --depth 1 origin "$first"
expect "the commit in .ci/linted is needed, too" 1 "$linted.*$advice" "$program" --new
expect "except by --all" 0 "^clang-tidy: src/new.cpp src/old.cpp$" "$program" --all
git checkout --quiet .ci/linted   # --all has moved it on
git fetch --quiet --unshallow
expect "after that command, only what has changed is checked" 0 "^clang-tidy: src/new.cpp$" "$program" --new

tr 0-9 1-90 <<<"$linted" >.ci/linted
expect "if a rebase has dropped that commit, all is checked" 0 "^clang-tidy: src/new.cpp src/old.cpp$" "$program" --new
expect "and lint says why" 0 "commit in .ci/linted" "$program" --new
expect "a full clone gets no advice to fetch" 1 "no commit 'typo'$" "$program" --since typo

rm -rf .git
expect "a copy without git is told to clone" 1 "use git clone$" env GIT_CEILING_DIRECTORIES="$dir" "$program"
conclude
