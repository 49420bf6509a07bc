#include "core/cli/migration/progress/commands.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/json/copy.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/file/records.h"
#include "core/cli/migration/progress/host_steps.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::migration {
namespace {

using json::Value;

// It follows a master's redirect, and takes passwords from ~/.netrc.
constexpr char kCurl[] = "curl -fsSL --netrc-optional";
// Linux limits one argument of a program to 128 KiB.
constexpr size_t kMaxArgumentBytes = 100'000;

std::string ShellWords(const std::vector<std::string>& words) {
  return absl::StrJoin(words, " ", [](std::string* out, const auto& word) {
    out->append(ShellWord(word));
  });
}

// The first address is the one that answered.
std::string UrlOf(const Value& service, absl::string_view path) {
  const std::string list = client::As<Source>(service).address;
  return ShellWord(absl::StrCat(list.substr(0, list.find(',')), path));
}

std::string CurlJson(const char* method, const std::string& url,
                     absl::string_view data) {
  return absl::StrCat(kCurl, " -X ", method,
                      " -H 'Content-Type: application/json' ", url, " -d ",
                      ShellWord(data));
}

std::string SendJson(const char* method, const std::string& url,
                     const Value& body) {
  const std::string text = json::ToText(body);
  return text.size() <= kMaxArgumentBytes
             ? CurlJson(method, url, text)
             : absl::StrCat("printf %s ", ShellWord(text), " | ",
                            CurlJson(method, url, "@-"));
}

Value ObjectOf(const char* key, Value::Data data) {
  return Value(Value::Object{{key, Value(std::move(data))}});
}

// The --master of an agent. A password in --zk is not repeated.
std::string MastersOf(const Export& cluster) {
  auto flags = client::As<client::MasterState>(cluster.cluster).flags;
  for (const char* flag : {"masters", "zk"}) {
    const absl::string_view value = flags[flag];
    if (!value.empty() && !absl::StrContains(value, '@') &&
        !absl::StartsWith(value, "file:") && absl::StrContains(value, ':')) {
      return std::string(value);
    }
  }
  return absl::StrReplaceAll(client::As<Source>(cluster.cluster).address,
                             {{"http://", ""}, {"https://", ""}});
}

// Nothing if the cluster has no Marathon.
std::string MarathonFlag(const char* flag, const ClusterIndex& index) {
  const std::string address =
      client::As<Source>(index.cluster.marathon).address;
  return address.empty() ? "" : " " + ShellWord(absl::StrCat(flag, address));
}

std::vector<client::Window> WindowsWithout(const ClusterIndex& cluster,
                                           const std::string& host) {
  auto windows = client::AllAs<client::Window>(cluster.cluster.windows);
  for (client::Window& window : windows) {
    std::erase_if(window.machines, [&](const client::Machine& machine) {
      return cluster.IsMachineOf(machine, host);
    });
  }
  return windows;
}

std::string PostSchedule(const ClusterIndex& cluster,
                         const std::vector<client::Window>& windows) {
  Value::Array list;
  for (const client::Window& window : windows) {
    if (!window.machines.empty()) list.push_back(window.For(window.machines));
  }
  return SendJson("POST",
                  UrlOf(cluster.cluster.cluster, "/maintenance/schedule"),
                  ObjectOf("windows", std::move(list)));
}

}  // namespace

std::string ShellWord(absl::string_view text) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("%+,-./:=@_", c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) {
    return std::string(text);
  }
  if (std::ranges::all_of(text, absl::ascii_isprint)) {
    return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
  }
  std::string word = "$'";
  for (const char c : text) {
    word += is_plain(c)
                ? std::string(1, c)
                : absl::StrFormat("\\x%02x", static_cast<unsigned char>(c));
  }
  return word + "'";
}

std::string Commands::Mesos(std::vector<std::string> words) const {
  words.insert(words.end(), line_.flags.begin(), line_.flags.end());
  return "mesos " + ShellWords(words);
}

std::string Commands::Import(bool is_final) const {
  return Mesos({"migrate", "import", line_.file}) +
         (is_final ? " --final" : "");
}

std::string Commands::Scale(const std::string& app, int64_t count) const {
  return Mesos({"scale", app, absl::StrCat(count)});
}

std::string Commands::AdoptInstances(const std::string& host) const {
  return Mesos(
      {"migrate", "adopt-instances", migration_.current.AgentOn(host).id});
}

std::string Commands::Drain(const std::string& host) const {
  return Mesos({"drain", migration_.current.AgentOn(host).id});
}

std::string Commands::SwitchJobs(bool back) const {
  std::vector<std::string> words = {"migrate", "jobs", line_.file};
  if (back) words.emplace_back("--back");
  words.insert(words.end(), line_.old_flags.begin(), line_.old_flags.end());
  return Mesos(std::move(words));
}

std::string Commands::StopTasks(const ClusterIndex& cluster,
                                const std::vector<std::string>& ids) const {
  Value::Array list;
  for (const std::string& id : ids) list.emplace_back(id);
  return SendJson(
      "POST", UrlOf(cluster.cluster.marathon, "/v2/tasks/delete?scale=true"),
      ObjectOf("ids", std::move(list)));
}

std::string Commands::ScaleOld(const std::string& app, int64_t count) const {
  const bool is_pod = migration_.old.App(app).is_pod;
  const std::string url =
      UrlOf(migration_.old.cluster.marathon,
            (is_pod ? "/v2/pods" : "/v2/apps") + client::IdPath(app));
  if (!is_pod) return SendJson("PUT", url, ObjectOf("instances", count));
  // A pod is replaced as a whole, and its definition may hold secrets.
  return absl::StrCat(kCurl, " ", url, " | jq '.scaling.instances = ", count,
                      "' | ", CurlJson("PUT", url, "@-"));
}

