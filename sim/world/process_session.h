// The client side of a simulated coordination session.
//
// The model does not speak ZooKeeper's wire protocol. Requests, replies and
// watches are function calls, with the latency and the faults of a packet on
// the same link. All other traffic between processes crosses the simulated
// network as the bytes of Quorate's own protocols.

#ifndef QUORATE_SIM_WORLD_PROCESS_SESSION_H_
#define QUORATE_SIM_WORLD_PROCESS_SESSION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/coordination.h"
#include "io/urgent_session.h"
#include "sim/world/coordination.h"

namespace quorate::sim {

class ProcessSession final : public io::CoordinationSession,
                             public io::UrgentSession {
 public:
  // The paused server that any session of the process has last left.
  using SilentServer = std::shared_ptr<const Host*>;

  ProcessSession(Process& process, Ensemble& ensemble,
                 io::Coordination::Options options, Listener* listener,
                 SilentServer silent = std::make_shared<const Host*>());
  ~ProcessSession() override;

  void Create(const std::string& path, absl::string_view data,
              CreateOptions options, OnPath done) override;
  void Get(const std::string& path, OnChange watch, OnZnode done) override;
  void GetChildren(const std::string& path, OnChange watch,
                   OnChildren done) override;
  void Set(const std::string& path, absl::string_view data, int32_t version,
           OnStatus done) override;
  void Delete(const std::string& path, int32_t version, OnStatus done) override;
  void Multi(const std::vector<Operation>& operations, OnStatus done) override;
  // The model grants every timeout as requested.
  std::optional<io::Duration> negotiated_timeout() const override {
    if (!served_by_) return std::nullopt;
    return options_.session_timeout;
  }

  void Prioritize() override { is_urgent_ = true; }

  Host& host() { return process_.host(); }
  // From the ensemble: a server has applied a change.
  void OnChanged(size_t server, const std::string& path,
                 ZnodeTree::Watched what);
  // From the ensemble: the session is over.
  void OnExpiredAtServer();
  // From the ensemble: its servers have no leader any more.
  void OnLeaderLost();
  // From the ensemble: a server, perhaps this session's, has stopped answering
  // or has closed its connections.
  void OnServerPaused();
  void OnServerStopped(const Host& server);
  // The connection breaks, if there is one.
  void BreakSoon();

 private:
  struct Watch {
    std::string path;
    ZnodeTree::Watched what;
    OnChange callback;
    bool fired = false;  // The notification is on its way over this connection.
  };

  // Runs `at_server` when the request arrives at the server. Runs `reply` with
  // its result when the answer arrives here, or with an error if it was lost.
  template <typename Result>
  void Call(bool writes, std::function<Result()> at_server,
            std::function<void(Result)> reply);
  // Runs `then` at the server if `connection` is still current, once the server
  // has applied this session's earlier writes.
  void AtServer(uint64_t connection, std::function<void()> then);
  template <typename Result>
  void Reply(uint64_t call, bool writes, Result result,
             std::function<void(Result)> reply);

  // How long the client waits for a paused server.
  io::Duration SilenceLimit() const;
  bool LeavesSilentServers() const;
  // A message has not arrived, so the connection breaks sooner or later.
  void OnMessageLost();
  void BreakAfter(io::Duration delay);
  const Host& server() const { return *home_.servers()[server_]; }

  void TryServer();
  void TryNextServer();
  void OnAttached();
  void AwaitOpened(int64_t zxid);
  void OnOpened();
  bool EndIfExpired();
  void Ping();
  void Disconnect();
  // Whether packets get through to the server, to the client, and both ways.
  bool ReachesServer() const;
  bool ReachesClient() const;
  bool LinkUp() const { return ReachesServer() && ReachesClient(); }
  io::Duration NextArrival(io::Instant* last);
  void AddWatch(const std::string& path, ZnodeTree::Watched what,
                OnChange callback);
  void SendFired(uint64_t id);
  void Later(io::Duration delay, const char* kind,
             std::function<void()> callback);

  Process& process_;
  Ensemble& home_;
  // The ensemble that has the session: `home_`, or a standalone server.
  Ensemble* ensemble_;
  const SilentServer silent_;
  const io::Coordination::Options options_;
  Listener* const listener_;

  uint64_t number_;                  // Among the ensemble's clients.
  const std::vector<size_t> known_;  // The servers in the connection string.
  size_t next_;    // The index in `known_` of the server to use.
  size_t server_;  // That server's index in the ensemble.
  std::optional<size_t> served_by_;  // When last connected.
  bool connected_ = false;
  bool is_urgent_ = false;
  bool dead_ = false;  // Expired or refused.
  int64_t session_ = 0;
  uint64_t connection_ = 0;  // Incremented when a connection is lost.
  io::Instant last_contact_;
  int64_t seen_ = 0;        // The latest change that a reply has shown.
  int64_t written_ = 0;     // The latest that a server must have applied.
  io::Instant last_there_;  // Requests and replies keep their order.
  io::Instant last_back_;
  uint64_t next_call_ = 1;
  // Callbacks that fail each call.
  std::map<uint64_t, std::function<void()>> pending_;
  uint64_t next_watch_ = 1;
  std::map<uint64_t, Watch> watches_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_PROCESS_SESSION_H_
