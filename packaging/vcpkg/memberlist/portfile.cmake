# An overlay port, which builds the clone that it is part of (docs/platforms.md). It was never run.
set(VCPKG_BUILD_TYPE release)
set(SOURCE_PATH ${CMAKE_CURRENT_LIST_DIR}/../../..)

vcpkg_check_features(OUT_FEATURE_OPTIONS components
    FEATURES serf MEMBERLIST_SERF status MEMBERLIST_STATUS transports MEMBERLIST_TRANSPORTS consul MEMBERLIST_CONSUL)
vcpkg_cmake_configure(SOURCE_PATH ${SOURCE_PATH} OPTIONS ${components})
vcpkg_cmake_install()
vcpkg_cmake_config_fixup(CONFIG_PATH lib/cmake/memberlist)
vcpkg_fixup_pkgconfig()
vcpkg_install_copyright(FILE_LIST ${SOURCE_PATH}/LICENSE)
