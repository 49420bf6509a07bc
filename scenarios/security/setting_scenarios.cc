#include "scenarios/security/setting_scenarios.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/coordination/registry/registrar.h"
#include "core/hosts/setting_values.h"
#include "scenarios/scenario.h"
#include "sim/user/shell/model_tls.h"

namespace quorate::scenarios {
namespace {

using hosts::Role;
using sim::JoinedCluster;
using sim::JoinedHost;

constexpr char kAgentSetting[] = "agent.docker_registry";
constexpr char kMasterSetting[] = "master.cluster";

http::Request SetRequest(const char* target, const std::string& name,
                         const std::string& value,
                         const std::string& host = "") {
  json::Value::Object body = {{"set", hosts::StringsJson({{name, value}})}};
  if (!host.empty()) body["host"] = json::Value(host);
  return {.method = "POST",
          .target = target,
          .body = json::ToText(json::Value(body))};
}

json::Value AskUntilAnswered(JoinedCluster& c, const http::Request& request) {
  http::Response answer;
  c.Repeat("the operator calls " + request.target, [&] {
    answer = c.Ask(request);
    return answer.status == 200 ? absl::OkStatus()
                                : absl::UnavailableError(answer.body);
  });
  return json::Parse(answer.body).value_or(json::Value());
}

json::Value LastChangeOf(const json::Value& overview) {
  const auto& changes = overview["changes"].items();
  return changes.empty() ? json::Value() : changes.back();
}

// Returns the overview.
json::Value AwaitEndOfChange(JoinedCluster& c) {
  json::Value overview;
  c.Repeat("the change of settings ends", [&] {
    overview = AskUntilAnswered(c, {.target = "/ui/settings"});
    const std::string state(LastChangeOf(overview)["state"].AsString("done"));
    return state == "done" || state == "failed"
               ? absl::OkStatus()
               : absl::UnavailableError(json::ToText(overview));
  });
  return overview;
}

// Returns the error, which is empty after a success.
std::string SetAndWait(JoinedCluster& c, const char* name, const char* value,
                       const std::string& host = "") {
  AskUntilAnswered(c, SetRequest("/ui/settings", name, value, host));
  return std::string(LastChangeOf(AwaitEndOfChange(c))["error"].AsString());
}

// The value with which the program runs, or an empty string.
std::string RunningValue(JoinedHost& host, const std::string& name) {
  const auto unit =
      name == kMasterSetting ? JoinedHost::kMaster : JoinedHost::kAgent;
  const std::string text = settings::ParseValues(
      host.running_flags[unit])["--" + name.substr(name.find('.') + 1)];
  return text.substr(0, text.find(' '));
}

std::string ZoneOfAgent(JoinedCluster& c, JoinedHost& host) {
  const json::Value list = AskUntilAnswered(c, {.target = "/slaves"});
  for (const json::Value& agent : list["slaves"].items()) {
    if (agent["hostname"].AsString() == host.ip())
      return std::string(
          agent["domain"]["fault_domain"]["zone"]["name"].AsString());
  }
  return "no agent";
}

void GrowToFour(JoinedCluster& c) {
  for (const Role role : {Role::kMaster, Role::kMaster, Role::kAgent})
    c.Add(role);
  c.AwaitHealthy();
}

// No two hosts are on trial at once. A host that was off or joins later
// follows.
SCENARIO(Settings, AChangeReachesEveryHostInTurn) {
  JoinedCluster c(world);
  GrowToFour(c);
  world.AfterEachEvent([&] {
    const auto on_trial = [](JoinedHost* host) {
      return !sim::HostFile(*host, "host/settings.undo").empty();
    };
    if (std::ranges::count_if(c.members(), on_trial) > 1)
      world.Fail("two hosts try settings at once");
  });
  JoinedHost& off = *c.members().back();
  off.LosePower();
  EXPECT_NOW(SetAndWait(c, kMasterSetting, "blue").empty());
  EXPECT_NOW(SetAndWait(c, kAgentSetting, "own", "host2").empty());
  EXPECT_NOW(SetAndWait(c, kAgentSetting, "all").empty());
  for (JoinedHost* host : c.Masters()) {
    EXPECT_NOW(RunningValue(*host, kMasterSetting) == "blue");
    EXPECT_NOW(RunningValue(*host, kAgentSetting) ==
               (host->name() == "host2" ? "own" : "all"));
  }
  EXPECT_NOW(AwaitEndOfChange(c)["differences"][size_t{0}]["host"].AsString() ==
             "host4");
  off.StartUnits();
  JoinedHost& late = c.Add(Role::kMaster);
  AwaitSettings(world, c);
  EXPECT_NOW(RunningValue(off, kAgentSetting) == "all");
  EXPECT_NOW(RunningValue(late, kMasterSetting) == "blue");
}

// A refused value restarts nothing, and one that fails on the third host is
// taken back from the first two.
SCENARIO(Settings, TheFirstFailureUndoesAChange) {
  JoinedCluster c(world);
  GrowToFour(c);
  JoinedHost& first = *c.members().back();
  const std::string before = first.running_flags[JoinedHost::kAgent];
  for (const http::Request& bad :
       {SetRequest("/ui/settings", "agent.recover", "cleanup"),
        SetRequest("/ui/settings", "master.agent_ping_timeout", "1ms"),
        SetRequest("/ui/settings", kAgentSetting, "a\nagent.recover=cleanup"),
        SetRequest("/ui/settings", kAgentSetting, "a", "host9"),
        SetRequest("/ui/settings", kMasterSetting, "a", "host1"),
        SetRequest("/ui/labels", "quorate_host", "host2", "host1"),
        SetRequest("/ui/labels", "disk", "a;b", "host1")}) {
    EXPECT_NOW(c.Ask(bad).status == 400);
  }
  EXPECT_NOW(
      c.Ask(SetRequest("/ui/settings", kAgentSetting, "a"), "guest").status ==
      403);
  EXPECT_NOW(
      absl::StrContains(SetAndWait(c, kAgentSetting, "invalid"), "is invalid"));
  EXPECT_NOW(first.running_flags[JoinedHost::kAgent] == before);
  EXPECT_NOW(
      SetAndWait(c, kAgentSetting, "hangs-on-host3").starts_with("host3: "));
  EXPECT_NOW(first.running_flags[JoinedHost::kAgent] != before);
  EXPECT_NOW(
      SetAndWait(c, kMasterSetting, "hangs-on-host3").starts_with("host3: "));
  for (JoinedHost* host : c.members()) {
    EXPECT_NOW(RunningValue(*host, kAgentSetting).empty());
    EXPECT_NOW(RunningValue(*host, kMasterSetting).empty());
  }
  c.AwaitHealthy();
  c.Masters().back()->LosePower();
  EXPECT_NOW(
      absl::StrContains(SetAndWait(c, kMasterSetting, "blue"), "quorum"));
}

// A host needs no leader to go back, also after a power cut during its trial.
SCENARIO(Settings, TheOnlyMasterGoesBackByItself) {
  JoinedCluster c(world);
  JoinedHost& host = *c.members().front();
  EXPECT_NOW(SetAndWait(c, kMasterSetting, "blue").empty());
  EXPECT_NOW(absl::StrContains(SetAndWait(c, kMasterSetting, "hangs"),
                               "no master leads"));
  AskUntilAnswered(c, SetRequest("/ui/settings", kMasterSetting, "hangs"));
  EXPECT_NOW(world.RunUntil(
      [&] { return RunningValue(host, kMasterSetting) == "hangs"; }, 1min));
  c.PowerOff(1min);
  AwaitSettings(world, c);
  EXPECT_NOW(RunningValue(host, kMasterSetting) == "blue");
}

// A host that cannot take a stored value keeps working, and is reported.
SCENARIO(Settings, AHostThatCannotFollowIsNamed) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  host.LosePower();
  EXPECT_NOW(SetAndWait(c, kAgentSetting, "hangs-on-host2").empty());
  host.StartUnits();
  c.Repeat("the host is reported", [&] {
    return AwaitEndOfChange(c)["differences"][size_t{0}]["failed"].AsBool()
               ? absl::OkStatus()
               : absl::UnavailableError("it is not");
  });
  c.AwaitHealthy();
  EXPECT_NOW(SetAndWait(c, kAgentSetting, "good").empty());
  EXPECT_NOW(RunningValue(host, kAgentSetting) == "good");
}

// Only a host that is off may miss a change that is reported as done.
SCENARIO(Settings, AHostThatRunsWithoutItsRenewerFailsAChange) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  sim::Process* const renewer = host.process(JoinedHost::kRenewer);
  REQUIRE_NOW(renewer != nullptr);
  renewer->Pause();
  EXPECT_NOW(SetAndWait(c, kMasterSetting, "blue").empty());
  EXPECT_NOW(SetAndWait(c, kAgentSetting, "a").starts_with("host2 runs, but"));
  EXPECT_NOW(RunningValue(*c.members().front(), kAgentSetting).empty());
  host.LosePower();
  EXPECT_NOW(SetAndWait(c, kAgentSetting, "a").empty());
}

