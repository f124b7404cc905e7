// KeptMaintenance: what `maint enable --keep` has stored for the agent's next start, in a file
// beside that of --node-id-file. Consul: agent/agent.go EnableServiceMaintenance.
//
//   {"services": {"*": "new disk", "web": "", "db:5432": "a restore"}}
//
// A key says which services the command has named: all, those with a name, or the one with an id.
// Its value is the reason. So an entry also covers a service that is added or gets another port
// before the next start, and it waits for a service that the agent does not have at present.
//
// A value type, which is not thread-safe. Only read() and write() do I/O.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "memberlist/result.hpp"

namespace memberlist::agent {

// Below, `service` is a name or an id, "NAME:PORT". If it is absent, it stands for all services.
class KeptMaintenance {
public:
    static std::string file_beside(const std::string& node_id_file) { return node_id_file + ".maint"; }
    // A missing file keeps nothing. Errors: `invalid_argument`, and those of the system.
    static Result<KeptMaintenance> read(const std::string& path);
    // After an error, the file is as it was. Errors: as for write_back().
    Result<void> write(const std::string& path) const;

    // Returns the reason if the service with this id is kept in maintenance.
    std::optional<std::string> reason_for(const std::string& id) const;
    // Whether an entry is for this name or id, or for an id with this name.
    bool mentions(const std::string& service) const;

    void enable(const std::optional<std::string>& service, const std::string& reason);
    // `ids` are those of the agent's services. An entry that covers more than `service` is replaced
    // by entries for the rest of them.
    void disable(const std::optional<std::string>& service, std::span<const std::string> ids);

    friend bool operator==(const KeptMaintenance&, const KeptMaintenance&) = default;

private:
    void erase_within(const std::string& key);

    std::map<std::string, std::string> reasons_;
};

}  // namespace memberlist::agent
