#!/usr/bin/env bash
# verdicts.sh ORDINARY_CALLS
#
# What the program makes of a table whose figures differ from those that it measures.
source "$(dirname "$0")/../support/shell_tests.sh"

program=$1 table=$dir/table
slow="small-request 4 50 healthy 1" quick="small-request 4 1 healthy 1" failing="ask-all 4 250 healthy 1"

# judges WHAT CODE PATTERN ROW COLUMN FACTOR: records ROW, and multiplies one figure by FACTOR.
judges() {
    echo "$4 0 0 0" >"$table.new"
    "$program" "$table.new" --record >/dev/null
    awk -v column="$5" -v factor="$6" '{ $column *= factor; print }' "$table.new" >"$table"
    expect "$1" "$2" "$3" "$program" "$table"
}

judges "recorded figures pass" 0 "worse figures: 0" "$slow" 6 1
judges "a time that is worse by a fifth passes" 0 "worse figures: 0" "$slow" 6 0.83
judges "one that is worse by more than a quarter fails" 1 "^small-request .*WORSE than .* ms$" "$slow" 6 0.79
judges "but not if that is a millisecond" 0 "worse figures: 0" "$quick" 6 0.5
judges "more failed calls fail" 1 "WORSE than 0 % failed$" "$failing" 7 0
judges "more bytes fail" 1 "WORSE than .* kB$" "$slow" 8 0.79
judges "a better figure passes, and is named" 0 "better than .* ms$" "$slow" 6 2

# The times of this row's runs differ widely.
for last in "" median; do echo "crash 4 1 healthy 3 0 0 0 $last"; done >"$table"
"$program" "$table" --record >/dev/null
expect "a row has the mean, unless it asks for the median" 0 "^2$" bash -c "awk '{ print \$6 }' '$table' | uniq | wc -l"
expect "a record keeps that word" 0 " median$" cat "$table"

printf '# a comment\n\n%s 0 0 0\n' "$slow" >"$table"
"$program" "$table" --record >/dev/null
expect "a record keeps the comments" 0 "^# a comment$" cat "$table"

echo "nosuch 4 1 healthy 1 0 0 0" >"$table"
expect "an unknown call is refused" 2 "no row of the table: nosuch" "$program" "$table"
expect "a missing table is refused" 2 "cannot read any row" "$program" "$dir/missing"
conclude
