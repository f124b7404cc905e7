#!/usr/bin/env bash
# tests/install/readme.sh SOURCE BUILD
#
# Follows "Join your Go cluster" in README.md line by line: configures the library without developer
# options, builds and installs it, saves both files in an empty folder, and builds and runs the
# program. Only the folders differ, no packages are installed, and the compiler flags are those of
# BUILD, so that ccache hits.
set -euo pipefail

source=$1 build=$2
tree=$build-readme   # the same depth as BUILD
work=$(mktemp -d "${TMPDIR:-/tmp}/install-readme.XXXXXX")
peer=""
trap '[[ -z "$peer" ]] || kill "$peer"; rm -rf "$work" "$tree"' EXIT
rm -rf "$tree"

fail() { echo "FAILED  $*"; exit 1; }

# block LANGUAGE NUMBER: prints a code block of the section; the first one of each language is
# number 1.
block() {
    awk -v language="$1" -v number="$2" '
        /^## / { here = /Join your Go cluster/ }
        here && /^```/ { inside = !inside; wanted = inside && $0 == "```" language && ++found == number; next }
        wanted' "$source/README.md" |
        sed -e "s#build/library#'$tree'#g" -e "s#\$HOME/memberlist-install#$work/memberlist#g"
}
setting() { sed -n "s/^$1:[A-Z]*=//p" "$build/CMakeCache.txt"; }

# follow LINES: runs each line in the current folder.
follow() {
    local line
    while read -r line; do
        echo "+ $line"
        bash -c "$line" >"$work/log" 2>&1 || fail "$line: $(tail -n 50 "$work/log")"
    done <<<"$1"
}

export CMAKE_GENERATOR=Ninja CXX CMAKE_CXX_COMPILER_LAUNCHER CCACHE_NOHASHDIR=1
CXX=$(setting CMAKE_CXX_COMPILER) CMAKE_CXX_COMPILER_LAUNCHER=$(setting CMAKE_CXX_COMPILER_LAUNCHER)

mapfile -t install < <(block sh 1)
((${#install[@]} == 4)) || fail "step 1 has ${#install[@]} lines, which this does not know"
[[ "${install[0]}" == "sudo apt install "* && "${install[0]}" == *" pkg-config "* ]] || fail "packages: ${install[0]}"
cd "$source"
follow "${install[1]}"
grep -rqs --include=flags.make --include=build.ninja -e '-O[23]' "$tree" || fail "what is installed is not optimized"
# Warnings are errors. Nothing else in scripts/ci is compiled as users compile it, optimized and
# without asserts.
cmake -B "$tree" -DMEMBERLIST_WERROR=ON >"$work/log" || fail "$(<"$work/log")"
follow "${install[2]}"
follow "${install[3]}"
echo "ok      step 1, with $(find "$work/memberlist" ! -type d | wc -l) files installed"

# Only what gets installed is compiled, so a newcomer waits for nothing else. Two libraries may
# share an object. Many objects have the same name, so they are told apart by size.
find "$tree" -name '*.o' -printf '%s %f\n' | sort -u >"$work/built"
for library in "$work"/memberlist/lib/libmemberlist*.a; do ar tv "$library"; done |
    awk '{ print $3, $NF }' | sort -u >"$work/installed"
diff "$work/built" "$work/installed" >"$work/log" || fail "built for nothing, or not at all: $(<"$work/log")"
[[ ! -e "$tree/bin" ]] || fail "programs were built: $(ls "$tree/bin")"
echo "ok      $(wc -l <"$work/built") files compiled, all of them installed"

mkdir "$work/first"
cd "$work/first"
block cpp 1 >join_go_cluster.cpp
block cmake 1 >CMakeLists.txt
follow "$(block sh 2)"
echo "ok      step 2: the program builds"

# The Go node and the program run on an address that no other test uses.
own_address=127.$((1 + $$ / 254 % 250)).$((1 + $$ % 254)).1
read -ra go_node < <(block sh 3 | sed "s/127.0.0.1/$own_address/g")
[[ "${go_node[0]}" == build/demo/bin/go-peer ]] || fail "step 3 runs ${go_node[0]}"
"$build/bin/go-peer" "${go_node[@]:1}" >"$work/peer" 2>&1 &
peer=$!
bash -ec "$(block sh 4 | sed "s/127.0.0.1/$own_address/g")" </dev/null >"$work/log" 2>&1 || fail "$(<"$work/log")"
grep -qxF "go-1 ($own_address:7946) joined" "$work/log" || fail "the program says: $(<"$work/log")"
echo "ok      step 3: the program joins the Go node"

# The README leaves the components out, but users compile them with the same flags.
{ cmake -B "$tree" -S "$source" -DMEMBERLIST_COMPONENTS=ON && cmake --build "$tree"; } >"$work/log" 2>&1 ||
    fail "the components: $(tail -n 50 "$work/log")"
echo "ok      the components compile without warnings, too"
