#include "cli/taken_arguments.hpp"
#include "debug/codec_app.hpp"

int main(int argc, char** argv) {
    using namespace memberlist::tools;
    return run_codec(argc, TakenArguments(argc, argv).argv());
}
