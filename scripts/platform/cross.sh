# Sourced by scripts/platforms: cross compilers, and our dependencies for systems that Debian has no
# packages for.
# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034  # the variables are shared with scripts/platforms

# use_zig NAME TARGET SYSTEM: sets `cc`, `cxx`, `ar`, `ranlib` and `cross` for Zig's clang.
use_zig() {
    local zig=$folder/zig tool options
    [[ -e "$zig/complete" ]] || {
        python3 -m venv "$zig"
        "$zig/bin/pip" install -q --disable-pip-version-check 'ziglang==0.17.*'
        touch "$zig/complete"
    }
    mkdir -p "$zig/$1"
    for tool in cc c++ ar ranlib; do
        options=
        [[ $tool != c* ]] || options="-target $2 -g0 -fno-sanitize=undefined"
        printf '#!/bin/sh\nexec "%s" %s %s "$@"\n' "$(echo "$zig"/lib/python*/site-packages/ziglang/zig)" "$tool" "$options" \
            >"$zig/$1/$tool"
        chmod +x "$zig/$1/$tool"
    done
    cc=$zig/$1/cc cxx=$zig/$1/c++ ar=$zig/$1/ar ranlib=$zig/$1/ranlib
    use_cross "$3"
}

# use_mingw: the same for MinGW-w64.
use_mingw() {
    local triplet=x86_64-w64-mingw32
    cc=$triplet-gcc-posix cxx=$triplet-g++-posix ar=$(command -v $triplet-ar) ranlib=$(command -v $triplet-ranlib)
    use_cross Windows
    cross+=(-DCMAKE_RC_COMPILER="$triplet-windres")
}

# MinGW's linker takes minutes for each of our programs, and Debian's GCC ignores -fuse-ld here.
flags_for_lld() {
    mkdir -p "$folder/lld"
    printf '#!/bin/sh\nexec ld.lld "$@"\n' >"$folder/lld/collect2"
    chmod +x "$folder/lld/collect2"
    echo "\"-B$folder/lld\" -fno-use-linker-plugin"
}

use_cross() {
    cross=(--no-warn-unused-cli -DCMAKE_SYSTEM_NAME="$1" -DCMAKE_SYSTEM_PROCESSOR=x86_64 -DCMAKE_C_COMPILER="$cc"
        -DCMAKE_CXX_COMPILER="$cxx" -DCMAKE_AR="$ar" -DCMAKE_RANLIB="$ranlib" "${only_in_root[@]}")
}

# build_openssl PREFIX TARGET: TARGET is in OpenSSL's words.
build_openssl() {
    local tree=$1/trees/openssl
    [[ ! -e "$tree/complete" ]] || return 0
    unpack_sources openssl
    mkdir -p "$tree"
    (cd "$tree" && CC=$cc AR=$ar RANLIB=$ranlib CFLAGS=-O2 "$folder/sources/openssl/Configure" "$2" --prefix="$1" \
        --libdir=lib --openssldir=/etc/ssl no-{shared,tests,module,dso,engine,legacy,cmp,cms,ct,ts,srp,dtls,comp,ec2m} \
        no-{aria,bf,blake2,camellia,cast,idea,md4,mdc2,rc2,rc4,rmd160,seed,sm2,sm3,sm4,whirlpool} >log)
    run_stoppable make -s -C "$tree" -j "$CMAKE_BUILD_PARALLEL_LEVEL" install_dev >>"$tree/log"
    touch "$tree/complete"
}

# build_zlib PREFIX: its CMake file cannot leave out the shared library.
build_zlib() {
    local tree=$1/trees/zlib
    [[ ! -e "$tree/complete" ]] || return 0
    unpack_sources zlib
    mkdir -p "$tree"
    (cd "$tree" && CC=$cc AR=$ar RANLIB=$ranlib CFLAGS="-O2 -fPIC" "$folder/sources/zlib/configure" --static --prefix="$1" >log)
    run_stoppable make -s -C "$tree" install >>"$tree/log"
    touch "$tree/complete"
}

# build_library PREFIX PACKAGE[/FOLDER] SETTING...: for a source package that builds with CMake.
build_library() {
    local tree=$1/trees/${2%%/*}
    [[ ! -e "$tree/complete" ]] || return 0
    unpack_sources "${2%%/*}"
    mkdir -p "$tree"
    # From within the tree, because libpcap leaves a file in the current folder.
    env -C "$tree" cmake -S "$folder/sources/$2" -B "$tree" -G Ninja "${cross[@]}" -DCMAKE_BUILD_TYPE=Release -DBUILD_SHARED_LIBS=OFF \
        -DCMAKE_POSITION_INDEPENDENT_CODE=ON -DCMAKE_INSTALL_PREFIX="$1" -DCMAKE_INSTALL_LIBDIR=lib \
        -DCMAKE_FIND_ROOT_PATH="$1" "${@:3}" >"$tree/log"
    run_stoppable cmake --build "$tree" --target install >>"$tree/log"
    touch "$tree/complete"
}

# Debian's source of RE2 comes without its generated tables.
complete_re2() {
    local sources=$folder/sources/re2/re2 table
    [[ ! -s "$sources/perl_groups.cc" ]] || return 0
    unpack_sources re2
    for table in unicode_casefold unicode_groups; do python3 -B "$sources/make_$table.py" >"$sources/$table.cc"; done
    perl "$sources/make_perl_groups.pl" >"$sources/perl_groups.cc"
}

# build_dependencies PREFIX OPENSSL-TARGET: the static libraries that the library and the agent
# link. Sets `built_with` to PREFIX.
build_dependencies() {
    built_with=$1
    discard_outdated_sources
    build_library "$1" lz4/build/cmake -DLZ4_BUILD_CLI=OFF -DLZ4_BUILD_LEGACY_LZ4C=OFF
    build_library "$1" c-ares -DCARES_STATIC=ON -DCARES_SHARED=OFF -DCARES_BUILD_TOOLS=OFF \
        -DCMAKE_C_FLAGS=-DINADDRSZ=4   # which a patch of Debian's misses on Windows
    complete_re2
    build_library "$1" re2 -DRE2_BUILD_TESTING=OFF
    # Debian adds a second library, which has the same name if both are static.
    unpack_sources snappy
    sed -i 's/OUTPUT_NAME snappy)/OUTPUT_NAME snappy-twin)/' "$folder/sources/snappy/CMakeLists.txt"
    build_library "$1" snappy -DSNAPPY_BUILD_TESTS=OFF -DSNAPPY_BUILD_BENCHMARKS=OFF
    build_library "$1" prometheus-cpp -DENABLE_{PULL,PUSH,COMPRESSION,TESTING}=OFF -DUSE_THIRDPARTY_LIBRARIES=OFF \
        -DCMAKE_CXX_FLAGS="-include algorithm"
    build_openssl "$1" "$2"
}

# describe_sources PREFIX: prints the version of each source package that was built there.
describe_sources() {
    local tree
    for tree in "$1"/trees/*; do
        printf '%s %s, ' "${tree##*/}" "$(dpkg-parsechangelog -S Version -l "$folder/sources/${tree##*/}/debian/changelog")"
    done
    if $with_security_updates; then echo "including security updates"; else echo "WITHOUT security updates"; fi
}
