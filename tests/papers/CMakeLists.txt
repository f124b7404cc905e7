# scripts/papers runs the whole.
if(NOT sanitized)
    memberlist_test(slow "papers: the main published effects appear in a small run"
        ${CMAKE_CURRENT_SOURCE_DIR}/papers.py --quick --program $<TARGET_FILE:papers-run>)
endif()
