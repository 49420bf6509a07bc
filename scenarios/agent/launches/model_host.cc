#include "scenarios/agent/launches/model_host.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "glog/logging.h"
#include "io/guarded_path.h"
#include "io/isolation.h"
#include "sim/world/process_disk.h"

namespace quorate::scenarios {
namespace {

constexpr char kBundles[] = "/work/provisioner/bundles/";

// Each file follows a line "== PATH".
constexpr char kHostFiles[] =
#include "scenarios/agent/launches/host_files.inc"
    ;

void AddIsolation(const io::Isolation& isolation, Facts& facts) {
  const auto add = [&facts](const char* key, const auto& value) {
    if (value) facts[key] = absl::StrCat(*value);
  };
  const io::ContainerLimits& limits = isolation.limits;
  add("limit.weight", limits.cpu_weight);
  add("limit.cpus", limits.cpu_quota);
  add("limit.memory", limits.memory_bytes);
  add("limit.soft_memory", limits.memory_soft_bytes);
  add("limit.pids", limits.pids);
  if (isolation.stop_signal != 0)
    facts["stop_signal"] = absl::StrCat(isolation.stop_signal);
}

// What the runtime's configuration says for a container with an image.
void AddProcess(const io::ContainerSpec& spec, Facts& facts) {
  const io::Isolation& isolation = *spec.isolation;
  facts["args"] =
      absl::StrCat(spec.program, " ", absl::StrJoin(spec.arguments, " "));
  for (const auto& [name, value] : spec.environment)
    facts["env." + name] = value;
  for (const io::Rlimit& limit : isolation.rlimits) {
    facts[absl::StrCat("rlimits.", limit.resource)] = absl::StrCat(
        limit.hard.value_or(UINT64_MAX), " ", limit.soft.value_or(UINT64_MAX));
  }
  const auto add = [&facts](const char* key, bool holds, const auto& value) {
    if (holds) facts[key] = absl::StrCat(value);
  };
  constexpr const char* kNames[] = {"host", "private", "parent"};
  facts["pid"] = kNames[static_cast<int>(isolation.pid)];
  facts["ipc"] = kNames[static_cast<int>(isolation.ipc)];
  facts["noNewPrivileges"] = isolation.no_new_privileges ? "true" : "false";
  add("enters_parent", isolation.enter_parent, "true");
  add("shm", isolation.shm_bytes > 0, isolation.shm_bytes);
  add("hostname", !isolation.hostname.empty(), isolation.hostname);
  add("namespaces.network", !isolation.network_namespace.empty(),
      isolation.network_namespace);
  if (!isolation.capabilities) return;
  facts["capabilities"] =
      absl::StrCat(absl::Hex(isolation.capabilities->effective), " of ",
                   absl::Hex(isolation.capabilities->bounding));
}

}  // namespace

ModelHost::ModelHost(sim::Host& host) : host_(host) {
  for (absl::string_view file :
       absl::StrSplit(kHostFiles, "\n== ", absl::SkipWhitespace())) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(file, absl::MaxSplits('\n', 1));
    if (parts.first.starts_with('/')) Install(parts.first, parts.second);
  }
  AddImages();
  auto& files = record_.remote.files;
  for (const char* name : {"a.txt", "b.tgz", "c.gz", "d.sh"})
    files[absl::StrCat("http://files.test/", name)].content = name;
  files["/frameworks/local"].content = "local";
  files["http://files.test/large"] = {std::string(60, 'x'),
                                      {.delay = std::chrono::seconds(2)}};
  host.world().AfterEachEvent([this] {
    if (free_percent_ == 100) return;
    sim::FileSystem& disk = host_.files();
    disk.capacity = disk.used() * 100 / (100 - free_percent_);
  });
}

void ModelHost::AddImages() {
  const auto add = [this](const std::string& name) -> sim::Remote::Image& {
    return record_.remote.images["registry.test/" + name + ":latest"] = {
               .layers = {"base", name}, .command = name};
  };
  add("simple");
  add("full").volumes = {"/data"};
  add("private").credentials = "c2VjcmV0";
  // Only the names of this registry matter: no request leaves the simulator.
  record_.remote.images["docker.io/shop/private:latest"] =
      record_.remote.images.at("registry.test/private:latest");
  add("checked").health_check = "test -e up";
  add("slow").behavior.delay = std::chrono::seconds(13);
  add("foreign").architecture = "arm64";
  sim::Remote::Image& stalled = add("stalled");
  stalled.stalls = true;
  stalled.behavior.delay = std::chrono::hours(1);
  add("endless").behavior.delay = std::chrono::hours(1);
  const auto configure = [&](const std::string& name, const char* settings) {
    record_.image_settings["registry.test/" + name + ":latest"] = settings;
  };
  configure("full", R"("Entrypoint":["/entry"],"Cmd":["serve"],"User":"app",
      "Env":["PATH=/image","FROM=image"],"WorkingDir":"srv",
      "StopSignal":"SIGQUIT")");
  add("empty");
  configure("empty", R"("Cmd":[])");
  add("unstoppable");
  configure("unstoppable", R"("StopSignal":"SIGNOTHING")");
  record_.remote.passwords["registry.test"] = "secret";
  MoveTag();
}

void ModelHost::MoveTag() {
  record_.remote.images["registry.test/moving:latest"] = {
      .layers = {"base", absl::StrCat("version-", ++version_)},
      .command = "moving"};
}

