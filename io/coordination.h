// The interface to ZooKeeper: a small tree of znodes, sequential nodes,
// ephemeral nodes that exist as long as their session, and one-shot watches.
//
// Events and errors are exactly those of the ZooKeeper C client: a lost
// connection is not a lost session, a reply may be lost after the operation
// took effect, and only the server (or the caller's own session timer) ends a
// session. Production runs the C client on the event loop; the simulator has a
// model ensemble with its own quorum.

#ifndef QUORATE_IO_COORDINATION_H_
#define QUORATE_IO_COORDINATION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/clock.h"

namespace quorate::io {

struct Znode {
  std::string data;
  int32_t version = 0;
  int64_t ephemeral_owner = 0;  // Session id, 0 for a persistent node.
};

// One session. Destroying it closes the session at the server, if connected;
// no callback runs afterwards. May be destroyed inside a callback.
//
// Errors of the operations: NotFound, AlreadyExists, FailedPrecondition
// (version mismatch, or a node that has children), PermissionDenied (ACL),
// InvalidArgument (bad path), Unavailable (connection lost: the operation may
// or may not have taken effect), Aborted (session expired).
class CoordinationSession {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Called for the first connection and each reconnection of the session.
    virtual void OnConnected(int64_t session_id) = 0;
    // The connection is lost, but the session may survive. The client keeps the
    // watches and sets them again.
    virtual void OnDisconnected() = 0;
    // The session is over: its ephemeral nodes are gone. The object is dead;
    // destroy it.
    virtual void OnExpired() = 0;
    // The credentials were refused. The object is dead.
    virtual void OnAuthenticationFailed() = 0;
  };

  using OnStatus = std::function<void(const absl::Status&)>;
  using OnPath = std::function<void(absl::StatusOr<std::string>)>;
  using OnZnode = std::function<void(absl::StatusOr<Znode>)>;
  using OnChildren =
      std::function<void(absl::StatusOr<std::vector<std::string>>)>;
  // A one-shot notice that what was read may have changed; read again.
  using OnChange = std::function<void()>;

  struct CreateOptions {
    bool ephemeral = false;
    bool sequential = false;  // Appends a 10-digit counter of the parent.
    // With authentication, the creator has all permissions on the node and all
    // others may read it, unless Coordination::Options::hides_nodes is set.
    // Without authentication, the node is open.
  };

  // One step of Multi.
  struct Operation {
    enum class Kind {
      kCreate,  // A persistent node, with the ACL that Create would give it.
      kSet,
      kDelete,
      kCheck,  // Changes nothing; the node must exist at `version`.
    };
    Kind kind = Kind::kCheck;
    std::string path = {};
    std::string data = {};  // For kCreate and kSet.
    int32_t version = -1;   // -1 matches any version. Ignored by kCreate.
  };
  // Limits the sum of the operations' paths and data, counting
  // kOperationOverhead for each. ZooKeeper drops the connection of a client
  // whose request exceeds about a megabyte.
  static constexpr size_t kMaxMultiBytes = 1'000'000;
  static constexpr size_t kOperationOverhead = 100;

  virtual ~CoordinationSession() = default;

  // Creates a node and reports its path, including any counter. The parent must
  // exist.
  virtual void Create(const std::string& path, absl::string_view data,
                      CreateOptions options, OnPath done) = 0;
  // Reads a node. If `watch` is given, it fires when the data changes or the
  // node is removed. No watch is set if the node does not exist.
  virtual void Get(const std::string& path, OnChange watch, OnZnode done) = 0;
  // Lists the names of a node's children, sorted. `watch` fires when a child is
  // added or removed, or when the node is removed.
  virtual void GetChildren(const std::string& path, OnChange watch,
                           OnChildren done) = 0;
  // For Set and Delete, a `version` of -1 matches any version.
  virtual void Set(const std::string& path, absl::string_view data,
                   int32_t version, OnStatus done) = 0;
  virtual void Delete(const std::string& path, int32_t version,
                      OnStatus done) = 0;

  // Applies all operations atomically, in order, or none of them. Each sees the
  // effects of those before it. The error is that of the first one that fails;
  // InvalidArgument also for an empty list or above kMaxMultiBytes.
  virtual void Multi(const std::vector<Operation>& operations,
                     OnStatus done) = 0;

  // Takes all permissions on an existing node from everyone but this session's
  // credentials, which it needs. Implementations that have no permissions for
  // reading answer Unimplemented at once.
  virtual void Hide(const std::string& /*path*/, OnStatus done) {
    std::exchange(done,
                  nullptr)(absl::UnimplementedError("nodes cannot be hidden"));
  }

  // The session timeout that the servers granted, which may differ from the
  // requested one. Known from the first OnConnected on.
  virtual std::optional<Duration> negotiated_timeout() const {
    return std::nullopt;
  }

 protected:
  // InvalidArgument if Multi must refuse `operations` without sending them.
  static absl::Status CheckMulti(const std::vector<Operation>& operations);
};

class Coordination {
 public:
  struct Options {
    std::vector<std::string> servers;  // "host:port", at least one.
    Duration session_timeout = std::chrono::seconds(10);
    // Digest authentication "user:password", or empty.
    std::string credentials;
    // With credentials, the nodes that the session creates are as after Hide.
    bool hides_nodes = false;
  };

  virtual ~Coordination() = default;

  // Begins to connect, and keeps trying until the session is destroyed.
  // `listener` must outlive the session. InvalidArgument for bad options.
  virtual absl::StatusOr<std::unique_ptr<CoordinationSession>> Connect(
      const Options& options, CoordinationSession::Listener* listener) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_COORDINATION_H_
