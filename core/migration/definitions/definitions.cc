#include "core/migration/definitions/definitions.h"

#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/marathon/spec/id.h"

namespace quorate::migration {
namespace {

using json::Value;

Value::Object WithoutStatus(const Export& file, const Value& definition) {
  Value::Object members = definition.members();
  for (const char* key : {"deployments", "lastTaskFailure", "taskStats",
                          "readinessCheckResults", "version", "versionInfo"}) {
    members.erase(key);
  }
  std::erase_if(members, [](const auto& member) {
    return member.first.starts_with("tasks");
  });
  if (!definition["role"].is_string()) {
    members["role"] = Value(RulesOf(file.marathon).mesos_role);
  }
  return members;
}

}  // namespace

Value With(const Value& object, const std::string& key, Value value) {
  Value::Object members = object.members();
  members.erase(key);
  if (!value.is_null()) members.emplace(key, std::move(value));
  return Value(std::move(members));
}

Value PortableApp(const Export& file, const Value& app) {
  Value::Object members = WithoutStatus(file, app);
  // Marathon 1.4 prints a deprecated field beside its successor, and repeats
  // the service ports of port mappings as port definitions.
  if (!app["fetch"].items().empty()) members.erase("uris");
  if (app["portDefinitions"].is_array()) members.erase("ports");
  const Value& docker = app["container"]["docker"];
  if (!docker["portMappings"].items().empty() &&
      docker["network"].AsString("HOST") != "HOST") {
    members.erase("ports");
    members.erase("portDefinitions");
  }
  return Value(std::move(members));
}

Value PortablePod(const Export& file, const Value& pod) {
  return Value(WithoutStatus(file, pod));
}

Value PortableJob(const Value& job) {
  return job["fetch"].items().empty() ? job : With(job, "uris", Value());
}

Value PortableGroup(const Value& group) {
  return With(With({}, "id", group["id"]), "dependencies",
              group["dependencies"]);
}

std::vector<const Value*> GroupsToCreate(const Export& file) {
  std::set<absl::string_view> taken = {marathon::kRootId};
  for (const Export::Records* list : {&file.apps, &file.pods}) {
    for (const Value& spec : *list) taken.insert(spec["id"].AsString());
  }
  std::vector<const Value*> groups;
  for (const Value& group : file.groups) {
    if (!taken.contains(group["id"].AsString())) groups.push_back(&group);
  }
  return groups;
}

int64_t InstancesOf(const Value& definition) {
  return definition["instances"].AsInt(
      definition["scaling"]["instances"].AsInt(1));
}

std::vector<const Value*> JobsParentsFirst(const Export& file) {
  std::map<absl::string_view, const Value*> unvisited;
  for (const Value& job : file.jobs) unvisited[job["name"].AsString()] = &job;
  std::vector<const Value*> sorted;
  // Each job with the number of its parents that have been visited. A chain may
  // be too long for recursion.
  std::vector<std::pair<const Value*, size_t>> path;
  const auto visit = [&](const Value& name) {
    const auto node = unvisited.extract(name.AsString());
    if (node) path.emplace_back(node.mapped(), 0);
  };
  for (const Value& start : file.jobs) {
    visit(start["name"]);
    while (!path.empty()) {
      const Value& job = *path.back().first;
      const size_t next = path.back().second++;
      if (next < job["parents"].items().size()) {
        visit(job["parents"][next]);
      } else {
        sorted.push_back(&job);
        path.pop_back();
      }
    }
  }
  return sorted;
}

marathon::SpecRules RulesOf(const Value& info) {
  const Value& config = info["marathon_config"];
  marathon::SpecRules rules;
  rules.mesos_role = std::string(config["mesos_role"].AsString("*"));
  rules.default_network_name =
      std::string(config["default_network_name"].AsString());
  for (const Value& feature : config["features"].items()) {
    rules.features.emplace(feature.AsString());
  }
  const auto read_port = [&](const char* key, int& port) {
    const uint64_t given = config[key].AsUint();
    if (given > 0 && given <= 65536) port = static_cast<int>(given);
  };
  read_port("local_port_min", rules.local_port_min);
  read_port("local_port_max", rules.local_port_max);
  return rules;
}

}  // namespace quorate::migration
