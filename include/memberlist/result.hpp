// Result<T>: a value or an Error, with the member names of std::expected.
//
// It is not an alias of std::expected, because that requires C++23, and an alias that depends on
// the consumer's language mode would change the ABI. Two things differ:
//
// - On a failure, value() throws std::system_error with the code and the detail, not
//   std::bad_expected_access. In a file that is compiled without exceptions, it terminates the
//   program with that message.
// - Using `*` or `->` on a failure, or error() on a success, is a bug in the caller. It terminates
//   the program with a message, in release builds too; std::expected has undefined behavior there.
//
// `for (const auto& x : *call())` dangles, because `*` refers into a Result that is gone before the
// loop begins. Write `call().value()`, which moves the value out, or keep the Result in a variable.
#pragma once

#include <optional>
#include <system_error>
#include <type_traits>
#include <utility>
#include <variant>

#include "memberlist/error.hpp"
#include "memberlist/export.hpp"

namespace memberlist {

#ifndef DOXYGEN
template <class T>
class Result;

namespace detail {

// Ends the program: the value of a failure was read. Prints `error`.
[[noreturn]] MEMBERLIST_API void stop_without_value(const Error& error) noexcept;
// Ends the program: the error of a success was read.
[[noreturn]] MEMBERLIST_API void stop_without_error() noexcept;

// A program may mix files that are compiled with and without exceptions. This ABI tag gives the two
// forms of value() different symbol names; otherwise the linker would keep only one of them.
#if defined(__cpp_exceptions) || defined(_CPPUNWIND)
#define MEMBERLIST_EXCEPTION_TAG
[[noreturn]] inline void throw_error(const Error& error) {
    throw std::system_error(error.code, error.detail);
}
#else
#define MEMBERLIST_EXCEPTION_TAG MEMBERLIST_ABI_TAG("no_exceptions")
[[noreturn]] MEMBERLIST_EXCEPTION_TAG inline void throw_error(const Error& error) {
    stop_without_value(error);
}
#endif

// Calls `change` and returns a success with what it returned, if anything.
template <class Change, class... Values>
auto succeed_with(Change&& change, Values&&... values) -> Result<std::invoke_result_t<Change, Values...>> {
    if constexpr (std::is_void_v<std::invoke_result_t<Change, Values...>>) {
        std::forward<Change>(change)(std::forward<Values>(values)...);
        return {};
    } else {
        return std::forward<Change>(change)(std::forward<Values>(values)...);
    }
}

}  // namespace detail
#endif

// A `T`, or the Error that explains why there is none. A value type; not thread-safe.
template <class T>
class [[nodiscard]] Result {
public:
    using value_type = T;  ///< As in std::expected.

    // Creates a success.
    Result(T value) : state_(std::in_place_index<0>, std::move(value)) {}
    // Creates a failure with a detail.
    Result(Error error) : state_(std::in_place_index<1>, std::move(error)) {}
    // Creates a failure without a detail.
    Result(Errc code) : Result(Error(code)) {}

    // Whether it is a success.
    bool has_value() const { return state_.index() == 0; }
    // As has_value().
    explicit operator bool() const { return has_value(); }

    // Returns the value. Throws std::system_error for a failure.
    MEMBERLIST_EXCEPTION_TAG T& value() & {
        if (!has_value()) detail::throw_error(error());
        return **this;
    }
    // Returns the value. Throws std::system_error for a failure.
    MEMBERLIST_EXCEPTION_TAG const T& value() const& {
        if (!has_value()) detail::throw_error(error());
        return **this;
    }
    // Moves the value out. Throws std::system_error for a failure.
    MEMBERLIST_EXCEPTION_TAG T value() && {
        if (!has_value()) detail::throw_error(error());
        return std::move(**this);
    }
    // Returns the value, or `other` for a failure.
    template <class U>
    T value_or(U&& other) const& {
        return has_value() ? **this : static_cast<T>(std::forward<U>(other));
    }
    // Moves the value out, or returns `other` for a failure.
    template <class U>
    T value_or(U&& other) && {
        return has_value() ? std::move(**this) : static_cast<T>(std::forward<U>(other));
    }

    // Returns the value. Requires success.
    T& operator*() {
        if (!has_value()) detail::stop_without_value(*std::get_if<1>(&state_));
        return *std::get_if<0>(&state_);
    }
    // Returns the value. Requires success.
    const T& operator*() const {
        if (!has_value()) detail::stop_without_value(*std::get_if<1>(&state_));
        return *std::get_if<0>(&state_);
    }
    // Accesses a member of the value. Requires success.
    T* operator->() { return &**this; }
    // Accesses a member of the value. Requires success.
    const T* operator->() const { return &**this; }

    // Returns the error. Requires failure.
    Error& error() {
        if (has_value()) detail::stop_without_error();
        return *std::get_if<1>(&state_);
    }
    // Returns the error. Requires failure.
    const Error& error() const {
        if (has_value()) detail::stop_without_error();
        return *std::get_if<1>(&state_);
    }

    // Calls `next` with the value. `next` returns another Result. A failure is passed on unchanged.
    template <class Next>
    auto and_then(Next&& next) && -> std::invoke_result_t<Next, T> {
        if (!has_value()) return std::move(error());
        return std::forward<Next>(next)(std::move(**this));
    }
    // Like and_then() above, without moving the value.
    template <class Next>
    auto and_then(Next&& next) const& -> std::invoke_result_t<Next, const T&> {
        if (!has_value()) return error();
        return std::forward<Next>(next)(**this);
    }
    // Calls `change` with the value and wraps what it returns, if anything, in a Result. A failure
    // is passed on unchanged.
    template <class Change>
    auto transform(Change&& change) && -> Result<std::invoke_result_t<Change, T>> {
        if (!has_value()) return std::move(error());
        return detail::succeed_with(std::forward<Change>(change), std::move(**this));
    }
    // Like transform() above, without moving the value.
    template <class Change>
    auto transform(Change&& change) const& -> Result<std::invoke_result_t<Change, const T&>> {
        if (!has_value()) return error();
        return detail::succeed_with(std::forward<Change>(change), **this);
    }

private:
    std::variant<T, Error> state_;
};

// Success without a value, or an Error.
template <>
class [[nodiscard]] Result<void> {
public:
    using value_type = void;  ///< As in std::expected.

    // Creates a success.
    Result() = default;
    // Creates a failure with a detail.
    Result(Error error) : error_(std::move(error)) {}
    // Creates a failure without a detail.
    Result(Errc code) : error_(Error(code)) {}

    // Whether it is a success.
    bool has_value() const { return !error_.has_value(); }
    // As has_value().
    explicit operator bool() const { return has_value(); }

    // Does nothing for a success. Throws std::system_error for a failure.
    MEMBERLIST_EXCEPTION_TAG void value() const {
        if (error_) detail::throw_error(*error_);
    }

    // Returns the error. Requires failure.
    const Error& error() const {
        if (!error_) detail::stop_without_error();
        return *error_;
    }

    // Calls `next`, which returns another Result. A failure is passed on unchanged.
    template <class Next>
    auto and_then(Next&& next) const -> std::invoke_result_t<Next> {
        if (error_) return *error_;
        return std::forward<Next>(next)();
    }
    // Calls `change` and wraps what it returns, if anything, in a Result. A failure is passed on
    // unchanged.
    template <class Change>
    auto transform(Change&& change) const -> Result<std::invoke_result_t<Change>> {
        if (error_) return *error_;
        return detail::succeed_with(std::forward<Change>(change));
    }

private:
    std::optional<Error> error_;
};

}  // namespace memberlist
