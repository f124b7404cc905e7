#!/usr/bin/env bash
# workflow.sh
#
# The workflow for GitHub Actions names the same parts as scripts/ci.
source "$(dirname "$0")/../support/shell_tests.sh"

project=$(dirname "$0")/../..

# compare ARRAY OPERATOR: that array of scripts/ci with the workflow's list after that operator.
compare() {
    local wanted listed
    wanted=$(tr '\n' ' ' <"$project/scripts/ci" | sed -n "s/.* $1=(\([^)]*\)).*/\1/p" | xargs -n 1 | sort)
    listed=$(tr '\n' ' ' <"$project/.github/workflows/ci.yml" | sed -n "s/.* $2 '\[\([^]]*\)\]'.*/\1/p" |
        tr , ' ' | xargs -n 1 | sort)
    report "the workflow has the parts in '$1'" \
        "$(diff <(echo "${wanted:-(no such array)}") <(echo "$listed") | sed -n 's/^</it lacks/p; s/^>/it adds/p')"
}

compare gate '&&'
compare others '||'
conclude
