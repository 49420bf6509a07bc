#include "core/cli/commands/settings_commands.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/http/url.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/hosts/files.h"
#include "core/hosts/setting_values.h"
#include "core/hosts/settings/catalog.h"

namespace quorate::cli::commands {
namespace {

constexpr char kSettingsUsage[] =
    R"(usage: mesos settings [list|set|unset|show|names] ...
example: mesos settings set haproxy.trusted_proxies=10.0.5.0/24

Manages the flags of the programs 'master', 'agent', 'marathon', 'chronos',
'haproxy' and 'dns' on all hosts, also on those that return or join later.

usage: mesos settings list
example: mesos settings list

Lists the stored values, and the hosts that differ. This is the default verb.

usage: mesos settings set [--host=HOST] PROGRAM.FLAG=VALUE...
example: mesos settings set haproxy.trusted_proxies=10.0.5.0/24

Changes flags. Every host checks the change first. Then the program restarts
host by host, while services keep running. The first failure undoes the change.
It goes on if the command is interrupted. The command exits with 3 if the change
was refused by a host or undone, or if a host's own file overrides it.

  --host=HOST  only for this host

usage: mesos settings unset [--host=HOST] PROGRAM.FLAG...
example: mesos settings unset haproxy.trusted_proxies

Removes stored values. The change proceeds as in 'mesos settings set'.

usage: mesos settings show [--host=HOST] [PREFIX]
example: mesos settings show --host=host2 haproxy

Prints each flag of the running programs with its source.

usage: mesos settings names
example: mesos settings names

Prints what can be set.
)";

constexpr char kLabelUsage[] = R"(usage: mesos label [list|set|unset] ...
example: mesos label set host2 disk=ssd zone=b

Manages the labels by which services choose hosts, as in the constraint
'node.labels.disk == ssd'. A change applies at once, to new instances; only a
service that runs on every host leaves a host that no longer matches.

usage: mesos label list
example: mesos label list

Lists the labels of the hosts. This is the default verb.

usage: mesos label set HOST KEY=VALUE...
example: mesos label set host2 disk=ssd zone=b

Adds or changes labels of a host. The label 'zone' is also the host's zone, and
instances are spread over zones.

usage: mesos label unset HOST KEY...
example: mesos label unset host2 disk

Removes labels from a host.
)";

constexpr io::Duration kSettingsPoll = std::chrono::milliseconds(500);
// A host that has taken the only master down brings it back within this time.
constexpr io::Duration kMaxLeaderlessTime = std::chrono::minutes(4);
constexpr io::Duration kMaxEncryptionWait = std::chrono::seconds(45);

struct SettingsOverview {
  static constexpr char kSubject[] = "the list of settings";
  using Record = std::map<std::string, std::string>;
  struct Difference {
    std::string message;
    std::string overridden;
    void Read(const client::Field& field) {
      field.Required("message", message);
      field.Required("overridden", overridden);
    }
  };
  std::string turn;
  std::vector<Record> settings;
  std::vector<Record> changes;
  std::vector<Difference> differences;

  void Read(const client::Field& field) {
    field.Required("turn", turn);
    field.Required("settings", settings);
    field.Required("changes", changes);
    field.Required("differences", differences);
  }
};

struct RunningFlagList {
  static constexpr char kSubject[] = "the list of flags";
  struct Flag {
    std::string name;
    std::string value;
    std::string origin;
    std::vector<std::string> hosts;
    void Read(const client::Field& field) {
      field.Required("name", name);
      field.Required("value", value);
      field.Required("source", origin);
      field.Required("hosts", hosts);
    }
  };
  std::vector<Flag> flags;
  std::vector<std::string> silent;

  void Read(const client::Field& field) {
    field.Required("flags", flags);
    field.Required("silent", silent);
  }
};

struct HostLabelList {
  static constexpr char kSubject[] = "the list of labels";
  std::map<std::string, settings::Values> labels;
  void Read(const client::Field& field) { field.Required("labels", labels); }
};

// Without `sets`, the words are only names, and the values are empty.
settings::Values AssignmentsOf(Session& session, bool sets,
                               const std::vector<std::string>& words) {
  settings::Values values;
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    if (sets == (equals == word.npos))
      session.FailUsage(absl::StrCat("expected ",
                                     sets ? "NAME=VALUE" : "only a name",
                                     " instead of '", Printable(word), "'"));
    if (!values
             .emplace(word.substr(0, equals),
                      sets ? word.substr(equals + 1) : "")
             .second)
      session.FailUsage(Printable(word.substr(0, equals)) + " is given twice");
  }
  return values;
}

