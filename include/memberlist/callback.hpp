// NodeCallback: a function that the application supplies and a node calls. It may take a handle to
// that node.
//
//   config.on_event = [](const Event& event) { ... };
//   config.on_event = [](Memberlist& node, const Event& event) { node.start_join(...); };
//
// Use the second form if the function needs a handle to the node, which does not exist yet when the
// Config is written. This handle does not keep the node running, nor do copies of it: the node
// shuts down when the handle that create() returned, and all copies of that handle, are gone.
#pragma once

#include <concepts>
#include <functional>
#include <type_traits>
#include <utility>

namespace memberlist {

class Memberlist;

// Holds any function that accepts `const T&`, or `Handle&` and `const T&`. May be empty. Copyable.
// The comment of each NodeCallback field says when and on which thread the function is called.
template <class T, class Handle = Memberlist>
class NodeCallback {
public:
    // Holds no function.
    NodeCallback() = default;
    // Holds no function.
    NodeCallback(std::nullptr_t) {}
    // Holds a function that needs no handle.
    template <class Function>
    requires std::invocable<Function&, const T&> NodeCallback(Function function) {
        if (is_null(function)) return;
        // If `function` is a NodeCallback of another type, it can be called with or without a
        // handle. The function inside it may need the handle, so keep that form, too.
        if constexpr (requires { function.with_handle_(std::declval<Handle&>(), std::declval<const T&>()); })
            with_handle_ = function.with_handle_;
        plain_ = std::move(function);
    }
    // Holds a function that gets a handle.
    template <class Function>
    requires(!std::invocable<Function&, const T&> && std::invocable<Function&, Handle&, const T&>)
        NodeCallback(Function function) {
        if (is_null(function)) return;
        with_handle_ = std::move(function);
        // Calling the function without a handle must throw std::bad_function_call. Calling an empty
        // std::function does that, and also compiles without exceptions.
        plain_ = [](const T&) { std::function<void()>()(); };
    }

    // Whether it holds a function.
    explicit operator bool() const { return plain_ != nullptr; }

    // Calls the function. Must not be called if there is none.
    void operator()(Handle& node, const T& value) const {
        with_handle_ ? with_handle_(node, value) : plain_(value);
    }

    // Whether it holds no function.
    friend bool operator==(const NodeCallback& callback, std::nullptr_t) { return !callback; }
    // Calls the function, if there is one. Throws std::bad_function_call if it needs a handle.
    void operator()(const T& value) const {
        if (plain_) plain_(value);
    }

private:
    template <class, class>
    friend class NodeCallback;

    // Whether `function` is a null function pointer or an empty std::function.
    template <class Function>
    static bool is_null(const Function& function) {
        if constexpr (std::is_pointer_v<Function> || requires { function.operator bool(); }) {
            return !function;
        } else {
            return false;
        }
    }

    std::function<void(const T&)> plain_;  // empty only if there is no function
    std::function<void(Handle&, const T&)> with_handle_;
};

}  // namespace memberlist