std::string Commands::PostToOldMaster(const char* path,
                                      const Value& body) const {
  return SendJson("POST", UrlOf(migration_.old.cluster.cluster, path), body);
}

std::string Commands::SetActive(const std::string& host, bool active) const {
  const std::string call = active ? "reactivate_agent" : "deactivate_agent";
  const Value id = With({}, "value", Value(migration_.old.AgentOn(host).id));
  return PostToOldMaster(
      "/api/v1", With(ObjectOf("type", absl::AsciiStrToUpper(call)), call,
                      With({}, "agent_id", id)));
}

Value Commands::MachineOf(const std::string& host) const {
  return With(ObjectOf("hostname", host), "ip",
              Value(migration_.old.AgentOn(host).Ip()));
}

std::string Commands::Schedule(const std::string& host, bool from_now) const {
  std::vector<client::Window> windows = WindowsWithout(migration_.old, host);
  if (from_now) {
    const int64_t start =
        static_cast<int64_t>(migration_.old.cluster.time) * 1'000'000'000;
    windows.push_back(client::As<client::Window>(With(
        ObjectOf("machine_ids", Value::Array{MachineOf(host)}),
        "unavailability", With({}, "start", ObjectOf("nanoseconds", start)))));
  }
  return PostSchedule(migration_.old, windows);
}

std::string Commands::RestoreWindow(const std::string& host,
                                    const client::Window& exported) const {
  std::vector<client::Window> windows = WindowsWithout(migration_.old, host);
  const auto same = std::ranges::find_if(windows, [&](const auto& window) {
    return window.start_ns == exported.start_ns &&
           window.duration_ns == exported.duration_ns;
  });
  if (same == windows.end()) {
    windows.push_back(exported);
  } else {
    std::ranges::copy(exported.machines, std::back_inserter(same->machines));
  }
  return PostSchedule(migration_.old, windows);
}

std::string Commands::Unschedule(const std::string& host) const {
  return PostSchedule(migration_.current,
                      WindowsWithout(migration_.current, host));
}

std::string Commands::MachineDown(const std::string& host) const {
  return PostToOldMaster("/machine/down", Value(Value::Array{MachineOf(host)}));
}

std::string Commands::AgentFlag(const std::string& host,
                                const char* name) const {
  if (!migration_.file.agents.contains(host)) return "";
  const std::string id = migration_.file.AgentOn(host).id;
  for (const Value& record : migration_.file.cluster.servers) {
    auto server = client::As<ServerRecord>(record);
    if (server.agent_id == id) return server.flags[name];
  }
  return "";
}

std::string Commands::WorkDirFlag(const std::string& host) const {
  const std::string path = AgentFlag(host, "work_dir");
  return path.empty()
             ? R"(--work_dir="${WORK_DIR:?set it to the work_dir of the agent}")"
             : ShellWord(absl::StrCat("--work_dir=", path));
}

std::string Commands::RepeatFlag(const std::string& host,
                                 const char* name) const {
  // Mesos shows the text of a file:// value, with its line breaks.
  std::string value(absl::StripAsciiWhitespace(AgentFlag(host, name)));
  if (value.empty()) return "";
  if (const auto list = json::Parse(value); list.ok() && list->is_array())
    value = json::ToText(*list);
  return " " + ShellWord(absl::StrCat("--", name, "=", value));
}

std::string Commands::AdoptCommand(const std::string& host) const {
  return absl::StrCat("mesos migrate adopt-agent ", WorkDirFlag(host),
                      RepeatFlag(host, "resources"),
                      RepeatFlag(host, "default_role"), " ",
                      ShellWord("--hostname=" + host),
                      MarathonFlag("--marathon=", migration_.current));
}

std::string Commands::ReturnCommand(const std::string& host) const {
  // The operator's file is on another machine.
  const bool has_login = std::ranges::any_of(
      line_.old_flags,
      [](const auto& flag) { return absl::StrContains(flag, "credential="); });
  const char* login =
      has_login ? R"( --from_credential="${FROM_CREDENTIAL:?set it to a file}")"
                : "";
  return absl::StrCat("mesos migrate return-agent ", WorkDirFlag(host),
                      RepeatFlag(host, "runtime_dir"),
                      MarathonFlag("--from_marathon=", migration_.old), login,
                      MarathonFlag("--marathon=", migration_.current));
}

std::vector<std::string> Commands::CheckAdoption(
    const std::string& host) const {
  return CheckQuoratePackage(ShellWord(MastersOf(migration_.current.cluster)),
                             AdoptCommand(host) + " --precheck");
}

std::vector<std::string> Commands::CheckReturn(const std::string& host) const {
  return CheckMesosPackage(ReturnCommand(host) + " --precheck");
}

std::vector<std::string> Commands::AdoptAgent(const std::string& host) const {
  return InstallQuorate(ShellWord(MastersOf(migration_.current.cluster)),
                        AdoptCommand(host));
}

std::vector<std::string> Commands::ReturnAgent(const std::string& host) const {
  std::vector<std::string> commands = ReinstallMesos(ReturnCommand(host));
  const auto& down = migration_.old.down_machines;
  if (const auto machine = down.find(host); machine != down.end()) {
    // The master refuses this for a machine that is already up.
    commands.push_back(absl::StrCat(
        "machines=$(", kCurl, " ",
        UrlOf(migration_.old.cluster.cluster, "/maintenance/status"),
        ") && if grep -qF ", ShellWord(json::ToText(Value(host))),
        R"( <<<"$machines"; then )",
        PostToOldMaster("/machine/up", Value(Value::Array{*machine->second})),
        "; fi"));
  }
  commands.emplace_back("systemctl start mesos-slave");
  return commands;
}

}  // namespace quorate::migration
