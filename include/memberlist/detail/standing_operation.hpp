// StandingOperation: memory for an asynchronous operation that is always under way, such as waiting
// for the next datagram.
//
// Starting it again allocates nothing, so a node keeps receiving when memory runs out. One
// operation at a time; further ones get their memory from the system.
#pragma once

#include <cstddef>
#include <new>
#include <utility>

namespace memberlist::detail {

class StandingOperation {
public:
    StandingOperation() = default;
    StandingOperation(const StandingOperation&) = delete;
    StandingOperation& operator=(const StandingOperation&) = delete;

    // Makes Asio take this memory for the operation that `handler` completes. `handler` keeps this
    // object alive.
    template <class Handler>
    auto completed_by(Handler handler) {
        return Completing<Handler>{Allocator<std::byte>(*this), std::move(handler)};
    }

private:
    template <class T>
    class Allocator {
    public:
        using value_type = T;
        explicit Allocator(StandingOperation& operation) : operation_(&operation) {}
        template <class Other>
        Allocator(const Allocator<Other>& other) : operation_(other.operation_) {}

        T* allocate(std::size_t count) { return static_cast<T*>(operation_->take(count * sizeof(T))); }
        void deallocate(T* block, std::size_t) { operation_->give_back(block); }
        bool operator==(const Allocator&) const = default;

    private:
        template <class>
        friend class Allocator;
        StandingOperation* operation_;
    };

    // A handler with an allocator, which Asio finds through `allocator_type` and get_allocator().
    template <class Handler>
    struct Completing {
        using allocator_type = Allocator<std::byte>;
        allocator_type get_allocator() const noexcept { return allocator; }

        template <class... Results>
        void operator()(Results&&... results) {
            handler(std::forward<Results>(results)...);
        }

        allocator_type allocator;
        Handler handler;
    };

    void* take(std::size_t size) {
        if (is_taken_ || size > sizeof memory_) return ::operator new(size);
        is_taken_ = true;
        return memory_;
    }
    void give_back(void* block) {
        if (block == memory_) {
            is_taken_ = false;
        } else {
            ::operator delete(block);
        }
    }

    alignas(std::max_align_t) std::byte memory_[1024];
    bool is_taken_ = false;
};

}  // namespace memberlist::detail
