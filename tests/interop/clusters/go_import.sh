#!/usr/bin/env bash
# go_import.sh GO GO-PEER: builds the program of interop/go/README.md outside the checkout, with the
# module from a git repository, and has it read an entry of go-peer.
source "$(dirname "${BASH_SOURCE[0]}")/../../support/shell_tests.sh"
prefer_own_network "$@"

go=$1 go_peer=$2
module=$(dirname "${BASH_SOURCE[0]}")/../../../interop/go
need_program "$go_peer"
export GOTOOLCHAIN=local GOPROXY=off GOWORK=off

repository=$dir/git/memberlist.git
mkdir -p "$dir/app" "$repository/interop"
cp -r "$module" "$repository/interop/go"
# Git takes the README's URL for that repository, so nothing goes to the network.
export GIT_CONFIG_GLOBAL=$dir/gitconfig GIT_CONFIG_NOSYSTEM=1 GIT_ALLOW_PROTOCOL=file:https
git config --global "url.file://$dir/git/.insteadOf" https://git.example.org/
git config --global user.name test
git config --global user.email test@example.org
git -C "$repository" init --quiet --initial-branch main
git -C "$repository" add .
git -C "$repository" commit --quiet --message "a release"
git -C "$repository" tag interop/go/v0.99.0

# The made-up release stays out of the user's module cache, which only supplies the dependencies.
GOPROXY=file://$("$go" env GOMODCACHE)/cache/download
GOPRIVATE=$(sed -n 's/^export GOPRIVATE=//p' "$module/README.md")
export GOPRIVATE GONOPROXY=$GOPRIVATE GOSUMDB=off GOMODCACHE=$dir/modules GOFLAGS="-mod=mod -modcacherw"

sed -n '/^```go$/,/^```$/{/^```/!p}' "$module/README.md" >"$dir/app/main.go"
# `go mod tidy` needs the network, so the program starts with the module's own requirements.
cp "$module"/go.{mod,sum} "$dir/app"
read -ra edit < <(sed -n 's/^go mod edit //p' "$module/README.md")
"$go" -C "$dir/app" mod edit -module app "${edit[@]}"
"$go" -C "$dir/app" build -trimpath -buildvcs=false
expect "Go finds the module's tag" 0 "memberlist.git/interop/go v0.99.0$" cat "$dir/app/go.mod"

echo '{"web": "10.0.0.8:80"}' >"$dir/entries"
key=MDEyMzQ1Njc4OWFiY2RlZg==
start go-1 "$go_peer" --name go-1 --bind 127.0.0.1:0 --label my-service --encrypt "$key" --events json \
    --table services --table-file "$dir/entries"
await go-1 '"event":"entry"'
shown=$(CLUSTER_KEY=$key "$dir/app/app" app "${address[go-1]}")
report "the program shows both entries" "$([[ "$shown" == $'app 10.0.0.7:8080\ngo-1 10.0.0.8:80' ]] || echo "got '$shown'")"
conclude
