#!/usr/bin/env bash
# Tests that scripts/checks/links notices pages that a reader cannot find.
set -euo pipefail

check=$(realpath "$(dirname "$0")/../../scripts/checks/links")
dir=$(mktemp -d "${TMPDIR:-/tmp}/links.XXXXXX")
trap 'rm -r "$dir"' EXIT
cd "$dir"

# expect CODE TEXT
expect() {
    local output code=0
    output=$("$check" .) || code=$?
    [[ $code == "$1" && "$output" == *"$2"* ]] || { echo "FAILED  code $code, expected '$2': $output"; exit 1; }
    echo "ok      $2"
}

mkdir -p docs scripts/site
echo 'A mention of docs/a.md is no link.' >README.md
echo '[b](b.md#top)' >docs/a.md
echo '[a](a.md)' >docs/b.md
expect 1 "no links lead from README.md to docs/a.md"
echo '[a](docs/a.md)' >README.md
expect 0 "0 dead"
echo '- A: docs/a.md' >scripts/site/mkdocs.yml
expect 1 "lacks docs/b.md"
