// The frames of dskit's transport.
#include "frame_checks.hpp"

void memberlist::fuzz::fuzz_one(BytesView input) { check_frames(transports::Framing::dskit, input); }