SCENARIO(Settings, AChangeAndAMastersRemovalTakeTurns) {
  JoinedCluster c(world);
  GrowToFour(c);
  AskUntilAnswered(c, SetRequest("/ui/settings", kMasterSetting, "hangs"));
  c.Remove(*c.Masters().back());
  EXPECT_NOW(
      LastChangeOf(AskUntilAnswered(c, {.target = "/ui/settings"}))["state"]
          .AsString() == "failed");
  c.AwaitHealthy();
  JoinedHost& next = *c.Masters().back();
  sim::Process* const agent = next.process(JoinedHost::kAgent);
  REQUIRE_NOW(agent != nullptr);
  agent->Pause();  // This holds up its drain.
  c.Ask({.method = "POST",
         .target = "/maintenance/drains",
         .body = absl::StrCat(R"({"leave": ")", next.name(), "\"}")});
  EXPECT_NOW(absl::StrContains(
      c.Ask(SetRequest("/ui/settings", kMasterSetting, "blue")).body,
      "is leaving"));
}

// A label needs no restart, outlasts one, and ends with its host.
SCENARIO(Settings, ALabelAppliesAtOnce) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  for (const char* zone : {"a", "b"}) {
    AskUntilAnswered(c, SetRequest("/ui/labels", "zone", zone, "host2"));
    EXPECT_NOW(ZoneOfAgent(c, host) == zone);
  }
  c.PowerOff(1min);
  c.AwaitHealthy();
  EXPECT_NOW(ZoneOfAgent(c, host) == "b");
  c.Remove(host);
  world.RunFor(5s);
  EXPECT_NOW(!c.members().front()->master()->registry().network().contains(
      "label/host2"));
}

}  // namespace

