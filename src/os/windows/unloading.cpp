#include "os/unloading.hpp"

// clang-format off
#include <winsock2.h>
#include <windows.h>
// clang-format on

#include <cstdlib>

namespace memberlist::os {

bool is_in_executable() {
    static constexpr wchar_t ours = 0;
    constexpr DWORD by_address =
        GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS | GET_MODULE_HANDLE_EX_FLAG_UNCHANGED_REFCOUNT;
    HMODULE image = nullptr;
    return ::GetModuleHandleExW(by_address, &ours, &image) != 0 && image == ::GetModuleHandleW(nullptr);
}

bool at_exit_or_unload(void (*handler)()) { return std::atexit(handler) == 0; }

bool after_exit_handlers(void (*handler)()) { return at_exit_or_unload(handler); }

}  // namespace memberlist::os
