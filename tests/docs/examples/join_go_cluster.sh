#!/usr/bin/env bash
# join_go_cluster.sh BIN: starts two Go nodes and runs the example, which joins them.
source "$(dirname "$0")/../../support/shell_tests.sh"

bin=$1
for program in example_join_go_cluster go-peer; do need_program "$bin/$program"; done

# joins WHAT OPTIONS...: the options are those of the Go nodes.
joins() {
    local name input peer=("$bin/go-peer" --bind 127.0.0.1:0 --events json "${@:2}")
    start go-1 "${peer[@]}" --name go-1
    start go-2 "${peer[@]}" --name go-2 --join "${address[go-1]}"
    await_members go-1 go-2

    rm -f "$dir/input" "$dir/cpp.out"
    mkfifo "$dir/input"
    "$bin/example_join_go_cluster" cpp 127.0.0.1:0 "${address[go-1]}" <"$dir/input" >"$dir/cpp.out" 2>"$dir/cpp.log" &
    pid[cpp]=$!
    exec {input}>"$dir/input"
    for name in go-1 go-2; do
        await cpp "^$name \\(${address[$name]}\\) joined$"
        await "$name" '"event":"join","node":"cpp"'
    done
    stop go-2 TERM
    await cpp '^go-2 .* (left|failed)$'

    echo >&"$input"
    await_exit cpp
    exec {input}>&-
    await go-1 '"event":"leave","node":"cpp"'
    report "the example joins $1, and leaves on Enter" "$( ((code == 0)) || echo "exit code $code")"
    stop go-1 TERM
}

key=AAECAwQFBgcICQoLDA0ODw==
MEMBERLIST_ENCRYPT="" joins "a plain cluster"
MEMBERLIST_ENCRYPT=$key joins "a cluster with a key" --encrypt "$key"
MEMBERLIST_ENCRYPT=$key MEMBERLIST_LABEL=blue joins "a cluster with a key and a label" --encrypt "$key" --label blue
conclude
