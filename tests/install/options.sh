#!/usr/bin/env bash
# tests/install/options.sh SOURCE
#
# What CMake and scripts/bootstrap say if something is missing. Compiles nothing of ours.
source "$(dirname "${BASH_SOURCE[0]}")/../interop/shell_tests.sh"

source=$1
configure=(cmake -S "$source" -B "$dir/tree" -G Ninja)
hidden=(-DCMAKE_DISABLE_FIND_PACKAGE_{Re2,Snappy}"=ON")

expect "a component whose dependency is missing is left out" 0 'memberlist::serf is left out' "${configure[@]}" "${hidden[@]}"
expect "installing programs that were not built fails" 1 MEMBERLIST_BUILD_TOOLS=ON \
    cmake --install "$dir/tree" --component tools --prefix "$dir/prefix"
for line in 'apt: libre2-dev' 'dnf: re2-devel' 'apk: re2-dev' 'brew: re2' 'vcpkg: re2'; do
    expect "one that is asked for names $line" 1 "^ *$line\$" "${configure[@]}" -DMEMBERLIST_SERF=ON
done
expect "the programs name all that they miss" 1 'apt: libsnappy-dev libre2-dev$' "${configure[@]}" -DMEMBERLIST_BUILD_TOOLS=ON
expect "they cannot do without a component" 1 'but MEMBERLIST_SERF is off' "${configure[@]}" -DMEMBERLIST_SERF=OFF
expect "they need no test framework" 0 'Generating done' "${configure[@]}" -DMEMBERLIST_SERF=AUTO \
    -DCMAKE_DISABLE_FIND_PACKAGE_{Re2,Snappy}=OFF -DCMAKE_DISABLE_FIND_PACKAGE_Catch2=ON
expect "and are all there" 0 'memberlist-debug-members' cmake --build "$dir/tree" --target help
mkdir -p "$dir/old/asio"
echo "#define ASIO_VERSION 101801" >"$dir/old/asio/version.hpp"
expect "they name an Asio that is too old" 1 'need Asio 1.22 or later, not 1.18.1' "${configure[@]}" -DAsio_INCLUDE_DIR="$dir/old"

mkdir "$dir/bin"
for program in bash dirname basename xargs echo sort c++ cmake; do ln -s "$(type -P $program)" "$dir/bin"; done
expect "without apt, the missing programs are listed" 1 'install these programs: ninja ccache jq$' \
    env -u CXX PATH="$dir/bin" "$source/scripts/bootstrap" demo
conclude
