#!/usr/bin/env bash
# tests/install/hosts.sh HOST BUILD PREFIX
#
# Builds programs of hosts/ as a user would, with the library that is installed in PREFIX, once
# static and once shared. Each joins an encrypted Go cluster, exchanges a request and leaves. BUILD
# has the compiler's settings and go-peer. HOST:
#   asio            another version of Asio, beside the node and under it
#   boost           Boost.Asio with coroutines, also for Serf, and both Asios in one file
#   beast           another version of Beast, beside memberlist::consul
#   no_exceptions   -fno-exceptions -fno-rtti
#   lto             -flto
#   plugin          a plugin that is loaded and unloaded
#   daemon          nodes that were created before daemon()
#   global          a leave in the destructor of a global
#   layout          flags that change the layout of our types; these programs must not build
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
source "$here/../support/shell_tests.sh"

host=$1 build=$2 prefix=$3
launcher=$(sed -n 's/^CMAKE_CXX_COMPILER_LAUNCHER:[A-Z]*=//p' "$build/CMakeCache.txt")
compiler=$(sed -n 's/^CMAKE_CXX_COMPILER:[A-Z]*=//p' "$build/CMakeCache.txt")
read -ra build_flags < <(sed -n 's/^CMAKE_CXX_FLAGS:[A-Z]*=//p' "$build/CMakeCache.txt")
export PKG_CONFIG_PATH=$prefix/lib/pkgconfig LD_LIBRARY_PATH=$prefix/lib LC_ALL=C
modules=()   # of pkg-config, before the library's own

# ask_pkg_config ARGUMENT...: sets `flags`.
# shellcheck disable=SC2162  # pkg-config puts a backslash before each space in a path
ask_pkg_config() { read -a flags < <(pkg-config "$@"); }

# compile NAME [FLAG...]: makes $dir/NAME.o.
compile() {
    local flags
    ask_pkg_config --cflags "${modules[@]}" memberlist
    ${launcher:+"$launcher"} "$compiler" -std=c++20 "${build_flags[@]}" "${flags[@]}" "${@:2}" \
        -c "$here/hosts/$1.cpp" -o "$dir/$1.o"
}

# link_with static|shared NAME [ARGUMENT...]: makes $dir/NAME from $dir/NAME.o.
link_with() {
    local library=memberlist flags
    [[ "$1" == shared ]] || library=memberlist-static
    ask_pkg_config --libs "${modules[@]}" "$library"
    "$compiler" "${build_flags[@]}" "$dir/$2.o" "${@:3}" "${flags[@]}" -o "$dir/$2"
}

start_cluster() {
    HOST_KEY=$(head -c 32 /dev/urandom | base64)
    local go=("$build/bin/go-peer" --bind 127.0.0.1:0 --events json --encrypt "$HOST_KEY")
    start go-1 "${go[@]}" --name go-1
    start go-2 "${go[@]}" --name go-2 --join "${address[go-1]}"
    await_members go-1 go-2
    export HOST_KEY HOST_SEED=${address[go-1]}
}

# visits NAME NODES COMMAND...: the command succeeds, and Go sees that many nodes of it leave.
visits() {
    local name=$1 number
    HOST_NAME=$name timeout 300 "${@:3}" >"$dir/host.log" 2>&1 ||
        { report "$name runs" "exit code $?: $(tail -n 5 "$dir/host.log")"; return; }
    for ((number = 1; number <= $2; number++)); do await go-1 "\"event\":\"leave\",\"node\":\"$name-$number\""; done
    report "$name joins, exchanges a request and leaves" ""
}

# link_and_visit NAME NODES [ARGUMENT...]: the arguments are for the linker.
link_and_visit() {
    local library
    for library in static shared; do
        link_with "$library" "$1" "${@:3}"
        visits "$1-$library" "$2" "$dir/$1"
    done
}

# refused WHAT PATTERN COMMAND...: a step of the build fails, and names the reason.
refused() {
    local problem=""
    if "${@:3}" >"$dir/build.log" 2>&1; then problem="it succeeds"
    elif ! grep -Eq -e "$2" "$dir/build.log"; then problem="it says: $(head -n 5 "$dir/build.log")"
    fi
    report "$1" "$problem"
}

host_asio() {
    compile own_asio -isystem "$other_asio"
    compile beside_asio
    link_and_visit beside_asio 1 "$dir/own_asio.o"
    modules=(memberlist-asio)
    compile on_asio -isystem "$other_asio"
    link_and_visit on_asio 1
}

host_boost() {
    modules=(memberlist-serf memberlist-boost-asio)
    compile on_boost -isystem "$other_boost"
    link_and_visit on_boost 1
    modules+=(memberlist-asio)
    compile on_both -isystem "$other_boost"
    link_and_visit on_both 2
}

host_beast() {
    modules=(memberlist-consul memberlist-serf)
    compile beside_beast -isystem "$other_boost"
    link_and_visit beside_beast 1
}

host_no_exceptions() {
    local header includes=()
    for header in "$prefix"/include/memberlist/*.hpp; do
        [[ "$header" == *asio.hpp ]] || includes+=(-include "$header")
    done
    compile plain -fno-exceptions -fno-rtti "${includes[@]}"
    link_and_visit plain 1
    ulimit -c 0
    expect "value() on an error aborts with its message" 134 'the detail of the error' "$dir/plain" 'the detail of the error'
}

host_lto() {
    compile plain -O2 -flto
    link_and_visit plain 1 -O2 -flto
}

host_plugin() {
    local library
    compile plugin -fPIC
    compile plugin_loader
    "$compiler" "${build_flags[@]}" "$dir/plugin_loader.o" -ldl -o "$dir/plugin_loader"
    # glibc never unloads a plugin that exports the static variables of inline functions.
    echo '{ global: visit_cluster; local: *; };' >"$dir/exports"
    for library in static shared; do
        link_with "$library" plugin -shared -Wl,--version-script="$dir/exports"
        visits "plugin-$library" 3 "$dir/plugin_loader" "$dir/plugin"
    done
}

host_daemon() {
    compile daemon_with_thread
    link_and_visit daemon_with_thread 1
    modules=(memberlist-asio)
    compile daemon_on_asio
    link_and_visit daemon_on_asio 1
}

host_global() {
    compile global_node
    link_and_visit global_node 1
}

host_layout() {
    local setting library
    for setting in GLIBCXX_DEBUG GLIBCXX_USE_CXX11_ABI=0; do
        compile plain "-D_$setting"
        for library in static shared; do
            refused "-D_$setting does not link with the $library library" "${setting%=*}" link_with "$library" plain
        done
    done
    for setting in -fpack-struct -fpack-struct=4; do
        refused "$setting does not compile" 'error: .*-fpack-struct' compile plain "$setting"
    done
}

case "$host" in
    asio) other_asio=$("$here/hosts/fetch.sh" asio) || skip "apt did not deliver another Asio" ;;
    boost | beast) other_boost=$("$here/hosts/fetch.sh" boost) || skip "apt did not deliver another Boost" ;;
esac
if [[ "$host" != layout ]]; then
    need_go_package "$build/bin/go-peer"
    prefer_own_network "$@"
    start_cluster
fi
"host_$host"
conclude
