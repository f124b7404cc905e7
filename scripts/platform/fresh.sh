# Sourced by scripts/platforms: a newcomer's first steps, on systems that have nothing else.
# shellcheck shell=bash
# shellcheck disable=SC2154  # `folder` comes from scripts/platforms

try_fresh() {
    follow_two_commands bookworm v0.5.0 without 'Go 1\.2[46]'
    follow_two_commands trixie v0.5.3 with 'Go 1\.26'
    follow_installation
}

# follow_two_commands SUITE MEMBERLIST with|without NEWER-GO: runs the README's first two commands
# as a user with sudo, without Go, without .git, and in a path with a space. The Go nodes must have
# this memberlist, with or without our package. A test may only skip for want of root or NEWER-GO.
follow_two_commands() {
    local project="/home/user/My Projects/memberlist" log=$folder/fresh-$1
    rm -rf --one-file-system "$folder/fresh-$1"
    new_system "fresh-$1" "$1"
    in_system "apt-get -qq update && apt-get -qq install sudo && useradd --create-home user"
    echo 'user ALL=(ALL) NOPASSWD: ALL' >"$system/etc/sudoers.d/user"
    echo "127.0.0.1 localhost $HOSTNAME" >"$system/etc/hosts"
    in_system "mkdir '${project%/*}' && mv /memberlist '$project' && chown -R user: /home/user"

    as_user scripts/demo "$log-demo.log"
    grep '^nodes: 2 Go, 3 C++' "$log-demo.log" || fail "the demo has no Go nodes; see $log-demo.log"
    grep -m 1 "^the Go nodes have memberlist $2, .*, $3 our package" "$log-demo.log" ||
        fail "the Go nodes do not have memberlist $2 $3 our package; see $log-demo.log"

    as_user scripts/test "$log-test.log"
    grep 'interop-encrypted.sh .* Passed' "$log-test.log" || fail "no mixed cluster ran; see $log-test.log"
    ! grep '^SKIPPED: ' "$log-test.log" | grep -Ev "\(.*(root|$4)" || fail "these tests must not skip"
}

# as_user SCRIPT LOG: runs it in `project`. Go reaches its modules as it does on this system.
as_user() {
    in_system "cd '$project' && sudo --preserve-env=GOPROXY,GOSUMDB,CMAKE_BUILD_PARALLEL_LEVEL -Hu user $1" >"$2" 2>&1 ||
        fail "$1 failed; see $2"
    tail -n 1 "$2"
}

# Follows docs/install.md on two systems that have nothing else. The first gets git and the packages
# that the README names.
follow_installation() {
    rm -rf --one-file-system "$folder"/fresh{,-programs}
    new_system fresh bookworm
    echo 'APT::Get::Assume-Yes "true";' >"$system/etc/apt/apt.conf.d/yes"
    in_system "apt-get -qq install sudo"
    cp -a "$system" "$folder/fresh-programs"
    git clone --quiet --bare --no-local . "$system/memberlist.git"
    install -D -t "$system/first" examples/hello.cpp tests/install/fetch_content/CMakeLists.txt
    sed -i "s|\(GIT_REPOSITORY\) [^ ]*|\1 file:///memberlist.git|; s/GIT_TAG [^)]*/GIT_TAG $(git rev-parse HEAD)/" \
        "$system/first/CMakeLists.txt"
    in_system "$(grep -m 1 '^sudo apt install' README.md) git"
    in_system "cd /first && cmake -S . -B build && cmake --build build"
    run tests/docs/examples/hello.py --root "$system" /first/build/hello

    system=$folder/fresh-programs
    awk '/^## The programs/ { found = 1 } found && /^```/ { if (++fences == 2) exit; next } fences' docs/install.md >"$system/steps"
    in_system "cd /memberlist && bash -ex /steps"
    build_go_peer
    run tests/install/agent_with_go.sh "$folder/go-peer" chroot "$system" /usr/local/bin/memberlist-agent
}
