// Registers exit handlers safely even if our code is in a library that the program can unload.
#pragma once

namespace memberlist::os {

// Whether this code is part of the executable, and so is never unloaded.
bool is_in_executable();

// As std::atexit(), which also runs `handler` if our library is unloaded first. On systems with
// ELF, it then runs after the destructors of all the library's globals. Call this only once.
[[nodiscard]] bool at_exit_or_unload(void (*handler)());

// As at_exit_or_unload(), but on systems with ELF, exit() runs `handler` only after all exit
// handlers and the destructors of the program's globals. Call only one of the two, and only once.
[[nodiscard]] bool after_exit_handlers(void (*handler)());

}  // namespace memberlist::os
