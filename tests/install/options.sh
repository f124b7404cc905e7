#!/usr/bin/env bash
# tests/install/options.sh SOURCE
#
# What CMake and scripts/bootstrap say if something is missing. Compiles nothing of ours.
source "$(dirname "${BASH_SOURCE[0]}")/../support/shell_tests.sh"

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

# builds WHAT COMPONENTS OPTION...: a build with these options has exactly these components.
builds() {
    local found
    cmake -S "$source" -B "$dir/chosen" -G Ninja -DMEMBERLIST_{SERF,CONSUL}=AUTO "${@:3}" >"$dir/out"
    found=$(cmake --build "$dir/chosen" --target help |
        sed -nE 's/^memberlist_(serf|status|transports|consul): .*/\1/p' | sort | xargs)
    report "$1" "$([[ "$found" == "$2" ]] || echo "it builds '$found'")"
}
all="consul serf status transports" none=-DMEMBERLIST_COMPONENTS=OFF
builds "without options, all components are built" "$all"
builds "one option leaves them all out" "" "$none"
builds "except one that is asked for" serf "$none" -DMEMBERLIST_SERF=ON
builds "and what that is made of" "consul serf transports" "$none" -DMEMBERLIST_CONSUL=ON
builds "or what the debug tools need" transports "$none" -DMEMBERLIST_BUILD_DEBUG_TOOLS=ON
expect "which are then there" 0 'memberlist-debug-codec' cmake --build "$dir/chosen" --target help
builds "or what the agent needs" "$all" "$none" -DMEMBERLIST_BUILD_AGENT=ON

# The package files of an installation without components. The library's own targets would have to
# be compiled, and finding a component does not look at them.
mkdir "$dir/package" "$dir/user"
cp "$dir/chosen/package/memberlist-config.cmake" "$source/scripts/cmake/package/memberlist-find.cmake" "$dir/package"
touch "$dir/package/memberlist-targets.cmake"
cat >"$dir/user/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 3.22)
project(user LANGUAGES CXX)
find_package(memberlist QUIET COMPONENTS ${component})
string(REPLACE "\n" "|" lines "${memberlist_NOT_FOUND_MESSAGE}")
message(STATUS "found ${memberlist_FOUND}: ${lines}")
END
for component in serf status transports consul; do
    expect "a program that lacks $component gets one line, with the option" 0 \
        "found (0|FALSE): memberlist was built without the component $component;[^|]* -DMEMBERLIST_${component^^}=ON [^|]*[|]\$" \
        cmake -S "$dir/user" -B "$dir/user/build" -G Ninja -Dmemberlist_DIR="$dir/package" -Dcomponent=$component
done

mkdir "$dir/bin"
for program in bash dirname basename xargs echo sort c++ cmake; do ln -s "$(type -P $program)" "$dir/bin"; done
expect "without apt, the missing programs are listed" 1 'install these programs: ninja ccache jq$' \
    env -u CXX PATH="$dir/bin" "$source/scripts/bootstrap" demo
conclude
