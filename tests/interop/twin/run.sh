#!/usr/bin/env bash
# run.sh BIN ARGUMENTS...
#
# Runs BIN/twin. Exit code 77 (skipped) without that program, which needs Go.
set -euo pipefail

bin=$1
shift
if [[ ! -x "$bin/twin" ]]; then
    printf '\n*** SKIPPED: no twin in %s. Install Go 1.26 or later and build again ***\n\n' "$bin"
    exit 77
fi
exec "$bin/twin" "$@"
