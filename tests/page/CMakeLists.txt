# The status page in headless Chromium.
foreach(test "cluster:shows what happens in a live cluster" "serf:shows tags and coordinates of Serf members"
        "sizes:shows 3, 300 and 5,000 members" "tables:shows and searches tables"
        "outages:shows nothing stale as current" "changes:follows each change in all its parts" "texts:shows any text readably")
    string(REGEX MATCH "^([a-z]+):(.+)$" _ "${test}")
    memberlist_test(slow "page: ${CMAKE_MATCH_2}"
        ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py --bin ${CMAKE_BINARY_DIR}/bin ${CMAKE_MATCH_1})
endforeach()
