// Lasting: a value that is never destroyed, for the static variables of functions.
//
// A node's threads, and the destructors of the program's globals, run while exit() destroys static
// variables. The value lies inside this object, so leak checkers find what it owns.
#pragma once

#include <array>
#include <cstddef>
#include <new>
#include <utility>

namespace memberlist {

template <class T>
class Lasting {
public:
    template <class... Arguments>
    explicit Lasting(Arguments&&... arguments) {
        new (storage_.data()) T(std::forward<Arguments>(arguments)...);
    }
    Lasting(const Lasting&) = delete;
    Lasting& operator=(const Lasting&) = delete;

    const T& value() const { return *std::launder(reinterpret_cast<const T*>(storage_.data())); }

private:
    alignas(T) std::array<std::byte, sizeof(T)> storage_{};
};

}  // namespace memberlist
