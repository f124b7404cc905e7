# The modules, lowest first. scripts/checks/layering says which may use which.
foreach(module os base msgpack wire security frame core messaging tables endpoint net api)
    add_subdirectory(${module})
endforeach()
set(memberlist_os_libraries ${memberlist_os_libraries} PARENT_SCOPE)

get_property(modules GLOBAL PROPERTY memberlist_modules)
get_property(links GLOBAL PROPERTY memberlist_links)
list(REMOVE_DUPLICATES links)

# memberlist_library(TARGET NAME ...): builds all modules into one library. NAME is its name in the
# installed package.
function(memberlist_library target name)
    add_library(${target} ${ARGN})
    add_library(memberlist::${name} ALIAS ${target})
    foreach(module IN LISTS modules)
        target_sources(${target} PRIVATE $<TARGET_OBJECTS:${module}>)
    endforeach()
    target_include_directories(${target} PUBLIC
        $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
    target_link_libraries(${target} PRIVATE ${links} PUBLIC Threads::Threads)
    target_compile_features(${target} PUBLIC cxx_std_20)
    set_target_properties(${target} PROPERTIES
        OUTPUT_NAME memberlist EXPORT_NAME ${name} LINKER_LANGUAGE CXX
        VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
endfunction()

# Our own programs and tests link the static library, because they use internals that the shared one
# hides. Without MEMBERLIST_INSTALL, each library is built only if a target links it.
set(on_demand EXCLUDE_FROM_ALL)
if(MEMBERLIST_INSTALL)
    set(on_demand)
endif()
memberlist_library(memberlist static STATIC ${on_demand})
memberlist_library(memberlist_shared shared SHARED ${on_demand})
if(BUILD_SHARED_LIBS)
    add_library(memberlist::memberlist ALIAS memberlist_shared)
else()
    add_library(memberlist::memberlist ALIAS memberlist)
endif()

# The standalone Asio as users have it, under its own name.
memberlist_find_users_asio(users_asio users_version users_folder Asio)
add_library(memberlist_public_asio INTERFACE)
target_link_libraries(memberlist_public_asio INTERFACE ${users_asio})
memberlist_asio_settings(memberlist_public_asio)

# For programs that include memberlist/asio.hpp.
add_library(memberlist_asio INTERFACE)
add_library(memberlist::asio ALIAS memberlist_asio)
target_link_libraries(memberlist_asio INTERFACE memberlist::memberlist memberlist_public_asio)

# For programs that include memberlist/boost_asio.hpp. It exists even without a Boost that is recent
# enough, because a parent project may look for its own after us.
add_library(memberlist_boost_asio INTERFACE)
add_library(memberlist::boost_asio ALIAS memberlist_boost_asio)
target_link_libraries(memberlist_boost_asio INTERFACE memberlist::memberlist "$<$<PLATFORM_ID:Windows>:ws2_32;mswsock>")
memberlist_find_users_asio(users_boost users_version users_folder Boost)
if(NOT users_version OR users_version VERSION_GREATER_EQUAL 1.81)
    target_link_libraries(memberlist_boost_asio INTERFACE ${users_boost})
endif()

set(coroutine_options
    # GCC 12 misreads a coroutine frame, which Asio allocates and frees with its own operators.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>
    # Asio 1.22 does not see that clang has coroutines.
    $<$<CXX_COMPILER_ID:Clang>:-DASIO_HAS_CO_AWAIT=1> $<$<CXX_COMPILER_ID:Clang>:-DASIO_HAS_STD_COROUTINE=1>
    # clang 14 cannot compile coroutines with this check of UBSan.
    $<$<CXX_COMPILER_ID:Clang>:-fno-sanitize=function>)
set(coroutine_options ${coroutine_options} PARENT_SCOPE)  # for the tools
add_subdirectory(files)
foreach(component status transports serf consul)
    if(has_${component})
        add_subdirectory(${component})
    endif()
endforeach()

# Not part of the library: memberlist::testing, with which applications test code built on the
# library. Static only, because it uses internals.
add_subdirectory(testing)
add_library(memberlist_testing_library STATIC ${on_demand}
    $<TARGET_OBJECTS:memberlist_sim_world> $<TARGET_OBJECTS:memberlist_testing>)
add_library(memberlist::testing ALIAS memberlist_testing_library)
target_link_libraries(memberlist_testing_library PUBLIC memberlist)
set_target_properties(memberlist_testing_library PROPERTIES
    OUTPUT_NAME memberlist_testing EXPORT_NAME testing LINKER_LANGUAGE CXX)
