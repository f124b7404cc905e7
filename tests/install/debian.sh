#!/usr/bin/env bash
# tests/install/debian.sh FOLDER [SYSTEM]
#
# Installs the Debian packages in FOLDER on a new Debian system and boots it. Then starts the agent
# through its systemd unit, upgrades, removes and purges it, and checks that no files are left. The
# system lives in a temporary folder; systemd-nspawn runs it without a network. Making it takes
# minutes, so it is a copy of the folder SYSTEM, which the first run makes.
#
# Exit code 77 (skipped) without root, debootstrap or systemd-nspawn.
set -euo pipefail

packages=$(realpath "$1") original=${2:+$(realpath "$2")}
here=$(cd "$(dirname "$0")" && pwd)
control=/run/memberlist/agent-7946.sock
# The names of the shared libraries' packages end in a version.
names=("$packages"/libmemberlist{,-serf}[0-9]*.deb)
names=("${names[@]##*/}")
library=${names[0]%%_*} serf_library=${names[1]%%_*}
work="" container=""

fail() { echo "FAILED  $*"; exit 1; }
ok() { echo "ok      $*"; }

clean_up() {
    if [[ -n "$container" ]]; then
        kill -KILL "$(pgrep -P "$container")" 2>/dev/null || true
        wait "$container" 2>/dev/null || true
    fi
    [[ -z "$work" ]] || rm -rf --one-file-system "$work"
}

