// A model of a ZooKeeper ensemble.
//
//   Ensemble ensemble(world, {&z1, &z2, &z3});
//   host.ensemble = &ensemble;
//   ensemble.faults.max_lag = 2s;         // servers answer from the past
//   ensemble.ExpireSessionsOf(host);
//
// The servers agree on a sequence of changes, and each applies them to its own
// tree, possibly late. A server that reaches a majority leads, and a server
// serves while it reaches the leader. When the leader is lost, all clients lose
// their connections until there is a new one. A client talks to one of its
// configured servers over the simulated links and sees what the C client would:
// lost replies, sessions that move to another server or expire, stale reads,
// and watches that wait for the next connection. ZooKeeper's guarantees hold: a
// session's requests execute in order, a write is answered once the client's
// server has applied it, and a client never connects to a server that is behind
// it.

#ifndef QUORATE_SIM_WORLD_COORDINATION_H_
#define QUORATE_SIM_WORLD_COORDINATION_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/coordination.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"
#include "sim/world/znode_tree.h"

namespace quorate::sim {

class ProcessSession;

struct EnsembleFaults {
  // The longest delay before a server applies a committed change. The delay is
  // drawn for each change.
  io::Duration max_lag{};
  // The probability that the reply to an executed write is lost, together with
  // the connection.
  double reply_lost = 0;
  // No node can be created.
  bool exceeds_quota = false;
};

class Ensemble {
 private:
  struct Session {
    io::Duration timeout;
    std::string credentials;
    io::Instant last_contact;
    ProcessSession* client = nullptr;  // Null when its process is gone.
  };

 public:
  // Each host is a server. All outlive the ensemble.
  Ensemble(World& world, std::vector<Host*> servers);
  ~Ensemble();

  const std::vector<Host*>& servers() const { return servers_; }
  // Whether the server leads or follows the leader, and can therefore serve.
  bool Serves(const Host& server) const;

  EnsembleFaults faults;

  // Ends a session as its timeout would.
  void Expire(int64_t session);
  // Expires the sessions of all processes on `host`, and returns their number.
  int ExpireSessionsOf(const Host& host);
  uint64_t expired_sessions() const { return expired_; }
  // The connections of that host's processes break; the clients go on with
  // the next server.
  void BreakConnectionsOf(const Host& host);
  // From now on only a session with the credentials `writer` may write to
  // `path`.
  void Restrict(const std::string& path, const std::string& writer);
  // Sets the number of the next sequential node below `path`.
  void SetSequence(const std::string& path, int32_t next);

  // A server that serves and does not lead, or null.
  Host* AnyFollower(io::Random& random) const;
  // The server accepts connections and answers nothing, as after SIGSTOP.
  void Pause(const Host& server);
  // What a server without peers has in /zookeeper/config.
  enum class LoneConfig {
    kEmpty,
    kOwnLine,  // With standaloneEnabled=false.
    kMissing,  // Before ZooKeeper 3.5.
  };
  // The server starts empty and without its peers' server.N lines. The result
  // is the ensemble that it forms alone, and lives as long as this one.
  Ensemble& Reinstall(const Host& server,
                      LoneConfig config = LoneConfig::kEmpty);
  // Undoes either, and the server catches up.
  void Rejoin(const Host& server);

  // What an operator does with zkCli.sh, with all permissions.
  std::vector<std::string> List(const std::string& path) const;
  void Remove(const std::string& path);
  // Copies all nodes to new servers, where they are persistent, and no session
  // exists.
  void MoveByCopying();

  // Returns when a session of `host` last was disconnected or expired, or when
  // the servers last lost data or ran out of sequence numbers.
  io::Instant LastTrouble(const Host& host) const;

  // A copy of the servers' data. RollBack restarts all servers from it.
  // Sessions that had ended before the backup stay ended. Those that ended
  // since come back with their nodes, until they time out.
  class Backup {
   private:
    friend class Ensemble;
    ZnodeTree tree_;
    std::map<int64_t, Session> sessions_;
    io::Instant next_expiry_;  // No session expires before this time.
  };
  Backup BackUp() const;
  void RollBack(const Backup& backup);

