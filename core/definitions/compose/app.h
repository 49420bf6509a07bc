// A service while it is being put together, and what all parts of the
// translation share.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_APP_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_APP_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/definitions/compose/field.h"
#include "core/definitions/compose/translate.h"
#include "core/definitions/spec/service.h"

namespace quorate::cli::compose {

using marathon::Mount;
using marathon::ServiceMode;
using marathon::ServiceRoute;

struct Context {
  const Project& project;
  const Files& files;
  const TranslateOptions& options;
  Field root;
  Translation& result;

  std::string group() const;
  Field service(const std::string& name) const {
    return root["services"][name];
  }
};

struct App : marathon::Service {
  explicit App(std::string app_id);

  marathon::AppContainer& container() { return *task.container; }
  marathon::ImageSpec& image() { return *container().image; }
  bool on_cluster_network() const {
    return !task.networks.front().name.empty();
  }

  // Adds an option of `docker run`. Refuses `source` if an agent would refuse
  // it.
  void AddParameter(const Field& source, const std::string& key,
                    const std::string& value);
  void RemoveParameter(const std::string& key);
  // Leaves out the files, which have no digests yet.
  marathon::RunSpec ToSpec() const;
  // The definition as `mesos deploy` reads it: ToSpec(), and the key `files`.
  absl::StatusOr<json::Value> ToJson() const;

  bool has_replica_volumes = false;
  bool has_exclusive_volume = false;
  bool has_host_port = false;
};

// The cluster's path for an entry of the top-level `volumes` or `networks`.
std::string PathOfEntry(const Context& context, const Field& entry);
bool IsExternal(const Field& entry);
// The `name` of a top-level entry; by default, the key of an external one.
std::string GivenName(const Field& entry);
// The entry `name` of a top-level `section`. Refuses `user` if there is none.
Field FindEntry(const Context& context, const std::string& section,
                const std::string& name, const Field& user);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_APP_H_
