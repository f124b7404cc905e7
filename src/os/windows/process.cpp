#include "os/process.hpp"

// clang-format off
#include <winsock2.h>
#include <windows.h>
#include <bcrypt.h>
#include <io.h>
// clang-format on

#include <algorithm>
#include <limits>

namespace memberlist::os {

// There is nothing to block, because Windows handles Ctrl-C on a thread of its own.
BlockedSignals::BlockedSignals() = default;
BlockedSignals::~BlockedSignals() { static_cast<void>(before_); }

// SetThreadDescription() is looked up at run time, because it came with Windows 10, version 1607.
void name_thread(const std::string& name) {
    using Describe = HRESULT(WINAPI*)(HANDLE, PCWSTR);
    const auto found = ::GetProcAddress(::GetModuleHandleW(L"kernel32.dll"), "SetThreadDescription");
    std::array<wchar_t, 32> wide{};
    if (found == nullptr ||
        ::MultiByteToWideChar(CP_UTF8, 0, name.c_str(), -1, wide.data(), static_cast<int>(wide.size())) == 0)
        return;
    reinterpret_cast<Describe>(reinterpret_cast<void (*)()>(found))(::GetCurrentThread(), wide.data());
}

std::size_t offer_to_standard_error(std::string_view text) {
    constexpr int standard_error = 2;
    // A Windows service, for example, has no standard error.
    if (::GetStdHandle(STD_ERROR_HANDLE) == nullptr) return 0;
    const auto size = static_cast<unsigned>(std::min<std::size_t>(text.size(), 4'096));
    return static_cast<std::size_t>(std::max(0, ::_write(standard_error, text.data(), size)));
}

void write_last_words(std::string_view text) { offer_to_standard_error(text); }

bool fill_random(std::span<std::uint8_t> out) {
    const auto size = static_cast<ULONG>(out.size());
    return ::BCryptGenRandom(nullptr, out.data(), size, BCRYPT_USE_SYSTEM_PREFERRED_RNG) == 0;
}

// Windows has no fork.
bool on_fork(void (*)(), void (*)(), void (*)()) { return true; }

const std::atomic<unsigned>* fork_count() {
    static const std::atomic<unsigned> never{0};
    return &never;
}

std::size_t descriptors_max() { return std::numeric_limits<std::size_t>::max(); }

std::tm local_time(std::time_t time) {
    std::tm local{};
    ::localtime_s(&local, &time);
    return local;
}

std::string host_name() {
    std::array<wchar_t, 256> wide{};
    std::array<char, 1'024> name{};
    auto size = static_cast<DWORD>(wide.size());
    const bool is_known = ::GetComputerNameExW(ComputerNamePhysicalDnsHostname, wide.data(), &size) != 0 &&
                          ::WideCharToMultiByte(CP_UTF8, 0, wide.data(), -1, name.data(),
                                                static_cast<int>(name.size()), nullptr, nullptr) != 0;
    return is_known ? name.data() : "";
}

}  // namespace memberlist::os
