#!/usr/bin/env bash
# Builds build/dskit-node. It has a module of its own, so that the default tests need none of its
# dependencies. Exit code 77 without Go, or if these cannot be downloaded.
source "$(dirname "$0")/../../scripts/common.sh"

go=$(find_go) output=$PWD/build/dskit-node
cd interop/dskit || exit
export GOTOOLCHAIN=local
if [[ -z "$go" ]] || ! "$go" mod download; then
    loud "SKIPPED: dskit needs Go 1.26 or later, and its modules"
    exit 77
fi
"$go" build -trimpath -buildvcs=false -o "$output" .
