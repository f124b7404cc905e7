// Descriptor: an open file, closed by its owner.
#pragma once

#include "os/input_files.hpp"

namespace memberlist {

class Descriptor {
public:
    // Takes the result of open(), which is negative after a failure.
    explicit Descriptor(int number) : number_(number) {}
    ~Descriptor() {
        if (is_open()) os::close_descriptor(number_);
    }
    Descriptor(const Descriptor&) = delete;
    Descriptor& operator=(const Descriptor&) = delete;

    bool is_open() const { return number_ >= 0; }
    int number() const { return number_; }

private:
    const int number_;
};

}  // namespace memberlist
