#!/usr/bin/env bash
# tests/install/hosts/fetch.sh asio | boost
#
# Prints the folder with the headers of another version than Debian 12's default: Asio 1.30, or
# Boost 1.81, the oldest that we support. Unpacks Debian's package into build/hosts the first time,
# and installs nothing. Fails without apt.
set -euo pipefail
project=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
source "$project/scripts/platform/debian.sh"

folder=$project/build/hosts
mkdir -p "$folder"
exec {lock}>"$folder/lock"
flock "$lock"
case "$1" in
    asio) unpack asio trixie amd64 libasio-dev >&2 ;;
    boost) unpack boost bookworm amd64 libboost1.81-dev >&2 ;;
esac
# shellcheck disable=SC2154  # unpack sets it
echo "$root/usr/include"
