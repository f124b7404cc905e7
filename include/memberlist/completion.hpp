// Completion<A...>: the handler of an operation, `void(std::error_code, A...)`, called once when
// the operation ends.
//
// Move-only, so the handler may own move-only state. (std::move_only_function is C++23.)
#pragma once

#include <concepts>
#include <memory>
#include <system_error>
#include <type_traits>
#include <utility>

#include "memberlist/error.hpp"
#include "memberlist/export.hpp"

namespace memberlist {

#ifndef DOXYGEN
namespace detail {
// The base of a handler that takes the whole Error in place of its code.
struct TakesDetail {};
}  // namespace detail
#endif

// Holds any handler that accepts an error code and `Args`. Not thread-safe; each operation
// documents the thread that calls it. A moved-from completion is empty.
template <class... Args>
class Completion {
public:
    // Creates an empty completion.
    Completion() = default;
    // Takes ownership of `handler`. A null pointer or an empty std::function gives an empty
    // completion.
    template <class Handler>
    requires(!std::same_as<std::remove_cvref_t<Handler>, Completion> &&
             std::invocable<Handler&, std::error_code, Args...>) Completion(Handler handler)
        : handler_(is_null(handler) ? nullptr : std::make_unique<Holder<Handler>>(std::move(handler))) {}

    // Whether it holds a handler.
    explicit operator bool() const { return handler_ != nullptr; }

    // Calls the handler and releases it. Does nothing if empty.
    void operator()(std::error_code error, Args... args) {
        if (const auto handler = std::move(handler_)) handler->call(error, std::move(args)...);
    }
#ifndef DOXYGEN
    // Like operator(), for a caller that has a whole Error. Only a handler that derives from
    // TakesDetail receives the detail; any other gets the code.
    void call_with_detail(const Error& error, Args... args) {
        if (const auto handler = std::move(handler_)) handler->call_with_detail(error, std::move(args)...);
    }
#endif

private:
    // An `operator bool` alone is not enough: a handler may use it to say whether it was called.
    template <class Handler>
    static bool is_null(const Handler& handler) {
        if constexpr (std::is_pointer_v<Handler> ||
                      requires { handler.operator bool() && handler == nullptr; }) {
            return !handler;
        } else {
            return false;
        }
    }

    struct Interface {
        virtual ~Interface() = default;
        virtual void call(std::error_code error, Args... args) = 0;
        virtual void call_with_detail(const Error& error, Args... args) = 0;
    };
    template <class Handler>
    struct Holder final : Interface {
        explicit Holder(Handler handler) : handler_(std::move(handler)) {}
        void call(std::error_code error, Args... args) override { handler_(error, std::move(args)...); }
        void call_with_detail(const Error& error, Args... args) override {
            if constexpr (std::is_base_of_v<detail::TakesDetail, Handler>) {
                handler_(error, std::move(args)...);
            } else {
                call(error.code, std::move(args)...);
            }
        }
        Handler handler_;
    };

    std::unique_ptr<Interface> handler_;
};

}  // namespace memberlist
