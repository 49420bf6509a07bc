// An app while it is being put together, and what all parts of the translation
// share.

#ifndef QUORATE_CORE_CLI_COMPOSE_APP_H_
#define QUORATE_CORE_CLI_COMPOSE_APP_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/cli/compose/field.h"
#include "core/cli/compose/translate.h"
#include "core/json/value.h"

namespace quorate::cli::compose {

// Converts implicitly, so that a definition can be written as a literal.
struct Json {
  template <typename T>
    requires std::is_constructible_v<json::Value::Data, T>
  Json(T data)  // NOLINT(google-explicit-constructor)
      : value(std::move(data)) {}
  Json() = default;

  json::Value value;
};
using JsonMembers = std::map<std::string, Json>;

// Leaves out the members that are null.
Json Object(const JsonMembers& members);
Json Array(const std::vector<Json>& items);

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

struct App {
  enum class Mode { kService, kOnce, kEveryAgent };

  std::string id;
  Mode mode = Mode::kService;
  int64_t instances = 1;
  bool has_exclusive_volume = false;
  bool has_host_port = false;
  std::map<std::string, std::string> env;
  std::map<std::string, std::string> labels;
  std::multimap<std::string, std::string> parameters;
  std::set<std::string> dependencies;
  // The cluster networks, in the order of the search, and the aliases on each.
  std::vector<std::pair<std::string, std::set<std::string>>> networks;
  std::vector<Json> constraints;
  std::vector<Json> ports;
  std::vector<Json> volumes;
  std::vector<Json> files;
  JsonMembers secrets;
  JsonMembers docker;
  JsonMembers others;  // The remaining top-level members.

  // Adds an option of `docker run`. Refuses `source` if an agent would refuse
  // it.
  void AddParameter(const Field& source, const std::string& key,
                    const std::string& value);
  json::Value ToJson() const;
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

#endif  // QUORATE_CORE_CLI_COMPOSE_APP_H_
