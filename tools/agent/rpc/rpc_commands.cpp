#include "agent/rpc/rpc_commands.hpp"

namespace memberlist::agent {

rpc::AddressForm address_form_for(const Config& config) {
    const auto bound = IpAddress::parse(config.bind_host);
    const bool is_chosen = !config.advertise && bound && bound->is_unspecified();
    return is_chosen ? rpc::AddressForm::mapped : rpc::AddressForm::announced;
}

const RpcCommand* find_rpc_command(std::string_view name) {
    for (const Command& command : commands()) {
        for (const RpcCommand& served : command.rpc) {
            if (served.name == name) return &served;
        }
    }
    return nullptr;
}

}  // namespace memberlist::agent
