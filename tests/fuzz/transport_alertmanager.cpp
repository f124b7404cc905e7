// The frames of Alertmanager's transport.
#include "frame_checks.hpp"

void memberlist::fuzz::fuzz_one(BytesView input) { check_frames(transports::Framing::alertmanager, input); }
