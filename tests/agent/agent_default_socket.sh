#!/usr/bin/env bash
# agent_default_socket.sh BIN
#
# Where the control socket is without --control, and whose sockets commands use. Runs with a /run
# and a /tmp of its own, which needs root.
source "$(dirname "$0")/../support/shell_tests.sh"

need_program "$1/memberlist-agent"
isolate "--net --mount" "$@" || skip "needs root and iproute2"
as_user=(setpriv --reuid 1234 --regid 1234 --clear-groups)
as_other=(setpriv --reuid 4321 --regid 4321 --clear-groups)
"${as_user[@]}" true || skip "needs setpriv and other users"

# The build may be in /tmp, or closed to other users.
exec 3<"$1/memberlist-agent"
rmdir "$dir"
mount -t tmpfs -o mode=1777 none /tmp
mount -t tmpfs -o mode=755 none /run
cd /
dir=$(mktemp -d -p /tmp) program=/tmp/memberlist-agent
cat <&3 >"$program"
chmod 755 "$program"
export TSAN_OPTIONS=halt_on_error=1   # without the file of suppressions, which may be hidden, too
unset MEMBERLIST_SOCKET_DIR

# start_node NAME [COMMAND...]: COMMAND runs the agent. All agents have the same address.
start_node() { start "$1" "${@:2}" "$program" --name "$1" --bind 127.0.0.1:7946 --events json; }
# sockets_are WHAT PATH...
sockets_are() {
    local found
    found=$(find /run /tmp -type s | sort | xargs)
    report "$1" "$([[ "$found" == "${*:2}" ]] || echo "found '$found'")"
}
is_missing() { report "$1" "$([[ ! -e "$2" ]] || echo "there is $2")"; }

expect "without an agent, a command says where it has looked" 1 "no running agent found in /run/memberlist" "$program" members
for path in "" "$dir/a.sock"; do
    start a "$program" --bind 127.0.0.1:0 --events json --control "$path"
    stop a TERM
done
start_node a env MEMBERLIST_SOCKET_DIR=
sockets_are "an empty MEMBERLIST_SOCKET_DIR means no socket"
stop a TERM
is_missing "neither that nor a command nor --control creates the folder" /run/memberlist

# ---- root ----

start_node root
sockets_are "root uses /run/memberlist" /run/memberlist/agent-7946.sock
expect "a command finds the agent" 0 "^root " "$program" members
expect "another user is told to be root" 1 "permission denied.*as root" "${as_user[@]}" "$program" members
expect "MEMBERLIST_SOCKET_DIR hides it" 1 "no running agent" env MEMBERLIST_SOCKET_DIR= "$program" members
for twin in second third; do start_node "$twin" unshare --net sh -c 'ip link set lo up && exec "$@"' sh; done
sockets_are "agents with one address in three networks have a socket each" \
    /run/memberlist/agent-{"127.0.0.1-7946-${pid[third]}",127.0.0.1-7946,7946}.sock
report "and no complaint" "$(grep socket "$dir"/{root,second,third}.log || true)"
for name in root second third; do stop "$name" TERM; done
sockets_are "they remove them"

start_node root env XDG_RUNTIME_DIR=/run/user/0
sockets_are "a runtime folder that is missing does not count" /run/memberlist/agent-7946.sock
stop root TERM

mount -o remount,ro /run
start_node root
sockets_are "with a read-only /run, root uses /tmp" /tmp/memberlist-0/agent-7946.sock
expect "and is found there" 0 "^root " "$program" members
stop root TERM
mount -o remount,rw /run

# ---- root with the variables of another user, as after su ----

install -d -o 1234 -m 700 /run/session
ln -s session /run/link
for variable in {XDG_RUNTIME_DIR,RUNTIME_DIRECTORY}=/run/{session,link/} RUNTIME_DIRECTORY=/run/session/new; do
    start_node root env "$variable"
    sockets_are "root does not use another user's $variable" /run/memberlist/agent-7946.sock
    report "and creates nothing there" "$(ls /run/session)"
    expect "its commands find it" 0 "^root " env "$variable" "$program" members
    stop root TERM
    rm -rf /run/session/*
    start_node user env "$variable" "${as_user[@]}"
    expect "they do not ask that user's agent" 1 "no running agent" env "$variable" "$program" members
    expect "unless --control names it" 0 "^user " "$program" members --control "$(find /run/session -type s)"
    expect "that user's commands do" 0 "^user " env "$variable" "${as_user[@]}" "$program" members
    stop user TERM
    rm -rf /run/session/*
done
start_node user env XDG_RUNTIME_DIR=/tmp "${as_user[@]}"
sockets_are "a runtime folder may be shared" /tmp/memberlist/agent-7946.sock
expect "but root asks no other user's agent there" 1 "no running agent" env XDG_RUNTIME_DIR=/tmp "$program" members
stop user TERM

# ---- the user of the systemd unit ----

chown 1234 /run/memberlist
start_node service env RUNTIME_DIRECTORY=/run/memberlist "${as_user[@]}"
expect "root finds the agent of the unit" 0 "^service " "$program" members
chmod 1777 /run
expect "but not if anyone could have made its folder" 1 "no running agent" "$program" members
chmod 755 /run
chown 0 /run/memberlist
expect "nor if the folder is not that user's" 1 "only sockets of other users" "$program" members
stop service KILL
rm /run/memberlist/*
chown 1234 /run/memberlist
start_node root
sockets_are "root keeps out of the unit's folder" /tmp/memberlist-0/agent-7946.sock
stop root TERM
rmdir /run/memberlist

# ---- other users ----

own=/tmp/memberlist-1234
start_node user "${as_user[@]}"
sockets_are "a user has a folder in /tmp" "$own/agent-7946.sock"
expect "which is closed to others" 0 "^1234 700$" stat -c '%u %a' "$own"
expect "that user's commands find the agent" 0 "^user " "${as_user[@]}" "$program" members
expect "root's do not" 1 "no running agent" "$program" members
stop user TERM

# is_avoided WHAT: the user's agent puts no socket into $own, and commands ignore one that is there.
is_avoided() {
    start_node user "${as_user[@]}"
    sockets_are "$1 gets no socket"
    await user "no control socket.*--control PATH" log
    stop user TERM
    start planted "${@:2}" "$program" --bind 127.0.0.1:7946 --events json --control "$own/agent-7946.sock"
    chmod 666 "$own/agent-7946.sock"
    expect "and commands ignore it" 1 "no running agent" "${as_user[@]}" "$program" members
    stop planted TERM
}
chmod 777 "$own"
is_avoided "a folder that everyone may write to" "${as_other[@]}"
chmod 755 "$own"
chown 4321 "$own"
is_avoided "another user's folder" "${as_other[@]}"
mv "$own" /tmp/elsewhere
chown 1234 /tmp/elsewhere
ln -s elsewhere "$own"
is_avoided "a link" "${as_user[@]}"
conclude