void ModelHost::Install(const std::string& path, const std::string& content) {
  sim::ProcessDisk disk(
      host_.files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  absl::Status status = disk.MakeDirectories(path.substr(0, path.rfind('/')));
  status.Update(disk.WriteFileDurably(path, content));
  for (size_t end = 0; end != path.npos; end = path.find('/', end + 1))
    status.Update(disk.SyncDirectory(path.substr(0, end + 1)));
  CHECK(status.ok()) << status;
}

void ModelHost::LeaveFree(uint64_t percent) {
  host_.files().capacity = 0;
  // One percent of the disk then holds what the running tasks write at once.
  constexpr size_t kFillerBytes = 4 << 20;
  Install("/filler/data", std::string(percent < 100 ? kFillerBytes : 0, 'x'));
  free_percent_ = percent;
}

void ModelHost::ClearRuntimeFiles() {
  sim::FileSystem& files = host_.files();
  const sim::FileSystem::NodePtr run = files.Find("/run", true).value();
  for (const auto& [name, node] :
       sim::FileSystem::Node::Children(run->children)) {
    if (name != "systemd") files.Link(*run, name, nullptr);
  }
}

std::string ModelHost::Read(const std::string& path) const {
  const auto file = host_.files().Find(path, true);
  return file.ok() ? (*file)->content : "";
}

std::string ModelHost::List(const std::string& path) const {
  const auto directory = host_.files().Find(path, true);
  if (!directory.ok()) return "";
  return absl::StrJoin(
      (*directory)->children, " ",
      [](std::string* out, const auto& child) { *out += child.first; });
}

std::string ModelHost::LayersOf(const std::string& id) const {
  const auto mount = record_.remote.mounts.find(kBundles + id);
  if (mount == record_.remote.mounts.end()) return "";
  return absl::StrJoin(mount->second, " ",
                       [this](std::string* out, const std::string& layer) {
                         *out += Read(layer + "/content");
                       });
}

Facts ModelHost::Describe(const io::ContainerSpec& spec) const {
  Facts facts;
  if (record_.calls.contains(spec.id)) facts = record_.calls.at(spec.id);
  const std::string directory = io::Unguard(spec.directory);
  facts["directory"] = directory;
  facts["owner"] = spec.user;
  facts["output"] = absl::StrCat(io::Unguard(spec.stdout_path), " ",
                                 io::Unguard(spec.stderr_path));
  if (spec.isolation == nullptr) return facts;
  AddIsolation(*spec.isolation, facts);
  if (facts.contains("ociVersion")) {
    facts["layers"] = LayersOf(spec.id);
    AddBundleMounts(spec, facts);
  } else if (!facts.contains("joins")) {
    AddProcess(spec, facts);
    for (const io::Mount& mount : spec.isolation->mounts) {
      const std::string target = io::Unguard(mount.target);
      facts["bind." + target] =
          io::Unguard(mount.source) + (mount.read_only ? " ro" : "");
      AddMountedFile(io::Unguard(mount.source), target, facts);
    }
  }
  if (directory != "/") AddTree(directory, "sandbox", facts);
  return facts;
}

bool ModelHost::AreAlike(const std::string& a, const std::string& b) const {
  const auto first = host_.files().Find(a, true);
  const auto second = host_.files().Find(b, true);
  return first.ok() && second.ok() && (*first)->type == (*second)->type;
}

// Gives bind mounts the form that they have without an image.
void ModelHost::AddBundleMounts(const io::ContainerSpec& spec,
                                Facts& facts) const {
  const json::Value config =
      json::Parse(Read(kBundles + spec.id + "/config.json"))
          .value_or(json::Value());
  std::vector<std::string> earlier;
  for (const json::Value& mount : config["mounts"].items()) {
    const std::string target(mount["destination"].AsString());
    for (const std::string& other : earlier) {
      if (other.starts_with(target + "/")) facts["hidden." + other] = target;
    }
    earlier.push_back(target);
    if (mount["type"].AsString() != "bind") continue;
    std::string source(mount["source"].AsString());
    for (const io::Mount& pin : spec.isolation->mounts) {
      if (pin.target == source && AreAlike(source, io::Unguard(pin.source)))
        source = io::Unguard(pin.source);
    }
    std::string& words = facts["bind." + target] = source;
    for (const json::Value& option : mount["options"].items()) {
      const absl::string_view name = option.AsString();
      if (name != "rbind" && name != "rslave")
        absl::StrAppend(&words, " ", name);
    }
    facts.erase("mounts." + target);
    if (record_.writers.contains(source))
      facts["writer." + source] = absl::StrCat(record_.writers.at(source));
    AddMountedFile(source, target, facts);
  }
}

// Each line becomes the fact "TARGET:FIRST_WORD". Aliases change over time, and
// are judged apart.
void ModelHost::AddMountedFile(const std::string& source,
                               const std::string& target, Facts& facts) const {
  const std::string content = source == "/dev/null" ? "" : Read(source);
  for (absl::string_view line :
       absl::StrSplit(content, '\n', absl::SkipEmpty())) {
    if (absl::EndsWith(line, "# network alias")) continue;
    const std::pair<std::string, std::string> words =
        absl::StrSplit(line, absl::MaxSplits(' ', 1));
    std::string& value = facts[absl::StrCat(target, ":", words.first)];
    absl::StrAppend(&value, value.empty() ? "" : " ", words.second);
  }
}

void ModelHost::AddTree(const std::string& path, const std::string& key,
                        Facts& facts) const {
  const auto directory = host_.files().Find(path, true);
  if (!directory.ok()) return;
  for (const auto& [name, node] : (*directory)->children) {
    const std::string below = absl::StrCat(key, "/", name);
    AddTree(absl::StrCat(path, "/", name), below, facts);
    if (!node->content.empty() && name != "stdout")
      facts[below] = node->content.substr(0, 100);
  }
}

}  // namespace quorate::scenarios
