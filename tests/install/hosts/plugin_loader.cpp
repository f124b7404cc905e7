// plugin_loader PLUGIN: loads, runs and unloads plugin.cpp three times. It does not link the
// library itself.
#include <dlfcn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <stdexcept>

namespace {

void require(bool holds, const char* claim) {
    if (!holds) throw std::runtime_error(std::string("not true: ") + claim);
}

std::ptrdiff_t count_descriptors() {
    const std::filesystem::directory_iterator descriptors("/proc/self/fd");
    return std::distance(begin(descriptors), end(descriptors));
}

void run_plugin(const char* path, int number) {
    void* const plugin = dlopen(path, RTLD_NOW);
    if (plugin == nullptr) throw std::runtime_error(dlerror());
    const auto visit_cluster = reinterpret_cast<void (*)(int)>(dlsym(plugin, "visit_cluster"));
    require(visit_cluster != nullptr, "the plugin has its function");
    visit_cluster(number);
    dlclose(plugin);
    require(dlopen(path, RTLD_NOW | RTLD_NOLOAD) == nullptr, "the plugin is unloaded");
}

// A handler that the plugin has left behind would crash here.
void fork_and_exit() {
    const pid_t child = fork();
    if (child == 0) std::exit(0);
    int status = -1;
    require(waitpid(child, &status, 0) == child && status == 0, "a child can exit");
}

}  // namespace

int main(int argc, char** argv) {
    require(argc == 2, "the plugin is named");
    const std::ptrdiff_t descriptors = count_descriptors();
    for (int number = 1; number <= 3; ++number) {
        run_plugin(argv[1], number);
        require(count_descriptors() == descriptors, "the plugin leaves no descriptor open");
        fork_and_exit();
    }
}
