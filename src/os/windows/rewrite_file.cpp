#include "os/rewrite_file.hpp"

// clang-format off
#include <winsock2.h>
#include <windows.h>
#include <sddl.h>
// clang-format on

#include <memory>
#include <random>

namespace memberlist::os {

namespace {

std::error_code last_error() { return {static_cast<int>(::GetLastError()), std::system_category()}; }

// The security identifier of this process's user, as text.
std::error_code find_user(std::string& user) {
    HANDLE token = nullptr;
    if (::OpenProcessToken(::GetCurrentProcess(), TOKEN_QUERY, &token) == 0) return last_error();
    const std::unique_ptr<void, decltype(&::CloseHandle)> open(token, &::CloseHandle);
    struct {
        TOKEN_USER header;
        BYTE identifier[SECURITY_MAX_SID_SIZE];
    } found{};
    DWORD size = 0;
    char* text = nullptr;
    if (::GetTokenInformation(token, TokenUser, &found, sizeof found, &size) == 0 ||
        ::ConvertSidToStringSidA(found.header.User.Sid, &text) == 0)
        return last_error();
    const std::unique_ptr<void, decltype(&::LocalFree)> allocated(text, &::LocalFree);
    user = text;
    return {};
}

std::error_code write_private_file(const std::string& path, std::string_view text) {
    // The rights name the user, because Wine grants nothing to "OW", the alias for a file's owner.
    std::string user;
    if (const std::error_code error = find_user(user)) return error;
    const std::string only_user = "D:P(A;;FA;;;" + user + ")";
    SECURITY_ATTRIBUTES access{sizeof access, nullptr, FALSE};
    if (::ConvertStringSecurityDescriptorToSecurityDescriptorA(only_user.c_str(), SDDL_REVISION_1,
                                                               &access.lpSecurityDescriptor, nullptr) == 0)
        return last_error();
    const std::unique_ptr<void, decltype(&::LocalFree)> rights(access.lpSecurityDescriptor, &::LocalFree);
    const HANDLE file =
        ::CreateFileA(path.c_str(), GENERIC_WRITE, 0, &access, CREATE_NEW, FILE_ATTRIBUTE_NORMAL, nullptr);
    if (file == INVALID_HANDLE_VALUE) return last_error();
    const std::unique_ptr<void, decltype(&::CloseHandle)> open(file, &::CloseHandle);
    DWORD written = 0;
    if (::WriteFile(file, text.data(), static_cast<DWORD>(text.size()), &written, nullptr) == 0 ||
        ::FlushFileBuffers(file) == 0)
        return last_error();
    return {};
}

}  // namespace

// Uses MoveFileEx(). ReplaceFile() would keep the old file's rights, but can fail with neither file
// in its place.
std::error_code rewrite_file(const std::string& path, std::string_view text, unsigned /*new_mode*/) {
    const std::string next = path + '.' + std::to_string(std::random_device()());
    std::error_code error = write_private_file(next, text);
    if (!error &&
        ::MoveFileExA(next.c_str(), path.c_str(), MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH) == 0)
        error = last_error();
    if (error) ::DeleteFileA(next.c_str());
    return error;
}

}  // namespace memberlist::os
