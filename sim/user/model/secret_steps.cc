// The user replaces, deletes, restores and purges the secrets of projects.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// Runs a command that gives new processes `value`, or no value if that is 0.
Exit SetValue(Model& m, Secret& secret, int value, const std::string& line) {
  if (m.is_authorized() && value != 0)
    secret.valid_until[value] = io::Instant::max();
  // The command of a first user may arrive before or after this one.
  const bool meets_other = std::exchange(secret.is_being_set, true);
  const Exit exit = m.Run(line, absl::StrCat(value));
  secret.is_being_set = meets_other;
  if (!m.is_authorized()) return exit;
  if (m.was_refused) return exit;
  // A request that has failed may still overtake a later one.
  secret.is_known = secret.is_known && exit.status.ok() && !meets_other;

  if (!secret.is_known) return exit;
  secret.current = value;
  for (auto& [each, until] : secret.valid_until) {
    if (each != value) until = std::min(until, m.now());
  }
  return exit;
}

int NextValue(const Secret& secret) {
  return secret.valid_until.rbegin()->first + 1;
}

bool ReplaceSecret(Model& m) {
  const std::string project = m.AnyProject().name;
  Secret& secret = m.secrets.at(project);
  const int former = secret.current;
  const std::string name = project + "/key";
  const Exit set = SetValue(m, secret, NextValue(secret), "secret set " + name);
  if (!set.status.ok() || !secret.is_known || former == 0) return true;
  // The warning has the command that undoes the change.
  const std::vector<std::string> parts =
      absl::StrSplit(set.output, absl::MaxSplits("'mesos ", 1));
  m.checks.Always("a replaced secret is kept", parts.size() == 2, set.output);
  if (parts.size() < 2) return true;
  const std::string undo = parts[1].substr(0, parts[1].find('\''));
  if (m.Chance(40)) m.Succeeds("secret rekey");
  if (m.Chance(40)) {
    SetValue(m, secret, former, undo);
    m.checks.Always("a replaced secret can be restored", !m.was_refused, undo);
  } else if (m.Chance(60) && m.Succeeds("secret purge " + name)) {
    m.checks.Always("a purged value is gone", !m.Succeeds(undo), undo);
  }
  return true;
}

bool IsUsed(const Project& project) {
  return project.open_commands == 0 &&
         std::ranges::any_of(project.state, [&](const auto& each) {
           return project.ReleaseOf(each.second).has_secret;
         });
}

// The UI leaves it to the master to find out whether a secret is in use.
bool PurgeUsedSecret(Model& m) {
  const Project& project = m.AnyProject();
  const Secret& secret = m.secrets.at(project.name);
  if (!IsUsed(project) || secret.current == 0 || !secret.is_known ||
      m.stack.faults.lasting())
    return false;
  if (m.Chance(60)) StallMarathons(m, m.Seconds(5, 20));
  const std::string name = project.name + "/key";
  m.Note("DELETE /secrets/" + name);
  const auto answer = m.stack.mesos.Master(
      {.method = "DELETE",
       .target = "/secrets/" + name + "?purge=true&unless_used=true"});
  // The master may wait longer for Marathon than the user does.
  if (absl::IsUnavailable(answer.status())) m.stack.world.RunFor(15s);
  const json::Value all = m.AskMaster("/secrets");
  m.checks.Always("a secret in use is not purged",
                  !answer.ok() && (all.is_null() ||
                                   absl::StrContains(json::ToText(all), name)),
                  name);
  return true;
}

// The secret stays deleted until the next checkpoint.
bool DeleteSecret(Model& m) {
  const std::string project = m.AnyProject().name;
  Secret& secret = m.secrets.at(project);
  if (secret.current == 0) return false;
  secret.deleted = secret.current;
  const std::string name = project + "/key";
  const Project& users = m.ProjectOf(project);
  const bool forces = m.Chance(60);
  const bool is_used = IsUsed(users);
  const Exit exit = SetValue(
      m, secret, 0, "secret delete " + name + (forces ? " --force" : ""));
  if (is_used && !forces)
    m.checks.Always("only --force deletes a secret in use", !exit.status.ok(),
                    exit.output);
  if (!m.is_authorized()) return true;
  m.Obstruct(Condition::kNoSecret, [&m, &secret, name] {
    if (!secret.is_known) {
      secret.is_known = true;
      SetValue(m, secret, NextValue(secret), "secret set " + name);
    } else if (secret.current == 0) {
      SetValue(m, secret, secret.deleted, "secret restore " + name);
    }
  });
  return true;
}

}  // namespace

// A rollback shows whether the earlier versions still have their values.
void CheckFileSecrets(Model& m) {
  if (m.Knob("steps-file-secrets") == 0) return;
  m.checks.Await("no secret of a service is collected", kPeriod, [&] {
    const std::string stored = json::ToText(m.AskMaster("/secrets"));
    const json::Value apps = m.Ask("/v2/apps");
    for (const json::Value& app : apps["apps"].items()) {
      const std::string name(app["secrets"]["secret1"]["source"].AsString());
      if (!absl::StrContains(stored, name)) return name;
    }
    return std::string();
  });
}

std::vector<Step> SecretSteps() {
  return {{"step-set-secret", 3, ReplaceSecret},
          {"step-purge-used-secret", 3, PurgeUsedSecret},
          {"step-delete-secret", 1, DeleteSecret}};
}

}  // namespace quorate::sim::stack::model
