#include "core/cli/migration/definitions.h"

#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/cli/migration/file/records.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/jobs.h"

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
    for (const Value& spec : *list) taken.insert(IdOf(spec));
  }
  std::vector<const Value*> groups;
  for (const Value& group : file.groups) {
    if (!taken.contains(IdOf(group))) groups.push_back(&group);
  }
  return groups;
}

int64_t InstancesOf(const Value& definition) {
  return client::As<client::Definition>(definition).instances;
}

std::vector<const Value*> JobsParentsFirst(const Export& file) {
  const auto jobs = client::AllAs<client::Job>(file.jobs);
  std::map<absl::string_view, size_t> unvisited;
  for (size_t i = 0; i < jobs.size(); ++i) unvisited[jobs[i].name] = i;
  std::vector<const Value*> sorted;
  // Each job with the number of its parents that have been visited. A chain may
  // be too long for recursion.
  std::vector<std::pair<size_t, size_t>> path;
  const auto visit = [&](absl::string_view name) {
    const auto node = unvisited.extract(name);
    if (node) path.emplace_back(node.mapped(), 0);
  };
  for (const client::Job& start : jobs) {
    visit(start.name);
    while (!path.empty()) {
      const size_t job = path.back().first;
      const size_t next = path.back().second++;
      if (next < jobs[job].parents.size()) {
        visit(jobs[job].parents[next]);
      } else {
        sorted.push_back(&file.jobs[job]);
        path.pop_back();
      }
    }
  }
  return sorted;
}

marathon::SpecRules RulesOf(const Value& info) {
  const auto config = client::As<client::MarathonInfo>(info).config;
  marathon::SpecRules rules;
  rules.mesos_role = config.mesos_role;
  rules.default_network_name = config.default_network_name;
  for (const std::string& feature : config.features) {
    rules.features.emplace(feature);
  }
  const auto read_port = [](int64_t given, int& port) {
    if (given > 0 && given <= 65536) port = static_cast<int>(given);
  };
  read_port(config.local_port_min, rules.local_port_min);
  read_port(config.local_port_max, rules.local_port_max);
  return rules;
}

}  // namespace quorate::migration
