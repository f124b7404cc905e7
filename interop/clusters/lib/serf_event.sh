#!/usr/bin/env bash
# serf_event.sh FILE: an event handler for Serf agents. Appends member events to FILE in the form of
# `--events json`, which Go's agent lacks. The folder FILE.alive has a file for each live member.
set -euo pipefail
shopt -s nullglob

event=${SERF_EVENT#member-}
while read -r name _; do
    if [[ "$event" == join ]]; then : >"$1.alive/$name"; else rm -f "$1.alive/$name"; fi
    alive=("$1.alive"/*)
    printf '{"time":"%s","event":"%s","node":"%s","members":%d}\n' \
        "$(date -u +%FT%T.%3NZ)" "$event" "$name" "${#alive[@]}" >>"$1"
done
