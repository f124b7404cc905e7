#!/usr/bin/env bash
# tests/install/parent.sh subproject SOURCE | installed PREFIX
#
# We disturb no project that takes us, and follow its choice of Asio and Boost. Only configures
# parent/CMakeLists.txt, so a header with a version number stands in for each library.
here=$(dirname "${BASH_SOURCE[0]}")
source "$here/../support/shell_tests.sh"

way=$1
configure=(cmake -S "$here/parent" -B "$dir/tree" -G Ninja)
if [[ "$way" == subproject ]]; then configure+=(-DMEMBERLIST_SOURCE="$2"); else configure+=(-DCMAKE_PREFIX_PATH="$2"); fi

# stand_in asio|boost NUMBER: makes the prefix $dir/NAME-NUMBER.
stand_in() {
    local folder=$dir/$1-$2/include
    mkdir -p "$folder/$1"
    touch "$folder/asio.hpp" "$folder/$1/asio.hpp"
    echo "#define ${1^^}_VERSION $2" >"$folder/$1/version.hpp"
}
stand_in asio 101602
stand_in asio 103600
stand_in boost 107400
stand_in boost 108100

# flags_have WHAT NAME PATTERN, flags_lack WHAT NAME PATTERN: for the users of memberlist::NAME.
flags_of() { jq -r '.[].command' "$dir/tree/compile_commands.json" | grep -E "/with_$1\.dir/"; }
flags_have() { report "$1" "$([[ "$(flags_of "$2")" =~ $3 ]] || echo "they are: $(flags_of "$2")")"; }
flags_lack() { report "$1" "$([[ -n "$(flags_of "$2")" && ! "$(flags_of "$2")" =~ $3 ]] || echo "they are: $(flags_of "$2")")"; }

expect "the parent keeps its variables, modules, targets and type of library" 0 'has a SHARED_LIBRARY' \
    "${configure[@]}" -DCOMPONENTS='asio;boost_asio;status;consul;transports;serf' -DBoost_ROOT="$dir/boost-108100"
flags_lack "no private name reaches its files" '\w+' '=memberlist_|private_boost|MSGPACK|BOOST_DISABLE'
flags_have "memberlist::asio brings its settings" asio 'ASIO_DISABLE_STD_ALIGNED_ALLOC -DASIO_STANDALONE'
flags_lack "and leaves it Asio's deprecated names" asio ASIO_NO_DEPRECATED
flags_have "Boost_ROOT chooses Boost" boost_asio boost-108100/include

expect "it may name the folders of Asio and Boost" 0 'has a SHARED_LIBRARY' \
    "${configure[@]}" -DAsio_INCLUDE_DIR="$dir/asio-103600/include" -DBoost_INCLUDE_DIR="$dir/boost-108100/include/."
flags_have "Asio_INCLUDE_DIR chooses Asio" asio asio-103600/include

for own in 'Asio::Asio;Boost::headers' 'asio::asio;Boost::asio'; do
    expect "it may have the targets $own" 0 'has a SHARED_LIBRARY' "${configure[@]}" -DOWN_ASIO="$own"
    flags_have "memberlist::asio is then the parent's" asio FROM_THE_PARENT
    flags_have "and so is memberlist::boost_asio" boost_asio FROM_THE_PARENT
done
configure+=(-DOWN_ASIO=)

if [[ "$way" == subproject ]]; then
    expect "an older Boost does not stop the build" 0 'Generating done' \
        "${configure[@]}" -DBoost_INCLUDE_DIR="$dir/boost-107400/include"
    expect "BUILD_SHARED_LIBS chooses our shared library" 0 'libmemberlist\.so' ninja -C "$dir/tree" -t query libwith_memberlist.so
else
    expect "an older Boost is refused" 0 'has 1\.74\.0' "${configure[@]}" -DBoost_INCLUDE_DIR="$dir/boost-107400/include"
    expect "an older Asio is refused" 0 'has 1\.16\.2' \
        "${configure[@]}" -DCOMPONENTS=asio -DAsio_INCLUDE_DIR="$dir/asio-101602/include"
    expect "a missing dependency changes nothing, either" 0 'not found, and has changed nothing' \
        "${configure[@]}" -DCMAKE_DISABLE_FIND_PACKAGE_Lz4=ON
fi
conclude
