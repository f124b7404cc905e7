# The layout of the source, checked like everything else.
set(checks ${PROJECT_SOURCE_DIR}/scripts/checks)
memberlist_test(unit "tidy: modules include only what the layering allows" ${checks}/layering)
memberlist_test(unit "tidy: the layering check catches each kind of violation" ${checks}/layering --self-test)
memberlist_test(unit "tidy: code in the README and the guide is the code that is compiled" ${checks}/snippets)
memberlist_test(unit "tidy: links lead to files that exist, and to every page" ${checks}/links)
memberlist_test(unit "tidy: the check of links notices pages that nothing leads to" ${CMAKE_CURRENT_SOURCE_DIR}/links.sh)
memberlist_test(unit "tidy: docs/errors.md explains each error" ${checks}/errors)
memberlist_test(unit "tidy: a test uses each call that the tables for Go programmers name" ${checks}/calls)
memberlist_test(unit "tidy: each finding of the doctor is documented, and tested with a live cluster" ${checks}/findings)
memberlist_test(unit "tidy: docs/internals/benchmarks.md shows the figures beside it"
    ${PROJECT_SOURCE_DIR}/tests/bench/report/page.py --check)
memberlist_test(unit "tidy: every test has one label"
    ${CMAKE_CURRENT_SOURCE_DIR}/labels.py ${CMAKE_BINARY_DIR})
memberlist_test(unit "tidy: the count at the end of a run names failed and skipped tests"
    ${CMAKE_CURRENT_SOURCE_DIR}/results.sh)
memberlist_test(unit "tidy: scripts/ci runs every lane, even after one has failed" ${CMAKE_CURRENT_SOURCE_DIR}/lanes.sh)
memberlist_test(unit "tidy: a batch of cases passes only if all of them do" ${CMAKE_CURRENT_SOURCE_DIR}/batches.sh)
memberlist_test(unit "tidy: builds use the cores that memory and containers allow" ${CMAKE_CURRENT_SOURCE_DIR}/jobs.sh)
memberlist_test(unit "tidy: scripts/test builds and runs what its options select" ${CMAKE_CURRENT_SOURCE_DIR}/selection.sh)
memberlist_test(unit "tidy: the static agent gets Debian's security updates" ${CMAKE_CURRENT_SOURCE_DIR}/debian_sources.sh)
memberlist_test(unit "tidy: lint tells a shallow clone what to fetch" ${CMAKE_CURRENT_SOURCE_DIR}/shallow_clone.sh)
memberlist_test(unit "tidy: the workflow runs every part of scripts/ci" ${CMAKE_CURRENT_SOURCE_DIR}/workflow.sh)

# These need ctags, Doxygen, MkDocs or the linters, which scripts/test does not install.
memberlist_test(slow "tidy: no file, class or function is too large" ${checks}/file-sizes)
memberlist_test(slow "tidy: the size check catches each kind of violation" ${checks}/file-sizes --self-test)
memberlist_test(slow "tidy: all that is public is documented, without a warning of Doxygen"
    ${PROJECT_SOURCE_DIR}/scripts/docs --check)
memberlist_test(slow "tidy: the documentation builds as a site whose links all lead somewhere"
    ${PROJECT_SOURCE_DIR}/scripts/docs)

# The scripts themselves.
interop_test(mixed "a sanitizer's report fails a scenario" ${CMAKE_CURRENT_SOURCE_DIR}/sanitizer_report_fails.sh ${bin})
bounded_test(unit "an interrupted build stops" ${CMAKE_CURRENT_SOURCE_DIR}/interrupted_build.sh)
interop_test(unit "every script ends with a verdict" ${CMAKE_CURRENT_SOURCE_DIR}/script_verdicts.sh)
interop_test(unit "the scripts make do with the Go that is there" ${CMAKE_CURRENT_SOURCE_DIR}/choice_of_go.sh)
interop_test(unit "tests that lack a program are skipped" ${CMAKE_CURRENT_SOURCE_DIR}/skipped_tests.sh)
