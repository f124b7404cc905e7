"""Builds the README's program with the package that `conan create` has just made, and runs it."""
import os

from conan import ConanFile
from conan.tools.build import can_run
from conan.tools.cmake import CMake
from conan.tools.files import copy


class Hello(ConanFile):
    settings = "os", "compiler", "build_type", "arch"
    generators = "CMakeToolchain", "CMakeDeps"

    def requirements(self):
        self.requires(self.tested_reference_str)

    def layout(self):
        self.folders.build = self.folders.generators = "../../../build/conan-test"

    def build(self):
        tests = os.path.join(self.recipe_folder, "../..")
        copy(self, "CMakeLists.txt", src=os.path.join(tests, "install/find_package"), dst=self.build_folder)
        copy(self, "hello.cpp", src=os.path.join(tests, "../examples"), dst=self.build_folder)
        cmake = CMake(self)
        cmake.configure(build_script_folder=self.build_folder)
        cmake.build()

    def test(self):
        if not can_run(self):
            return
        driver = os.path.join(self.recipe_folder, "../../docs/examples/hello.py")
        self.run(f'python3 "{driver}" "{os.path.join(self.build_folder, "hello")}"')
