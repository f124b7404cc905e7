// The commands that take the services of --service out of Consul's DNS, and bring them back.
#include "agent/commands/command_table.hpp"
#include "agent/node/agent_services.hpp"
#include "consul/api_calls.hpp"

namespace memberlist::agent {

namespace {

Error lacks_services() {
    return {Errc::invalid_argument, "only an agent that runs with --consul and --service has this command"};
}

Result<Json> list_services(CommandContext& node, const Json&) {
    if (node.services == nullptr) return lacks_services();
    Json services = Json::array();
    for (const ServiceState& service : node.services->states()) {
        const HealthReport report = service.report();
        services.push_back({{"service", service.id},
                            {"maintenance", service.maintenance.has_value()},
                            {"health", consul::health_name(report.health)},
                            {"note", report.note}});
    }
    return Json{{"services", std::move(services)}};
}

// Leaves out the warning, which goes to standard error.
std::vector<std::string> print_services(const Json& answer) {
    return answer_lines({{"services", answer.at("services")}});
}

Result<Json> change_maintenance(CommandContext& node, const Json& arguments,
                                const std::optional<std::string>& reason) {
    constexpr std::chrono::seconds consul_timeout{30};  // enough for an election or a failover
    if (node.services == nullptr) return lacks_services();
    // An empty name, as from a script's unset variable, does not stand for all services.
    std::optional<std::string> service;
    if (arguments.contains("service")) service = text_in(arguments, "service");
    using enum AgentServices::Lasts;
    const auto lasts = arguments.value("keep", false) ? until_disabled : until_restart;
    if (auto set = node.services->set_maintenance(service, reason, consul_timeout, lasts); !set)
        return set.error();
    auto answer = list_services(node, arguments);
    if (answer && reason && !node.services->is_kept(service))
        (*answer)["warning"] =
            "a restart of the agent ends this maintenance; --keep makes it last until 'maint disable'";
    return answer;
}

Result<Json> enable_maintenance(CommandContext& node, const Json& arguments) {
    return change_maintenance(node, arguments, text_in(arguments, "reason"));
}

Result<Json> disable_maintenance(CommandContext& node, const Json& arguments) {
    return change_maintenance(node, arguments, std::nullopt);
}

}  // namespace

std::vector<Command> service_commands() {
    const Argument service{"service", Arg::optional, "NAME or NAME:PORT of a service (default: all)"};
    return {
        {.name = "maint",
         .help = "With --service: list the services' maintenance and health",
         .run = list_services},
        {.name = "maint enable",
         .help = "Make services critical, and wait until Consul knows; a restart ends it",
         .arguments =
             {service,
              {.name = "reason", .form = Arg::option, .help = "A note that Consul shows", .value = "TEXT"},
              {"keep", Arg::flag,
               "Last across restarts, until 'maint disable'; the agent needs --node-id-file"}},
         .changes = true,
         .run = enable_maintenance,
         .print = print_services},
        {.name = "maint disable",
         .help = "End the maintenance, and wait until Consul knows",
         .arguments = {service},
         .changes = true,
         .run = disable_maintenance},
    };
}

}  // namespace memberlist::agent
