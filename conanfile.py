"""The recipe for Conan 2. `conan create .` builds and installs the library, and runs the README's
program with it (tests/install/conan).

Its dependencies come from Conan Center or, with the option system_packages, from the system.
"""
import os
import re

from conan import ConanFile
from conan.tools.cmake import CMake, CMakeDeps, CMakeToolchain, cmake_layout
from conan.tools.files import load

COMPONENTS = ("serf", "status", "transports", "consul")


class Memberlist(ConanFile):
    name = "memberlist"
    description = "SWIM + Lifeguard membership, wire-compatible with HashiCorp memberlist"
    license = "MIT"
    topics = ("membership", "gossip", "swim", "failure-detection")
    settings = "os", "compiler", "build_type", "arch"
    options = {name: [True, False] for name in (*COMPONENTS, "boost_asio", "system_packages")}
    default_options = {
        **dict.fromkeys(COMPONENTS, True), "consul": False, "boost_asio": False, "system_packages": False,
    }
    package_type = "static-library"  # the shared one is in the package, too
    exports_sources = (
        "CMakeLists.txt", "include/*", "src/*", "scripts/cmake/*",
        # The documentation.
        "LICENSE", "README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "docs/*", "examples/*",
        "interop/README.md", "interop/clusters/README.md", "interop/go/README.md", "tests/unit/serf/go_metrics.txt",
        "interop/twin/README.md", "tools/sim/README.md",
    )
    test_package_folder = "tests/install/conan"

    def set_version(self):
        header = load(self, os.path.join(self.recipe_folder, "include/memberlist/version.hpp"))
        self.version = ".".join(re.findall(r"#define MEMBERLIST_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)", header))

    def requirements(self):
        if self.options.system_packages:
            return
        for wanted, reference in (
            (True, "openssl/[>=3.0 <4]"),
            (True, "lz4/[>=1.9 <2]"),
            (True, "asio/[>=1.22 <2]"),
            (True, "c-ares/[>=1.18 <2]"),  # unused with glibc
            (self.options.serf, "re2/[>=20220601]"),
            (self.options.status, "prometheus-cpp/[>=1.0 <2]"),
            (self.options.transports, "snappy/[>=1.1 <2]"),
            (self.options.transports, "protozero/[>=1.7 <2]"),
            (self.options.consul, "zlib/[>=1.2.11 <2]"),
            (self.options.consul and not self.options.boost_asio, "boost/[>=1.74 <2]"),
            (self.options.boost_asio, "boost/[>=1.81 <2]"),  # only for programs that link memberlist::boost_asio
            (self.options.serf or self.options.status, "nlohmann_json/[>=3.11 <4]"),
            (True, "msgpack-cxx/[>=4 <8]"),
        ):
            if wanted:
                self.requires(reference, transitive_headers=True, transitive_libs=True)

    def layout(self):
        cmake_layout(self)

    def generate(self):
        toolchain = CMakeToolchain(self)
        for name in COMPONENTS:
            toolchain.cache_variables[f"MEMBERLIST_{name.upper()}"] = bool(self.options.get_safe(name))
        toolchain.generate()
        CMakeDeps(self).generate()

    def build(self):
        cmake = CMake(self)
        cmake.configure()
        cmake.build()

    def package(self):
        CMake(self).install()

    def package_info(self):
        # The installed CMake package has all targets and components of docs/platforms.md.
        self.cpp_info.set_property("cmake_find_mode", "none")
        self.cpp_info.builddirs = ["lib/cmake/memberlist"]
        self.cpp_info.libs = ["memberlist"]
        if self.settings.os == "Linux":
            self.cpp_info.system_libs = ["resolv", "pthread"]
        if self.options.system_packages:
            self.cpp_info.system_libs += ["crypto", "lz4"]
