// The process around a highly available framework such as Marathon or Chronos.
//
//   framework_host::FrameworkHost host(environment, options);
//   absl::Status started = host.Start(NewCron);
//
// The host serves HTTP and campaigns for leadership. When elected, it asks the
// framework for a Leader and passes requests to it. When deposed, it destroys
// the Leader and campaigns again; the process keeps running. An instance that
// does not lead proxies requests, including streams, to the one that does.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_FRAMEWORK_HOST_H_
#define QUORATE_CORE_FRAMEWORK_HOST_FRAMEWORK_HOST_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/coordination/election/election.h"
#include "core/coordination/store/options.h"
#include "core/framework/host/framework.h"
#include "core/security/auth/config.h"
#include "core/security/rights/caller.h"
#include "io/environment.h"

namespace quorate::scheduler {
struct WitnessLink;
}

namespace quorate::framework_host {

// A GET of this path returns a backup file
// (core/coordination/store/backup_file.h).
inline constexpr absl::string_view kBackupPath = "/quorate/backup";
// A GET of this path returns the caller's own rights.
inline constexpr absl::string_view kRightsPath = "/quorate/rights";

struct FrameworkHostOptions {
  // "Marathon": used in messages and in the headers X-Marathon-Leader and
  // X-Marathon-Via. It is also stored, so that one framework refuses the state
  // and the backups of another.
  std::string name;

  io::Endpoint bind;       // For HTTP and for the replicated log.
  io::Endpoint advertise;  // Where the other instances reach this one.
  std::string hostname;    // Clients see "hostname:port".

  // For the framework's scheduler driver, and the source of access tokens.
  election::MasterLocation master;
  std::string master_text;  // --master as given, without a password.

  store::StoreOptions store;
  http::ServerOptions http;

  // How long a request waits for an election before it gets a 502.
  io::Duration leader_wait = std::chrono::seconds(10);
  // How long a proxied request waits for the head of the leader's response.
  io::Duration proxy_timeout = std::chrono::seconds(30);
  // Above this Store::pending_bytes(), only GET and HEAD reach the Leader.
  size_t max_pending_bytes = 256 << 20;

  // The effective flags by name, without passwords. Empty in the simulator.
  std::map<std::string, std::string> flags;

  // With credentials, every route but /ping needs a password. May be null.
  std::shared_ptr<const auth::Config> security;
  // The rules of core/security/rights. Without them, every caller may do
  // everything.
  std::optional<auth::Source> rights;
};

class FrameworkHost {
 public:
  // `environment` outlives the host.
  FrameworkHost(io::Environment& environment, FrameworkHostOptions options);
  // Destroys the Leader first and the Framework second.
  ~FrameworkHost();

  // Creates the framework, opens the port and joins the election.
  absl::Status Start(const FrameworkFactory& new_framework);

  // Adds a route that every instance answers itself, such as /ping. `path` is
  // exact, but a trailing '/' in a request is ignored. "GET" includes HEAD.
  // Other methods on the same path go to the leader.
  void AddLocalRoute(absl::string_view method, absl::string_view path,
                     http::Handler handler,
                     rights::Need need = rights::kAdministerAll);

  // Declares that a PUT to a path that starts with `prefix` is a periodic
  // report which stores nothing. It needs a password, but leaves no audit
  // record.
  void AddReportRoute(std::string prefix);

  // Ends the current term, if any, at the next turn of the event loop, so the
  // Leader itself may call this. The instance campaigns again behind the
  // others. A Leader also calls this when the master reports that another
  // scheduler has taken over its framework ID.
  void Abdicate(absl::string_view reason);

  // The rights that the sender of `request` has now. The host cuts all streams
  // when the rules change.
  rights::Caller CallerOf(const http::Request& request) const;
  // The rights of a principal that the masters have authenticated. Empty if
  // changes need a login here, and the principal has none.
  std::optional<rights::Caller> CallerNamed(
      const std::optional<std::string>& principal) const;

  const FrameworkHostOptions& options() const;
  // "hostname:port" of this instance.
  const std::string& address() const;
  // "hostname:port" of the leader, if one is known.
  std::optional<std::string> leader_address() const;

  // For scheduler::DriverOptions::authorization. Valid as long as the host.
  std::function<std::string()> MasterAuthorization() const;
  // For scheduler::DriverOptions::witnesses. Null with ZooKeeper.
  scheduler::WitnessLink* witnesses() const;

  // Null before Start.
  Framework* framework() const;
  // Null unless this instance leads.
  Leader* leader() const;
  const Term* term() const;

  // Counters and gauges of the host and the store, such as "store/commits".
  std::map<std::string, double> metrics() const;
  // The answer to GET /quorate/replicas. Only for the leader.
  std::string DescribeReplicas() const;

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_FRAMEWORK_HOST_H_
