// Days or months pass, and nobody looks after the cluster. This is the last
// step of a run, since it ends the invariants about kept copies, backups and
// logins.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/copy.h"
#include "core/master/state/cluster.h"
#include "core/security/auth/access_token.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/reports.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// The values of the knob steps-skip-away.
enum class Absentee { kNobody, kHost, kAgent, kMarathon, kChronos };

// One timer may start the next, so the time passes in several parts.
constexpr int kPartsOfSkip = 3;

// Returns when the master has noticed the absence.
void SendAway(Model& m, Absentee who) {
  using enum Absentee;
  Product& product = m.stack.product;
  if (who == kMarathon || who == kChronos) {
    for (Node* each :
         (who == kMarathon ? product.marathon : product.chronos).instances()) {
      m.Note(each->name() + " stays down");
      m.stack.faults.KillUntilEnd(*each);
    }
    return m.stack.world.RunFor(5s);
  }
  const MasterNode* const leader = product.cluster.Leader();
  if (who == kNobody || leader == nullptr) return;
  // A new leader would wait ten minutes for the agent.
  std::vector<AgentNode*> agents = product.cluster.agents();
  std::erase_if(agents, [&](auto* each) { return each->ip() == leader->ip(); });
  AgentNode* const agent = m.OneOf(agents);
  const std::string id = agent->id();
  m.stack.faults.Hold({agent, who == kHost ? Faults::Lasting::kPowerOff
                                           : Faults::Lasting::kDead});
  Freeze(m);
  m.checks.Await("a lost agent becomes unreachable", 15min, [&] {
    MasterNode* const master = product.cluster.Leader();
    return master != nullptr &&
                   master->role()->cluster().FindAgent(id) == nullptr
               ? ""
               : id;
  });
  // Marathon may yet replace the instances that it has waited for.
  for (Project& project : m.projects) m.Disturb(project);
}

Instances::List SteadyProcesses(Model& m) {
  Instances::List all;
  for (const auto& [id, process] : m.programs.running) {
    const std::string& app = process.instance->app;
    if (m.ProjectOf(app).steady.contains(NameOf(app)) &&
        !IsOneShot(NameOf(app)))
      all.push_back(process.instance);
  }
  return all;
}

std::string NewTokenFor(Model& m, io::Duration lifetime) {
  const auto answer = m.stack.mesos.Master(
      {.method = "POST",
       .target = "/tokens",
       .body = absl::StrCat(R"({"lifetime_seconds": )", lifetime / 1s, "}")});
  m.checks.Always("an administrator gets a token", answer.ok(),
                  answer.status().message());
  return std::string(json::Parse(answer.value_or(""))
                         .value_or(json::Value())["token"]
                         .AsString());
}

void CheckNoticeOfToken(Model& m, const std::string& token, bool is_due) {
  const std::string own = std::exchange(m.stack.mesos.login, "Bearer " + token);
  const Exit exit = m.stack.mesos.Run("secret list");
  m.stack.mesos.login = own;
  m.checks.Always("a token is announced in the last fifth of its life",
                  exit.status.ok() &&
                      absl::StrContains(exit.output, "login expires") == is_due,
                  exit.output);
}

}  // namespace

void SkipDays(Model& m) {
  const int days = m.Knob("steps-skip-days");
  if (days == 0 || m.stack.world.failure()) return;
  const io::Duration time = std::chrono::days(days);
  m.BeginStep(m.stack.world.NewRandom("skipped days"), /*is_careful=*/true);
  const std::string ending = NewTokenFor(m, time + time / 5);
  const std::string lasting = NewTokenFor(m, time + time / 3);
  Instances::List steady = SteadyProcesses(m);
  SendAway(m, static_cast<Absentee>(m.Knob("steps-skip-away")));
  std::erase_if(steady, [](auto* each) { return each->ended.has_value(); });

  m.Note(absl::StrCat(days, " days pass"));
  for (int part = 0; part < kPartsOfSkip; ++part) {
    for (Node* node : m.stack.product.nodes)
      node->SkipTime(time / kPartsOfSkip);
    m.stack.world.RunFor(15s);
  }
  for (const Instance* each : steady)
    m.checks.Always("no timer ends a service", !each->ended, each->ToString());
  if (m.checks.is_calm()) {
    CheckProblems(m);
  } else {
    m.checks.Await("an absent framework stays a problem", kPeriod, [&] {
      return m.stack.product.webhook.Fires("framework_down") ? "" : "no alert";
    });
  }

  for (auto& [name, volume] : m.data.volumes) volume.replaced.clear();
  Checkpoint(m);
  CheckNoticeOfToken(m, ending, true);
  CheckNoticeOfToken(m, lasting, false);
  m.checks.Await("only a long token that ends is a problem", kPeriod, [&] {
    const std::string list =
        json::ToText(m.AskMaster("/ui/problems?fresh=true&notices=true"));
    const auto has = [&](const std::string& token) {
      return absl::StrContains(list, auth::TokenIdOf(crypto::Sha256(token)));
    };
    return has(ending) == (days >= 6) && !has(lasting) ? "" : list;
  });
  if (m.Knob("steps-laws") != 0) UseWhatWasKept(m);
}

}  // namespace quorate::sim::stack::model