json::Value SendAssignments(Session& session, const char* target,
                            const std::optional<std::string>& host, bool sets,
                            const settings::Values& values) {
  json::Value::Array names;
  for (const auto& [name, value] : values) names.emplace_back(name);
  json::Value::Object body;
  if (host) body["host"] = json::Value(*host);
  body[sets ? "set" : "unset"] =
      sets ? hosts::StringsJson(values) : json::Value(std::move(names));
  return session.Check(
      session.MasterJson({.method = "POST",
                          .target = target,
                          .headers = {{"Content-Type", "application/json"}},
                          .body = json::ToText(json::Value(std::move(body)))}));
}

client::Answer<SettingsOverview> AwaitOverview(Session& session) {
  const io::Instant deadline = session.clock().Now() + kMaxLeaderlessTime;
  while (true) {
    auto overview =
        session.AskMaster<SettingsOverview>({.target = "/ui/settings"});
    if (overview.ok()) return *std::move(overview);
    if (session.clock().Now() > deadline)
      session.Fail(absl::StrCat(
          overview.status().message(),
          "; the change goes on, and 'mesos settings' shows its outcome"));
    session.Sleep(kSettingsPoll);
  }
}

// Returns once the change has succeeded.
client::Answer<SettingsOverview> FollowSettingsChange(Session& session,
                                                      absl::string_view id) {
  session.SetOngoingWork(
      "the change goes on without this command; 'mesos settings' shows its "
      "outcome");
  for (std::string shown;; session.Sleep(kSettingsPoll)) {
    auto overview = AwaitOverview(session);
    const auto change = std::ranges::find_if(
        overview.changes, [id](auto& each) { return each["id"] == id; });
    if (change == overview.changes.end())
      session.Fail(
          "the masters no longer know this change; see 'mesos settings'");
    const std::string state = (*change)["state"];
    if (state == "done" || state == "failed") {
      for (const auto& each : overview.differences)
        session.Note(Printable(each.message));
      if (state == "done") return overview;
      session.Fail("the cluster keeps its earlier settings: " +
                       Printable((*change)["error"]),
                   Session::kFailed);
    }
    if (state != "checking" && overview.turn.empty()) continue;
    const std::string line =
        absl::StrCat(state, " the change on ",
                     state == "checking" ? "all hosts" : overview.turn);
    if (std::exchange(shown, line) != line) session.Progress(Printable(line));
  }
}

// The masters switch only when every agent has shown that it can encrypt.
void AwaitEncryption(Session& session) {
  const io::Instant deadline = session.clock().Now() + kMaxEncryptionWait;
  for (; session.clock().Now() < deadline; session.Sleep(kSettingsPoll)) {
    const auto network = session.MasterJson({.target = "/network"});
    if (network.ok() && (*network)["encrypted"].AsBool())
      return session.Progress("the cluster network is encrypted");
  }
  session.Fail(
      "the setting is stored, but traffic is not encrypted yet; 'mesos status' "
      "names the host that it waits for",
      Session::kFailed);
}

void ChangeSettings(Session& session, const std::optional<std::string>& host,
                    bool sets, const settings::Values& values) {
  const json::Value begun =
      SendAssignments(session, "/ui/settings", host, sets, values);
  auto overview = FollowSettingsChange(session, begun["id"].AsString());
  for (const auto& each : overview.differences) {
    if (values.contains(each.overridden))
      session.Fail(
          each.overridden + " is stored, but is not in force on every host",
          Session::kFailed);
  }
  for (auto& each : overview.settings) {
    if (!host && !each["host"].empty() && values.contains(each["name"]))
      session.Note(
          Printable(absl::StrCat(each["host"], " keeps its own ", each["name"],
                                 "; unset it with --host=", each["host"])));
  }
  if (bool on = false;
      values.contains(settings::kEncryptionName) &&
      flags::ParseValue(values.at(settings::kEncryptionName), &on).ok() && on)
    AwaitEncryption(session);
  session.Show(overview.source, {"The settings are changed."});
}

void ListSettings(Session& session) {
  auto overview = session.Check(
      session.AskMaster<SettingsOverview>({.target = "/ui/settings"}));
  Table table({{"SETTING"}, {"HOST"}, {"VALUE"}});
  for (auto& each : overview.settings)
    table.Add({each["name"], each["host"].empty() ? "all" : each["host"],
               each["value"]});
  std::vector<std::string> lines = table.Lines();
  if (!overview.changes.empty() && overview.changes.back()["state"] != "done") {
    auto& last = overview.changes.back();
    lines.push_back(Printable(absl::StrCat(last["state"], ": ", last["summary"],
                                           last["error"].empty() ? "" : ": ",
                                           last["error"])));
  }
  for (const auto& each : overview.differences)
    lines.push_back(Printable(each.message));
  session.Show(overview.source, lines);
}

