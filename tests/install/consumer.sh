#!/usr/bin/env bash
# tests/install/consumer.sh KIND SOURCE BUILD PREFIX
#
# Builds the README's program in an empty folder, as a user would, and runs it. KIND:
#   stage             installs the library of BUILD to PREFIX, for use by the other kinds
#   find_package      CMake, static and shared; an incompatible version is refused
#   targets           CMake, an example for each of the package's other targets
#   examples          CMake, the installed examples, with and without their optional libraries
#   pkg_config        without CMake: each row of the table in docs/platforms.md, static and shared,
#                     after moving the installed folder
#   add_subdirectory  CMake, from the sources, with all targets; takes long without ccache
#   fetch_content     CMake, from a clone of SOURCE; compiles the last release and the last commit
#   headers           compiles each header except asio.hpp and boost_asio.hpp alone, with Asio and
#                     msgpack hidden from compiler and CMake
#   symbols           the shared library exports the API and nothing else of ours
# shellcheck disable=SC2046  # pkg-config prints several words
set -euo pipefail

kind=$1 source=$2 build=$3 prefix=$4
here=$source/tests/install
work=$(mktemp -d "${TMPDIR:-/tmp}/install-$kind.XXXXXX")
trap 'rm -r "$work"' EXIT
cd "$work"
launcher=$(sed -n 's/^CMAKE_CXX_COMPILER_LAUNCHER:[A-Z]*=//p' "$build/CMakeCache.txt")
compiler=$(sed -n 's/^CMAKE_CXX_COMPILER:[A-Z]*=//p' "$build/CMakeCache.txt")
flags=$(sed -n 's/^CMAKE_CXX_FLAGS:[A-Z]*=//p' "$build/CMakeCache.txt")
environment=()   # for ccache

fail() { echo "FAILED  $kind: $*"; exit 1; }

# run_program COMMAND...: runs two members of the README's program.
run_program() {
    "$source/tests/docs/examples/hello.py" "$@" >output 2>&1 || fail "$*: $(<output)"
    echo "ok      $kind: $* runs, and both nodes are there"
}

# configure FOLDER [ARGUMENTS...]: prefers packages' own CMake files, as Conan does. msgpack-c and
# others have some with other targets.
configure() {
    cmake -S . -B "$1" -G Ninja -DCMAKE_CXX_COMPILER="$compiler" -DCMAKE_CXX_COMPILER_LAUNCHER="$launcher" \
        -DCMAKE_CXX_FLAGS="$flags" -DCMAKE_FIND_PACKAGE_PREFER_CONFIG=ON "${@:2}" \
        >"$(basename "$1").log" 2>&1
}

# links_dynamically PROGRAM: whether it needs our shared library.
links_dynamically() { readelf -d "$1" | grep -q 'NEEDED.*libmemberlist\.so'; }

check_stage() {
    rm -rf "$prefix"
    local component file
    for component in runtime serf_runtime library; do
        cmake --install "$build" --component $component --prefix "$prefix" >log || fail "$(<log)"
    done
    for file in include/memberlist/memberlist.hpp lib/libmemberlist.a lib/libmemberlist.so lib/pkgconfig/memberlist.pc \
        lib/cmake/memberlist/memberlist-config.cmake share/doc/memberlist/{LICENSE,README.md,CHANGELOG.md} \
        share/doc/memberlist/examples/hello.cpp; do
        [[ -e "$prefix/$file" ]] || fail "$file is not installed"
    done
    ! grep -rlF -e "$source" -e "$build" "$prefix/lib/cmake" "$prefix/lib/pkgconfig" || fail "paths of the build got installed"
    "$source/scripts/checks/links" "$prefix/share/doc/memberlist" >log || fail "the documentation: $(<log)"
    echo "ok      $(find "$prefix" ! -type d | wc -l) files installed; the documentation has $(tail -n 1 log)"
}

