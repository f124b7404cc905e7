#include "os/unloading.hpp"

#ifdef __APPLE__
#include <dlfcn.h>
#include <mach-o/loader.h>
#else
#include <link.h>
#endif

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <span>

namespace memberlist::os {

namespace {

std::atomic<void (*)()> exit_handler = nullptr;
std::atomic<bool> is_unloading = false;

#ifdef __ELF__
// dlclose() runs begin_unloading(), then the library's exit handlers and the destructors of its
// globals, and then end_unloading(). In contrast, exit() begins with the handlers and destructors.
[[gnu::destructor]] void begin_unloading() { is_unloading = true; }
[[gnu::destructor(101)]] void end_unloading() {
    if (const auto handler = exit_handler.exchange(nullptr)) handler();
}
#endif

void run_unless_unloading() {
    if (is_unloading) return;
    if (const auto handler = exit_handler.exchange(nullptr)) handler();
}

}  // namespace

bool is_in_executable() {
#ifdef __APPLE__
    Dl_info image{};
    return ::dladdr(&is_unloading, &image) != 0 &&
           static_cast<const mach_header*>(image.dli_fbase)->filetype == MH_EXECUTE;
#else
    // dl_iterate_phdr() visits the executable first, and a result other than zero ends the
    // iteration.
    const auto look_in_first = [](dl_phdr_info* image, std::size_t /*size*/, void* /*argument*/) {
        const std::uintptr_t ours = reinterpret_cast<std::uintptr_t>(&is_unloading) - image->dlpi_addr;
        for (const auto& segment : std::span(image->dlpi_phdr, image->dlpi_phnum)) {
            if (segment.p_type == PT_LOAD && ours - segment.p_vaddr < segment.p_memsz) return 1;
        }
        return -1;
    };
    return ::dl_iterate_phdr(look_in_first, nullptr) == 1;
#endif
}

bool at_exit_or_unload(void (*handler)()) {
    exit_handler = handler;
    return std::atexit(run_unless_unloading) == 0;
}

bool after_exit_handlers(void (*handler)()) {
#ifdef __ELF__
    exit_handler = handler;
    return true;
#else
    return at_exit_or_unload(handler);
#endif
}

}  // namespace memberlist::os