void BeginRandomChange(JoinedCluster& c, io::Random& random) {
  const std::string good = absl::StrCat("v", random.Below(1000));
  const JoinedHost& host = *c.members()[random.Below(c.members().size())];
  AskUntilAnswered(c, SetRequest("/ui/labels", "zone", good,
                                 host.identity->enrollment.name));
  const std::vector<std::string> values = {good, good, good, "invalid",
                                           "hangs"};
  const char* name = random.Below(2) == 0 ? kAgentSetting : kMasterSetting;
  AskUntilAnswered(
      c, SetRequest("/ui/settings", name, values[random.Below(values.size())]));
}

void AwaitSettings(sim::World& world, JoinedCluster& c) {
  const json::Value overview = AwaitEndOfChange(c);
  std::map<std::string, settings::Values> stored;  // By host; "" for all.
  const json::Value last = LastChangeOf(overview);
  bool lost = last["state"].AsString() == "done";
  for (const json::Value& each : overview["settings"].items()) {
    const std::string name(each["name"].AsString());
    const std::string value(each["value"].AsString());
    if (value == "hangs" || value == "invalid")
      world.Fail("a wrong value is stored for " + name);
    lost &=
        last["summary"].AsString() != absl::StrCat("set ", name, "=", value);
    stored[std::string(each["host"].AsString())][name] = value;
  }
  if (lost) world.Fail("a change of settings has succeeded, and is not stored");
  const json::Value labels = AskUntilAnswered(c, {.target = "/ui/labels"});
  c.Repeat("all hosts have the stored settings", [&] {
    for (JoinedHost* host : c.members()) {
      if (!host->has_power()) continue;
      settings::Values wanted = stored[host->identity->enrollment.name];
      wanted.insert(stored[""].begin(), stored[""].end());
      if (host->role != Role::kMaster) wanted.erase(kMasterSetting);
      if (RunningValue(*host, kAgentSetting) != wanted[kAgentSetting] ||
          RunningValue(*host, kMasterSetting) != wanted[kMasterSetting] ||
          ZoneOfAgent(c, *host) !=
              labels["labels"][host->identity->enrollment.name]["zone"]
                  .AsString())
        return absl::UnavailableError(host->name() + " differs");
    }
    const json::Value now = AwaitEndOfChange(c);
    return now["turn"].AsString().empty()
               ? absl::OkStatus()
               : absl::UnavailableError(json::ToText(now));
  });
}

}  // namespace quorate::scenarios