void ShowRunningFlags(Session& session, const std::optional<std::string>& host,
                      const std::string& prefix) {
  constexpr size_t kMaxNamedHosts = 5;
  const auto list = session.Check(session.AskMaster<RunningFlagList>(
      {.target =
           absl::StrCat("/ui/settings?flags=", http::PercentEncode(prefix),
                        host ? "&host=" + http::PercentEncode(*host) : "")}));
  for (const std::string& name : list.silent)
    session.Note(Printable(name) +
                 " has not reported its flags; see mesos-renew there");
  if (list.flags.empty())
    session.Fail(
        absl::StrCat("no running program has a value whose name begins with '",
                     Printable(prefix), "'"));
  Table table({{"SETTING"}, {"HOSTS"}, {"SOURCE"}, {"VALUE"}});
  for (const auto& flag : list.flags) {
    table.Add({flag.name,
               flag.hosts.size() > kMaxNamedHosts
                   ? absl::StrCat(flag.hosts.size(), " hosts")
                   : absl::StrJoin(flag.hosts, ","),
               flag.origin, flag.value});
  }
  session.Show(list.source, table.Lines());
}

}  // namespace

void AddSettingsNotes(Session& session, Part& part) {
  const auto overview =
      session.AskMaster<SettingsOverview>({.target = "/ui/settings"});
  if (overview.ok()) {
    for (const auto& each : overview->differences)
      part.details.push_back("note: " + Printable(each.message));
  } else if (absl::IsUnavailable(overview.status()) ||
             absl::IsDeadlineExceeded(overview.status())) {
    // Other errors mean that this cluster or this user has no settings.
    part.details.push_back(
        absl::StrCat("settings are not shown: ", overview.status().message()));
  }
}

bool MayChooseSetting(Session& session, const std::string& name) {
  auto overview =
      session.AskMaster<SettingsOverview>({.target = "/ui/settings"});
  return overview.ok() &&
         std::ranges::none_of(overview->settings,
                              [&](auto& each) { return each["name"] == name; });
}

void ApplySetting(Session& session, const std::string& name,
                  const std::string& value) {
  const json::Value begun = SendAssignments(
      session, "/ui/settings", std::nullopt, /*sets=*/true, {{name, value}});
  FollowSettingsChange(session, begun["id"].AsString());
}

void ManageSettings(Session& session) {
  std::optional<std::string> host;
  session.AddFlag(&host, "host");
  const std::vector<std::string> words =
      session.Parse({kSettingsUsage, 0, 100});
  const std::string verb = words.empty() ? "list" : words[0];
  if ((verb == "set" || verb == "unset") && words.size() > 1)
    return ChangeSettings(session, host, verb == "set",
                          AssignmentsOf(session, verb == "set",
                                        {words.begin() + 1, words.end()}));
  if (verb == "show" && words.size() <= 2)
    return ShowRunningFlags(session, host, words.size() == 2 ? words[1] : "");
  if (words.size() > 1 || (verb != "list" && verb != "names"))
    session.FailUsage(
        "expected list, set NAME=VALUE, unset NAME, show or names");
  if (host) session.FailUsage("only set, unset and show take --host");
  if (verb == "list") return ListSettings(session);
  json::Value::Array names;
  for (const std::string& name : settings::SettingNames())
    names.emplace_back(name);
  session.Show(json::Value(std::move(names)), settings::SettingNames());
}

void ManageLabels(Session& session) {
  const std::vector<std::string> words = session.Parse({kLabelUsage, 0, 100});
  const std::string verb = words.empty() ? "list" : words[0];
  const bool changes = (verb == "set" || verb == "unset") && words.size() > 2;
  if (changes) {
    SendAssignments(session, "/ui/labels", words[1], verb == "set",
                    AssignmentsOf(session, verb == "set",
                                  {words.begin() + 2, words.end()}));
  } else if (verb != "list" || words.size() > 1) {
    session.FailUsage("expected list, set HOST KEY=VALUE or unset HOST KEY");
  }
  const auto list =
      session.Check(session.AskMaster<HostLabelList>({.target = "/ui/labels"}));
  Table table({{"HOST"}, {"LABELS"}});
  for (const auto& [host, labels] : list.labels) {
    if (!changes || host == words[1])
      table.Add({host, absl::StrJoin(labels, " ", absl::PairFormatter("="))});
  }
  session.Show(list.source, table.Lines());
}

}  // namespace quorate::cli::commands