# make_system: a minimal one, of the release that the packages were built on.
make_system() {
    local release
    release=$(. /etc/os-release && echo "$VERSION_CODENAME")
    original=${original:-$work/original}
    if [[ ! -d "$original" ]]; then
        rm -rf --one-file-system "$original.new"
        debootstrap --variant=minbase --include=systemd "$release" "$original.new" >"$work/log" 2>&1 ||
            fail "$(tail -n 5 "$work/log")"
        mv "$original.new" "$original"
    fi
    cp -a "$original" "$system"
    chroot "$system" apt-get -q update >"$work/log" 2>&1 || fail "$(tail -n 5 "$work/log")"
    mkdir "$system/packages"
    cp "$packages"/*.deb "$system/packages"
    ok "there is a new system with $release"
}

# install PACKAGE...: with apt, which also gets what they depend on.
install() {
    chroot "$system" env DEBIAN_FRONTEND=noninteractive sh -c \
        "apt-get install -q -y --no-install-recommends $(printf '/packages/%s_*.deb ' "$@")" >"$work/log" 2>&1 ||
        fail "installing $*: $(tail -n 20 "$work/log")"
    ok "installed: $*"
}
# is_installed PATTERN: whether any package with such a name is.
is_installed() { chroot "$system" dpkg-query -W -f '${db:Status-Abbrev}\n' "$1" 2>/dev/null | grep -q ^ii; }

# boot: returns when all services have started.
boot() {
    local keep_unit=() tries
    [[ -d /run/systemd/system ]] || keep_unit=(--keep-unit)   # without a service manager to ask
    systemd-nspawn --quiet --directory="$system" --machine="install-$$" --register=no "${keep_unit[@]}" \
        --private-network --console=pipe --boot </dev/null >"$work/boot" 2>&1 &
    container=$!
    for ((tries = 0; tries < 300; ++tries)); do
        if [[ "$(inside systemctl is-system-running 2>/dev/null)" =~ ^(running|degraded)$ ]]; then
            ok "the system runs"
            return
        fi
        kill -0 "$container" 2>/dev/null || break
        sleep 0.1
    done
    fail "the system does not start: $(head -c 2000 "$work/boot")"
}

# inside COMMAND...: runs it on the booted system, as root.
inside() {
    local init
    init=$(pgrep -P "$container") && nsenter --target "$init" --mount --uts --ipc --net --pid --cgroup --root \
        env -i -C / PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive "$@"
}

# say PATTERN COMMAND...: what the command prints on the booted system matches the pattern.
says() {
    local output
    output=$(inside "${@:2}" 2>&1) || true
    grep -Eq -e "$1" <<<"$output" || fail "'${*:2}' does not say '$1' but: $output
$(inside journalctl --no-pager --lines 20 --unit memberlist-agent 2>&1)"
}

agent_pid() { inside systemctl show --property MainPID --value memberlist-agent; }

# Runs two members of the README's program with the system's libraries.
run_hello() {
    "$here/../docs/examples/hello.py" --root "$system" /hello >"$work/log" 2>&1 || fail "$(<"$work/log")"
}

check_library() {
    local libraries
    libraries=$system/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH)
    # shellcheck disable=SC2046  # several words
    PKG_CONFIG_PATH=$libraries/pkgconfig g++ -std=c++20 "$here/../../examples/hello.cpp" -o "$system/hello" \
        $(PKG_CONFIG_PATH=$libraries/pkgconfig pkg-config --cflags --libs memberlist)
    run_hello
    ok "a program built with libmemberlist-dev runs"
}

# What the tools need and have when nothing else is installed.
check_tools() {
    local documents=$system/usr/share/doc
    # The agent loads it with dlopen. systemd needs it, too, so a missing dependency does not show.
    chroot "$system" dpkg-query -W -f '${Depends}' memberlist-tools | grep -qw libssl3 || fail "memberlist-tools does not depend on libssl3"
    for documents in "$documents"/{memberlist,memberlist-tools}; do
        [[ -s "$documents/docs/README.md" ]] || fail "there is no guide in $documents"
        "$here/../../scripts/checks/links" "$documents" >"$work/log" || fail "$(<"$work/log")"
    done
    ok "memberlist-tools depends on OpenSSL, and the documentation has no dead links"
}

check_agent() {
    local old_pid
    says '^inactive$' systemctl is-active memberlist-agent
    inside systemctl enable --quiet --now memberlist-agent || fail "$(inside journalctl --no-pager --unit memberlist-agent)"
    says ' alive ' memberlist-agent members   # finds the socket of the service
    says '^NoNewPrivs:.*1$' grep NoNewPrivs "/proc/$(agent_pid)/status"
    # systemd takes the number from 61184 to 65519; only systems with nss-systemd know the name.
    says '^6[1-5][0-9]{3}$' stat --format %u "/proc/$(agent_pid)"
    says ' / ro[, ]' cat "/proc/$(agent_pid)/mountinfo"
    ok "its unit runs the agent as a user of its own, who can change no file of the system"

    local file files
    mapfile -t files < <(inside memberlist-agent --help-all | sed -n '/^FILES$/,/^$/ s/^  *\(\/[^ ]*\).*/\1/p')
    ((${#files[@]} > 0)) || fail "its manual names no files"
    for file in "${files[@]}"; do inside test -e "$file" || fail "there is no $file, which its manual names"; done
    ok "the files that its manual names exist: ${files[*]}"

    sed -i -E 's/^#(label|http) =/\1 =/' "$system/etc/memberlist-agent.toml"
    inside systemctl restart memberlist-agent
    says '^HTTP/1\.1 200 ' bash -c 'exec 3<>/dev/tcp/127.0.0.1/8080 && printf "GET /healthz HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 && cat <&3'
    ok "the examples of label and http in its configuration work"

    inside sh -c 'echo "MEMBERLIST_ENCRYPT=$(memberlist-agent keygen)" >>/etc/default/memberlist-agent'
    inside systemctl restart memberlist-agent
    says '^  [0-9a-f]{16}  primary$' memberlist-agent keys --control "$control"
    ok "it takes its key from /etc/default/memberlist-agent"

    inside systemctl reload memberlist-agent || fail "$(inside journalctl --no-pager --unit memberlist-agent)"
    says '^active$' systemctl is-active memberlist-agent
    ok "it can be reloaded"

    old_pid=$(agent_pid)
    inside sh -c 'dpkg --install --force-confold /packages/memberlist-tools_*.deb' >"$work/log" 2>&1 || fail "$(<"$work/log")"
    says '^active$' systemctl is-active memberlist-agent
    [[ "$(agent_pid)" != "$old_pid" ]] || fail "the agent still runs the old program"
    says '^  [0-9a-f]{16}  primary$' memberlist-agent keys --control "$control"
    ok "an upgrade restarts it and keeps its configuration"
}

check_removal() {
    inside dpkg --remove memberlist-tools >"$work/log" 2>&1 || fail "$(<"$work/log")"
    says '^inactive$' systemctl is-active memberlist-agent
    [[ -f "$system/etc/memberlist-agent.toml" ]] || fail "removing also deletes the configuration"
    ok "removing stops the agent and keeps its configuration"

    inside dpkg --purge memberlist-tools libmemberlist-dev "$serf_library" >"$work/log" 2>&1 || fail "$(<"$work/log")"
    run_hello
    ok "the program needs nothing but $library"
    inside dpkg --purge "$library" >"$work/log" 2>&1 || fail "$(<"$work/log")"
    local left
    left=$(find "$system" -xdev -iname '*memberlist*' ! -path "$system/packages/*" ! -path "$system/proc/*" ! -path "$system/sys/*")
    [[ -z "$left" ]] || fail "purging leaves $left"
    ok "purging leaves nothing"
}

for program in debootstrap systemd-nspawn; do
    ((EUID == 0)) && command -v $program >/dev/null && continue
    printf '\n*** SKIPPED: this takes root and %s, which scripts/bootstrap --all installs ***\n\n' "$program"
    exit 77
done
trap clean_up EXIT
work=$(mktemp -d "${TMPDIR:-/tmp}/install-debian.XXXXXX")
system=$work/system

make_system
install "$library"
! is_installed 'libre2-*' || fail "$library needs RE2"
install "$serf_library" libmemberlist-dev memberlist-tools
boot
check_library
check_tools
check_agent
check_removal
