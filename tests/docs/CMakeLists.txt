add_subdirectory(calls)
add_subdirectory(examples)
add_subdirectory(guide)