 private:
  friend class ProcessSession;

  // Of the `servers`, only `only` is a member, unless that is null.
  Ensemble(World& world, std::vector<Host*> servers, const Host* only);

  // The ensemble that answers at this server.
  Ensemble& Behind(size_t server);
  bool IsPaused(size_t server) const;

  struct Server {
    ZnodeTree tree;
    std::deque<std::pair<io::Instant, ZnodeTree::Change>> late;
    // Callbacks that wait for a change, by zxid.
    std::multimap<int64_t, std::function<void()>> waiting;
  };

  // These operations execute on a majority of the servers.
  absl::StatusOr<std::string> Create(
      int64_t session, const std::string& path, const std::string& data,
      io::CoordinationSession::CreateOptions options);
  absl::Status Set(int64_t session, const std::string& path,
                   const std::string& data, int32_t version);
  absl::Status Delete(int64_t session, const std::string& path,
                      int32_t version);
  absl::Status Multi(
      int64_t session,
      const std::vector<io::CoordinationSession::Operation>& operations);
  // These read the possibly stale tree of one server.
  absl::StatusOr<io::Znode> Get(size_t server, const std::string& path);
  absl::StatusOr<std::vector<std::string>> GetChildren(size_t server,
                                                       const std::string& path);

  // The zxid of the last committed change.
  int64_t committed() const { return committed_.zxid(); }
  int64_t applied(size_t server) const { return state_[server].tree.zxid(); }
  // Runs `then` once the server has applied the change `zxid`.
  void WhenApplied(size_t server, int64_t zxid, std::function<void()> then);
  // Whether the target of a watch has changed after `zxid` in this server's
  // tree.
  bool HasChanged(size_t server, const std::string& path,
                  ZnodeTree::Watched what, int64_t zxid) const;

  // Registers a session's client object. Pass the result to Leave.
  uint64_t Join(ProcessSession* client);
  void Leave(uint64_t client, int64_t session);
  int64_t OpenSession(ProcessSession* client, io::Duration timeout,
                      const std::string& credentials);
  bool Valid(int64_t session) const { return sessions_.count(session) != 0; }
  void RenewSession(int64_t session);
  void Close(int64_t session);
  void NoteTrouble(const Host& host);
  void CheckSessions();
  void ExpireSessions();
  bool Reach(const Host& one, const Host& other) const;
  bool CanLead(const Host& server) const;
  void Elect();

  void WriteConfig();
  void Commit(ZnodeTree::Change change);
  void Apply(size_t server, const ZnodeTree::Change& change);
  void ApplyLate(size_t server);
  absl::Status Denied(const std::string& path);
  bool MayWrite(int64_t session, const ZnodeTree::Node& node) const;

  World& world_;
  const std::vector<Host*> servers_;
  const std::unique_ptr<io::Random> random_;
  const size_t size_;  // The number of configured members.
  // The servers that take no part now, and those of them that are paused.
  std::set<std::string> absent_;
  std::set<std::string> paused_;
  std::vector<std::unique_ptr<Ensemble>> standalones_;
  ZnodeTree committed_;
  std::vector<Server> state_;  // of each of servers_
  uint64_t incarnation_ = 0;   // counts the roll-backs
  int64_t next_session_ = 1;
  std::map<int64_t, Session> sessions_;
  io::Instant next_expiry_;  // No session expires before this time.
  uint64_t next_client_ = 1;
  std::map<uint64_t, ProcessSession*> clients_;
  Host* leader_ = nullptr;
  bool halted_ = false;  // No server can lead.
  uint64_t expired_ = 0;
  io::Instant last_trouble_;                          // Affects all hosts.
  std::map<std::string, io::Instant> last_troubles_;  // by host
};

// The coordination service of a process: its host's ensemble.
std::unique_ptr<io::Coordination> NewProcessCoordination(Process& process);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_COORDINATION_H_
