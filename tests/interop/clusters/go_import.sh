#!/usr/bin/env bash
# go_import.sh GO GO-PEER: builds the program of interop/go/README.md outside the checkout, with a
# copy of the module, and has it read an entry of go-peer.
source "$(dirname "${BASH_SOURCE[0]}")/../shell_tests.sh"
prefer_own_network "$@"

go=$1 go_peer=$2
module=$(dirname "${BASH_SOURCE[0]}")/../../../interop/go
need_program "$go_peer"
export GOTOOLCHAIN=local GOPROXY=off GOWORK=off

mkdir -p "$dir/app/third_party"
cp -r "$module" "$dir/app/third_party/cluster"
sed -n '/^```go$/,/^```$/{/^```/!p}' "$module/README.md" >"$dir/app/main.go"
# `go mod tidy` needs the network, so the program starts with the module's own requirements.
cp "$module"/go.{mod,sum} "$dir/app"
read -ra edit < <(sed -n 's/^go mod edit //p' "$module/README.md")
"$go" -C "$dir/app" mod edit -module app "${edit[@]}"
"$go" -C "$dir/app" build -trimpath -buildvcs=false

echo '{"web": "10.0.0.8:80"}' >"$dir/entries"
start go-1 "$go_peer" --name go-1 --bind 127.0.0.1:0 --events json --table services --table-file "$dir/entries"
await go-1 '"event":"entry"'
shown=$("$dir/app/app" app "${address[go-1]}")
report "the program shows both entries" "$([[ "$shown" == $'app 10.0.0.7:8080\ngo-1 10.0.0.8:80' ]] || echo "got '$shown'")"
conclude
