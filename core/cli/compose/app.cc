#include "core/cli/compose/app.h"

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/compose/names.h"
#include "core/launch_spec/docker_parameters.h"

namespace quorate::cli::compose {

Json Object(const JsonMembers& members) {
  json::Value::Object object;
  for (const auto& [key, member] : members) {
    if (!member.value.is_null()) object[key] = member.value;
  }
  return object;
}

Json Array(const std::vector<Json>& items) {
  json::Value::Array array;
  for (const Json& item : items) array.push_back(item.value);
  return array;
}

std::string Context::group() const { return "/" + IdSegment(project.name); }

void App::AddParameter(const Field& source, const std::string& key,
                       const std::string& value) {
  launch_spec::DockerParameters parsed;
  const absl::Status valid =
      launch_spec::AddDockerParameter(key, value, &parsed);
  if (!valid.ok()) source.Refuse(valid.message());
  parameters.emplace(key, value);
}

json::Value App::ToJson() const {
  const auto if_any = [](const std::vector<Json>& items) {
    return items.empty() ? Json() : Array(items);
  };
  std::vector<Json> options;
  options.reserve(parameters.size());
  for (const auto& [key, value] : parameters)
    options.push_back(Object({{"key", key}, {"value", value}}));
  std::vector<Json> joined;
  joined.reserve(networks.size());
  for (const auto& [name, aliases] : networks) {
    const Json label = Object({{"aliases", absl::StrJoin(aliases, ",")}});
    joined.push_back(
        Object({{"name", name}, {"labels", aliases.empty() ? Json() : label}}));
  }
  JsonMembers image = docker;
  image["parameters"] = if_any(options);
  JsonMembers all = {
      {"id", id},
      {"instances", instances},
      {"env", Object({env.begin(), env.end()})},
      {"labels", Object({labels.begin(), labels.end()})},
      {"dependencies", if_any({dependencies.begin(), dependencies.end()})},
      {"constraints", if_any(constraints)},
      {"networks", if_any(joined)},
      {"portDefinitions", joined.empty() ? Array({}) : Json()},
      {"files", if_any(files)},
      {"secrets", secrets.empty() ? Json() : Object(secrets)},
      {"container",
       Object({{"type", "DOCKER"},
               {"docker", Object(image)},
               {"portMappings", joined.empty() ? Json() : Array(ports)},
               {"volumes", if_any(volumes)}})}};
  all.insert(others.begin(), others.end());
  return Object(all).value;
}

bool IsExternal(const Field& entry) {
  return entry["external"].node().is_map() || entry["external"].Bool();
}

std::string GivenName(const Field& entry) {
  const Field external = entry["external"];
  const Field name =
      external.node().is_map() ? external["name"] : entry["name"];
  if (!name.node().unset.empty())
    name.Refuse("would be another name without " + name.node().unset +
                "; set that variable");
  return name.Text(IsExternal(entry) ? entry.key() : "");
}

std::string PathOfEntry(const Context& context, const Field& entry) {
  const std::string& project = context.project.name;
  const std::string name = GivenName(entry);
  return ClusterPath(
      project, name.empty() ? absl::StrCat(project, "_", entry.key()) : name);
}

Field FindEntry(const Context& context, const std::string& section,
                const std::string& name, const Field& user) {
  if (!context.root[section].node().members.contains(name) &&
      (section != "networks" || name != "default")) {
    user.Refuse(absl::StrCat("'", name,
                             "' is not defined; add it to the top-level '",
                             section, "'"));
  }
  Field entry = context.root[section][name];
  if (entry["labels"].present())
    entry["labels"].Warn("has no effect; only services have labels");
  return entry;
}

}  // namespace quorate::cli::compose
