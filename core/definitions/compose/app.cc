#include "core/definitions/compose/app.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/encoding.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "io/status_macros.h"

namespace quorate::cli::compose {

namespace {

json::Value FileToJson(const Mount& mount) {
  using json::Value;
  Value::Object file = {{"containerPath", Value(mount.target)}};
  Mount::FileAccess access;
  if (const auto* upload = mount.As<Mount::Upload>()) {
    const bool is_path = upload->kind == Mount::Upload::Kind::kLocalPath;
    file[is_path ? "source" : "content"] = Value(upload->value);
    access = upload->access;
  } else if (const auto* secret = mount.As<Mount::SecretFile>()) {
    file["secret"] = Value(secret->secret);
    access = secret->access;
  }
  if (!mount.read_only) file["writable"] = Value(true);
  if (!access.mode.empty()) file["mode"] = Value(access.mode);
  if (access.uid) file["uid"] = Value(*access.uid);
  if (access.gid) file["gid"] = Value(*access.gid);
  return Value(std::move(file));
}

}  // namespace

std::string Context::group() const { return "/" + IdSegment(project.name); }

App::App(std::string app_id) : Service{.id = std::move(app_id)} {
  task.container.emplace().image.emplace();
}

void App::AddParameter(const Field& source, const std::string& key,
                       const std::string& value) {
  launch_spec::DockerParameters parsed;
  const absl::Status valid =
      launch_spec::AddDockerParameter(key, value, &parsed);
  if (!valid.ok()) source.Refuse(valid.message());
  // Another order would be another template, and replace the instances.
  auto& all = container().parameters;
  all.emplace(std::ranges::upper_bound(
                  all, key, {}, &std::pair<std::string, std::string>::first),
              key, value);
}

void App::RemoveParameter(const std::string& key) {
  std::erase_if(container().parameters,
                [&](const auto& each) { return each.first == key; });
}

marathon::RunSpec App::ToSpec() const {
  App plain = *this;
  std::erase_if(plain.mounts,
                [](const Mount& each) { return each.is_files(); });
  return marathon::EncodeService(plain);
}

absl::StatusOr<json::Value> App::ToJson() const {
  ASSIGN_OR_RETURN(const auto encoded,
                   json::Parse(marathon::SpecToJson(ToSpec())));
  json::Value::Object app = encoded.members();
  // No key of a Compose file sets these, so they are left to Marathon.
  for (const char* key : {"backoffFactor", "disk", "executor", "killSelection",
                          "maxLaunchDelaySeconds", "requirePorts", "role",
                          "unreachableStrategy", "version"})
    app.erase(key);
  app.emplace("env", json::Value::Object());
  json::Value::Array files;
  for (const Mount& mount : mounts) {
    if (mount.is_files()) files.push_back(FileToJson(mount));
  }
  if (!files.empty()) app["files"] = json::Value(std::move(files));
  return json::Value(std::move(app));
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