check_find_package() {
    cp "$here/find_package/CMakeLists.txt" "$source/examples/hello.cpp" .
    local shared
    for shared in OFF ON; do
        configure "shared-$shared" -DCMAKE_PREFIX_PATH="$prefix" -DBUILD_SHARED_LIBS=$shared || fail "$(<"shared-$shared.log")"
        cmake --build "shared-$shared" >log || fail "$(<log)"
        run_program "shared-$shared/hello"
    done
    ! links_dynamically shared-OFF/hello || fail "the static one is shared"
    links_dynamically shared-ON/hello || fail "the shared one is static"

    sed -i 's/memberlist 0\.[0-9]*/memberlist 0.999/' CMakeLists.txt
    ! configure refused -DCMAKE_PREFIX_PATH="$prefix" || fail "version 0.999 was found"
    grep -q 'compatible with requested version' refused.log || fail "$(<refused.log)"
    echo "ok      a version that is not there is refused"
}

# add_other_targets: to the CMakeLists.txt here. run_other_targets TREE: builds and runs them.
add_other_targets() { printf 'set(EXAMPLES "%s")\ninclude("%s")\n' "$source/examples" "$here/other_targets.cmake" >>CMakeLists.txt; }
run_other_targets() {
    local program programs
    env "${environment[@]}" cmake --build "$1" --target others >log || fail "$(<log)"
    programs=("$1"/with_*)
    ((${#programs[@]} == 10)) || fail "there are only: ${programs[*]}"
    for program in "${programs[@]}"; do
        if [[ "$program" == */with_consul ]]; then  # it needs a server to do more
            [[ "$("$program" 2>&1)" == usage:* ]] || fail "$program does not start"
        elif [[ "$program" == */with_static || "$program" == */with_shared ]]; then
            run_program "$program"
        else
            "$program" >output || fail "$program ends with code $?"
        fi
        echo "ok      $kind: an example runs $(basename "$program")"
    done
}

check_targets() {
    sed 's/REQUIRED/& COMPONENTS asio status serf transports consul/' "$here/find_package/CMakeLists.txt" >CMakeLists.txt
    cp "$source/examples/hello.cpp" .
    add_other_targets
    configure tree -DCMAKE_PREFIX_PATH="$prefix" || fail "$(<tree.log)"
    run_other_targets tree
    ! configure hidden -DCMAKE_PREFIX_PATH="$prefix" -DCMAKE_DISABLE_FIND_PACKAGE_Asio=ON || fail "found without Asio"
    grep -q 'needs the standalone Asio' hidden.log || fail "$(<hidden.log)"
    echo "ok      the component asio is refused where Asio is not there"
    mkdir -p other/asio
    touch other/asio.hpp
    echo "#define ASIO_VERSION 101602" >other/asio/version.hpp
    ! configure old -DCMAKE_PREFIX_PATH="$prefix" -DAsio_INCLUDE_DIR="$PWD/other" || fail "found with an old Asio"
    grep -q 'has 1\.16\.2' old.log || fail "$(<old.log)"
    echo "ok      the component asio is refused with a version of Asio that is too old"
}

check_examples() {
    local installed=$prefix/share/doc/memberlist/examples file
    diff -r -x build -x __pycache__ "$source/examples" "$installed" >log || fail "the installed examples differ: $(<log)"
    configure few -S "$installed" -DCMAKE_PREFIX_PATH="$prefix" -DCMAKE_DISABLE_FIND_PACKAGE_{Re2,spdlog}=ON || fail "$(<few.log)"
    { grep -q 'Left out spdlog.cpp: this needs spdlog' few.log && grep -q 'Left out .*serf_tags.cpp[^:]*: this needs the component serf' few.log; } ||
        fail "$(<few.log)"
    echo "ok      examples whose libraries are missing are left out"

    configure all -S "$installed" -DCMAKE_PREFIX_PATH="$prefix" -DBUILD_SHARED_LIBS=ON || fail "$(<all.log)"
    cmake --build all >log || fail "$(<log)"
    for file in "$installed"/*.cpp "$installed"/*/*.cpp; do
        [[ -x "all/$(basename "$file" .cpp)" ]] || { [[ "$file" == */spdlog.cpp ]] && grep -q 'Left out spdlog' all.log; } ||
            fail "$file is not built"
    done
    run_program all/hello
}

# link_and_run EXAMPLE MODULE...: only the module `memberlist` may bring in the shared library.
link_and_run() {
    local example=$1 modules=("${@:2}")
    "$compiler" "$example.o" $(pkg-config --libs "${modules[@]}") -o "$example" || fail "${modules[*]} do not link $example"
    if [[ "${modules[-1]}" == memberlist ]]; then
        links_dynamically "$example" || fail "${modules[*]} link the static library"
    else
        ! links_dynamically "$example" || fail "${modules[*]} link the shared library"
    fi
    if [[ "$example" == consul_service ]]; then  # it needs a server to do more
        [[ "$(LD_LIBRARY_PATH=moved/lib "./$example" 2>&1)" == usage:* ]] || fail "$example does not start"
    else
        LD_LIBRARY_PATH=moved/lib "./$example" >output || fail "$example ends with code $?"
    fi
    echo "ok      $example with ${modules[*]}"
}

# Builds an example for each further installed module, with what its row in docs/platforms.md names.
check_documented_modules() {
    local -A examples=([testing]=virtual_network [asio]=coroutine [status]=status [transports]=dskit_guest
        [serf]=serf_events [consul]=consul_service)
    local file name example modules
    for file in "$PKG_CONFIG_PATH"/memberlist-*.pc; do
        name=$(basename "${file##*/memberlist-}" .pc)
        [[ "$name" != static && "$name" != boost-asio ]] || continue   # hosts.sh has a Boost for it
        example=${examples[$name]}
        mapfile -t modules < <(grep "^| .memberlist::$name\b" "$source/docs/platforms.md" | cut -d '|' -f 4 |
            grep -o 'memberlist[-a-z]*')
        ((${#modules[@]})) || fail "docs/platforms.md names no module for $name"
        $launcher "$compiler" -std=c++20 $flags $(pkg-config --cflags "${modules[@]}") -c "$source/examples/$example.cpp" ||
            fail "${modules[*]} do not compile $example"
        link_and_run "$example" "${modules[@]}"
        [[ "$name" == testing ]] || link_and_run "$example" "${modules[@]/%memberlist/memberlist-static}"
    done
}

check_pkg_config() {
    cp -r "$prefix" moved
    export PKG_CONFIG_PATH="$work/moved/lib/pkgconfig"
    local header
    header=$(sed -n 's/#define MEMBERLIST_VERSION_[A-Z]* \([0-9]*\).*/\1/p' moved/include/memberlist/version.hpp | paste -sd.)
    [[ "$(pkg-config --modversion memberlist)" == "$header" ]] || fail "version $(pkg-config --modversion memberlist)"
    $launcher "$compiler" -std=c++20 $(pkg-config --cflags memberlist) -c "$source/examples/hello.cpp" -o hello.o
    "$compiler" hello.o $(pkg-config --libs memberlist) -o hello
    links_dynamically hello || fail "the shared one is static"
    run_program env LD_LIBRARY_PATH=moved/lib ./hello

    "$compiler" hello.o $(pkg-config --libs memberlist-static) -o hello
    ! links_dynamically hello || fail "the static one is shared"
    run_program ./hello

    "$compiler" hello.o moved/lib/libmemberlist.a $(pkg-config --static --libs memberlist) -o hello ||
        fail "pkg-config --static omits a library"

    check_documented_modules

    # With hidden symbols, the transport and the shared library each have their own copy of Asio.
    "$compiler" dskit_guest.o $(pkg-config --libs memberlist-transports memberlist) -Wl,--exclude-libs,ALL -o dskit_guest
    LD_LIBRARY_PATH=moved/lib ./dskit_guest >output || fail "dskit_guest ends with code $? if it hides its libraries"
    echo "ok      dskit_guest with hidden symbols"

    "$compiler" -std=c++20 $flags $(pkg-config --cflags memberlist) -fsyntax-only "$source/examples/coroutine.cpp" 2>log ||
        fail "Asio is refused with its default settings: $(head -n 3 log)"
    echo "ok      coroutines with the default settings of Asio, too"

    ! "$compiler" -std=c++17 $(pkg-config --cflags memberlist) -fsyntax-only "$source/examples/hello.cpp" 2>log ||
        fail "C++17 is accepted"
    grep -m 1 error: log | grep -q 'needs C++20' || fail "C++17 is refused with: $(head -n 3 log)"
    echo "ok      an older C++ is refused, and the first line says why"
}

# build_from_sources TREE BASE [SETTING...]: with the compiler flags of BUILD. Paths below BASE do
# not matter to ccache.
build_from_sources() {
    local tree=$1 base=$2 setting settings=("${@:3}")
    while read -r setting; do settings+=("-D$setting"); done \
        < <(grep -E '^CMAKE_(BUILD_TYPE|CXX_FLAGS(_DEBUG|_RELEASE)?):' "$build/CMakeCache.txt")
    configure "$tree" "${settings[@]}" || fail "$(<"$(basename "$tree").log")"
    setting=$(jq -r '.configurePresets[0].environment | to_entries[] | "\(.key)=\(.value)"' "$source/CMakePresets.json")
    mapfile -t environment <<<"${setting//'${sourceDir}'/$base}"
    env "${environment[@]}" cmake --build "$tree" >log || fail "$(<log)"
    run_program "$tree/hello"
    # The first release compiled more.
    ! grep -q '^include(.*other_targets' CMakeLists.txt ||
        [[ -z "$(find "$tree" -name 'libmemberlist.so*' -o -name 'libmemberlist_*.a' -o -name memberlist-agent \
        -o -name '*.o' -regex '.*/src/\(serf\|status\|transports\|testing\)/.*')" ]] || fail "more than the static library was built"
}

check_add_subdirectory() {
    cp "$here/add_subdirectory/CMakeLists.txt" "$source/examples/hello.cpp" .
    # The same compiler commands as BUILD's, in a folder of the same depth, so that ccache hits.
    local tree=$build-consumer
    rm -rf "$tree"
    trap 'rm -rf "$work" "$build-consumer"' EXIT
    add_other_targets
    build_from_sources "$tree" "$source" -DMEMBERLIST_SOURCE="$source" -DMEMBERLIST_WERROR=ON
    run_other_targets "$tree"
}

check_fetch_content() {
    cp "$here/fetch_content/CMakeLists.txt" "$source/examples/hello.cpp" .
    # The clone has no tags, and Git finds it at the address in the file.
    local address release commit
    address=$(sed -n 's/^ *GIT_REPOSITORY //p' CMakeLists.txt)
    release=$(sed -n 's/^ *GIT_TAG \([^)]*\)).*/\1/p' CMakeLists.txt)
    # A release's own commit names its tag.
    [[ "$release" != v* ]] || release=
    [[ -z "$release" ]] || git -C "$source" cat-file -e "$release^{commit}" 2>/dev/null ||
        fail "this copy lacks commit $release; in a shallow clone, run: git fetch --unshallow"
    git clone --quiet --bare --no-tags "$source" clone.git
    export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$work/clone.git.insteadOf" GIT_CONFIG_VALUE_0=$address
    for commit in ${release:+"$release"} "$(git -C "$source" rev-parse HEAD)"; do
        sed -i "s/GIT_TAG [^)]*/GIT_TAG $commit/" CMakeLists.txt
        [[ "$commit" == "$release" ]] || add_other_targets
        rm -rf "$work/tree"
        build_from_sources "$work/tree" "$work"
        [[ "$(git -C "$work/tree/_deps/memberlist-src" rev-parse HEAD)" == "$commit" ]] || fail "another commit was built"
    done
    run_other_targets "$work/tree"
}

check_headers() {
    # Shadows each header of both libraries with a file that contains only an #error.
    local file folder
    folder=$(sed -n 's/^\(memberlist_\)\?Asio_INCLUDE_DIR:[A-Z]*=//p' "$build/CMakeCache.txt" | head -n 1)
    mkdir hidden
    (cd "$folder" && find asio asio.hpp msgpack msgpack.hpp -name '*.hpp') >names
    xargs -n 500 dirname <names | sort -u | (cd hidden && xargs mkdir -p)
    while read -r file; do echo '#error "hidden"' >"hidden/$file"; done <names
    local compile=("$compiler" -std=c++20 -Wall -Wextra -Wpedantic -Werror -fsyntax-only -x c++ -I hidden -I "$prefix/include")

    echo '#include <asio/any_io_executor.hpp>' >shows.cpp
    ! "${compile[@]}" shows.cpp 2>log || fail "Asio is not hidden"
    local headers=()
    for file in "$prefix"/include/memberlist/*.hpp; do
        [[ "$file" != */asio.hpp && "$file" != */boost_asio.hpp ]] || continue
        headers+=("$(basename "$file" .hpp).cpp")
        echo "#include <memberlist/$(basename "$file")>" >"${headers[-1]}"
    done
    ((${#headers[@]} > 15)) || fail "only ${#headers[@]} headers are there"
    cat "${headers[@]}" >all.cpp
    echo "int main() {}" >>all.cpp
    printf '%s\n' all.cpp "${headers[@]}" | xargs -n 1 -P 2 "${compile[@]}" 2>log || fail "$(<log)"

    cp all.cpp hello.cpp
    cp "$here/find_package/CMakeLists.txt" .
    configure tree -DCMAKE_PREFIX_PATH="$prefix" -DCMAKE_DISABLE_FIND_PACKAGE_Asio=ON -DCMAKE_DISABLE_FIND_PACKAGE_Msgpack=ON ||
        fail "find_package needs more than it should: $(<tree.log)"
    echo "ok      ${#headers[@]} headers, each alone and all together, without Asio and msgpack"
}

check_symbols() {
    # Symbols of the modules look like memberlist::wire::x. Weak symbols of our private Asio are
    # shown, because the static transports share them with the library.
    nm -DC --defined-only "$prefix/lib/libmemberlist.so" >all
    sed -n 's/^[0-9a-f]* [TDBR] //p' all >shown
    grep -q '^memberlist::Memberlist::create(' shown || fail "Memberlist::create is not shown"
    ! grep -E '^(memberlist_)?asio' shown || fail "these should be hidden"
    ! sed 's/^[0-9a-f]* . //' all |
        grep -E '^(vtable for |typeinfo (name )?for )?(memberlist::(api|core|endpoint|frame|net|security|wire|base)::|msgpack)' ||
        fail "these should be hidden"
    # Conversely, nothing that a header declares may be hidden.
    readelf -sWC "$prefix/lib/libmemberlist.a" |
        sed -nE 's/.* GLOBAL +HIDDEN +[0-9]+ ([a-z ]+ for |[a-z -]+ to )?memberlist::(\w+)(::|[[(]).*/\2/p' | sort -u >hidden
    [[ -s hidden ]] || fail "nothing is hidden"
    local name
    while read -r name; do
        ! grep -qE "^(class|struct) $name\b|\b$name\(" "$prefix"/include/memberlist/*.hpp || fail "$name should be shown"
    done <hidden
    echo "ok      $(wc -l <shown) symbols are shown, none of them inner ones, and none is missing"
}

"check_$kind"
