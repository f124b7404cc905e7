"""The recipe for Conan 2. `conan create .` builds and installs the library, and runs the README's
quickstart with it (tests/install/conan).

The libraries that it needs are Debian's packages. `-c tools.system.package_manager:mode=install`
installs those that are missing.
"""
import os
import re

from conan import ConanFile
from conan.tools.cmake import CMake, CMakeToolchain, cmake_layout
from conan.tools.files import load
from conan.tools.system.package_manager import Apt


class Memberlist(ConanFile):
    name = "memberlist"
    description = "SWIM + Lifeguard membership, wire-compatible with HashiCorp memberlist"
    license = "MIT"
    topics = ("membership", "gossip", "swim", "failure-detection")
    settings = "os", "compiler", "build_type", "arch"
    package_type = "static-library"  # the shared one is in the package, too
    exports_sources = (
        "CMakeLists.txt", "include/*", "src/*", "scripts/cmake/*",
        # The documentation.
        "LICENSE", "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "docs/*", "tests/examples/*",
        "interop/README.md", "interop/clusters/README.md", "interop/go-peer/topics.go", "tests/unit/serf/go_metrics.txt",
        "tools/sim/README.md",
    )
    test_package_folder = "tests/install/conan"

    def set_version(self):
        header = load(self, os.path.join(self.recipe_folder, "include/memberlist/version.hpp"))
        self.version = ".".join(re.findall(r"#define MEMBERLIST_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)", header))

    def system_requirements(self):
        Apt(self).install(["libasio-dev", "libmsgpack-cxx-dev", "libssl-dev", "liblz4-dev"])

    def layout(self):
        cmake_layout(self)

    def generate(self):
        CMakeToolchain(self).generate()

    def build(self):
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def package(self):
        CMake(self).install()

    def package_info(self):
        # The installed CMake package has all targets and components of docs/install.md.
        self.cpp_info.set_property("cmake_find_mode", "none")
        self.cpp_info.builddirs = ["lib/cmake/memberlist"]
        self.cpp_info.libs = ["memberlist"]
        self.cpp_info.system_libs = ["crypto", "lz4", "resolv", "pthread"]
