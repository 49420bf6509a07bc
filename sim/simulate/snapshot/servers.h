// Where the masters, Marathon, Chronos and ZooKeeper run, and which are up.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_SERVERS_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_SERVERS_H_

#include <array>
#include <set>
#include <string>
#include <vector>

#include "core/cli/migration/file/export_file.h"

namespace quorate::whatif {

// What the export does not tell is empty.
struct Server {
  enum class State { kUp, kUnknown, kDown, kLost };

  std::string hostname;
  std::string ip;
  std::string region;
  std::string zone;
  // The ids of the live agents on its host. It is lost with the last of them.
  std::set<std::string> agents;
  State state = State::kUnknown;

  bool may_be_up() const { return state <= State::kUnknown; }
};

// The voting members of one service. The first one leads.
struct ServerGroup {
  std::vector<Server> members;

  int Count(Server::State state) const;
  // Takes the members of unknown state to be up. True without members.
  bool HasQuorum() const;
};

class Servers {
 public:
  Servers() = default;
  // `master_count` applies if the export does not list the masters.
  Servers(const migration::Export& file, int master_count);

  // Loses the servers that have this "hostname", "@zone" or "@region". Returns
  // false if there is none.
  bool Lose(const std::string& field, const std::string& value);
  void OnAgentLost(const std::string& id);

  // The values of such a field that servers add to those of the agents.
  std::set<std::string> ValuesOf(const std::string& field) const;
  // What the export does not tell, if a quorum now depends on it.
  std::vector<std::string> Doubts() const;

  ServerGroup masters;
  ServerGroup marathon;
  ServerGroup chronos;
  ServerGroup zookeeper;  // Empty unless it elects the leading master.

 private:
  std::array<ServerGroup*, 4> groups() {
    return {&masters, &marathon, &chronos, &zookeeper};
  }

  bool domain_lost_ = false;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_SERVERS_H_
