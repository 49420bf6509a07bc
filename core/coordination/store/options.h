// Where a framework keeps its state and elects its leader.

#ifndef QUORATE_CORE_COORDINATION_STORE_OPTIONS_H_
#define QUORATE_CORE_COORDINATION_STORE_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/coordination/election/master_url.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::store {

struct StoreOptions {
  // If set, state and election are in ZooKeeper, below the URL's path.
  std::optional<election::ZooKeeperUrl> zookeeper;
  io::Duration zk_session_timeout = std::chrono::seconds(10);

  // Without ZooKeeper, the state and the election use a replicated log in this
  // directory.
  std::string work_dir;
  // The HTTP endpoints of all instances, this one included. Empty for a single
  // instance.
  std::vector<io::Endpoint> peers;
  // If not empty, replaces `peers`: the same list with host names, which are
  // looked up again periodically.
  std::vector<election::NamedMaster> named_peers;
  // See log::LogOptions.
  uint64_t log_segment_bytes = uint64_t{8} << 20;
  uint64_t log_reserve_bytes = uint64_t{16} << 20;

  // Larger writes are split into several records. The default is half of what
  // ZooKeeper accepts in one request.
  size_t max_record_bytes = 512 << 10;
  // A snapshot starts when the records outweigh twice the state plus this.
  size_t snapshot_slack_bytes = 4 << 20;

  // If false, the number of peers declares nothing; see LogOptions::quorum.
  bool log_declares_quorum = true;
  bool log_auto_initialize = true;

  // The remaining options concern ZooKeeper.
  bool zk_fast_failover = true;  // See election::CrashWatch.
  // The ZooKeeper path of the masters that the store must belong to, or empty
  // if they have none. A store that belongs to the former path is taken over.
  std::string masters_path = {};
  std::string former_masters_path = {};
  // The address of this instance's host name, if it listens at another one.
  // Other instances try it first.
  std::optional<io::Endpoint> named_address = {};
  // A snapshot also starts at this many records. ZooKeeper's own tools cannot
  // list more than about 65,000, because they refuse replies above 1 MiB.
  uint64_t zk_snapshot_records = 30'000;
};

// Where the replicated log is; `mesos-log --path` takes this directory.
inline std::string LogDirectory(const StoreOptions& options) {
  return options.work_dir + "/replicated_log";
}

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_OPTIONS_H_
