// When a request does not fit its object. See causes.h.

#include <algorithm>

#include "absl/strings/match.h"
#include "core/coordination/registry/registrar.h"
#include "core/marathon/state/state.h"
#include "core/protocol/client/causes.h"
#include "sim/user/model/backup_steps.h"
#include "sim/user/model/causes.h"
#include "sim/user/model/records.h"

namespace quorate::sim::stack::model {
namespace {

// The volumes that the command names, or all if it names none.
bool AnyVolumeOf(Model& m, const CommandLine& command,
                 const std::function<bool(const Volume&)>& fits) {
  return std::ranges::any_of(m.data.volumes, [&](const auto& each) {
    return (each.first.starts_with(command.subject) ||
            !command.subject.starts_with('/')) &&
           fits(each.second);
  });
}

bool HasCopyOf(Model& m, const std::string& prefix) {
  return std::ranges::any_of(HostsOfVolumes(m.stack), [&](const auto& each) {
    return each.first.starts_with(prefix);
  });
}

// The masters know the name of an agent only while they hear it.
bool HasAgent(Model& m, const registry::RegistryState& registry,
              const CommandLine& command) {
  for (const AgentNode* agent : m.stack.product.cluster.agents()) {
    if (command.Has(agent->ip().c_str()) && !m.IsInTouch(*agent)) return false;
  }
  return std::ranges::any_of(registry.admitted(), [&](const auto& each) {
    return command.Has(each.second.info().hostname().c_str()) &&
           (!command.Has("--reactivate") ||
            registry.deactivations().contains(each.first));
  });
}

// A deleted or replaced value is kept under a longer name.
bool HasSecret(const registry::RegistryState& registry,
               const CommandLine& command) {
  return std::ranges::any_of(registry.secrets(), [&](const auto& each) {
    return absl::StrContains(each.first, command.subject) &&
           (each.first == command.subject) !=
               command.Is("secret restore|secret purge");
  });
}

bool HasService(Model& m, const marathon::State& state,
                const CommandLine& command) {
  const marathon::Workload* const workload =
      state.FindWorkload(command.subject);
  if (command.Is("promote"))
    return workload != nullptr && workload->canary &&
           workload->canary->phase == marathon::Canary::Phase::kHeld;
  const Project& project = m.ProjectOf(command.scope);
  if (command.Is("start"))
    return project.commits.empty() && project.CanBeStarted();
  if (command.subject.starts_with('/') &&
      command.subject + "/" != command.scope)
    return state.catalog.FindSpec(command.subject) != nullptr;
  return std::ranges::any_of(kServices, [&](const char* name) {
    return state.catalog.FindSpec(command.scope + name) != nullptr;
  });
}

// False if the object is missing, or if the model knows none of its kind.
bool HasObject(Model& m, const CommandLine& command) {
  const marathon::State* const state = StateOfMarathon(m.stack);
  const registry::RegistryState* const registry = RegistryOf(m.stack);
  const store::State* const jobs = DurableRecordsOf(m.stack.product.chronos);
  if (command.Has(" 10.") || command.Has("=10.")) {
    if (registry == nullptr || !HasAgent(m, *registry, command)) return false;
    if (!command.subject.starts_with('/')) return true;
  }
  if (command.Has("--instance=")) return false;
  if (command.subject.empty() || command.Is("deploy|secret set")) return true;
  if (command.verb.starts_with("secret"))
    return registry != nullptr && HasSecret(*registry, command);
  if (m.jobs.contains(command.subject))
    return jobs != nullptr && jobs->contains("job/" + command.subject);
  if (state == nullptr || command.scope.empty() || command.scope == "/news/")
    return false;
  if (command.Is("volume cancel"))
    return std::ranges::any_of(
        VolumesInTransfer(m.stack), [&](const std::string& name) {
          return (name + "/").starts_with(command.subject + "/");
        });
  if (command.Is("volume unschedule"))
    return HasBackupSchedule(m.stack, command.subject);
  if (!command.verb.starts_with("volume") &&
      !absl::StrContains(command.subject, '-'))
    return HasService(m, *state, command);
  return m.ProjectOf(command.scope).open_commands == 0 &&
         AnyVolumeOf(m, command, [&](const Volume& each) {
           return !each.writer->ended && !each.may_be_missing &&
                  m.IsInTouch(*each.writer->host) && HasCopyOf(m, each.name) &&
                  !m.ProjectOf(each.app).halfway.contains(NameOf(each.app));
         });
}

bool NameIsTaken(Model& m, const CommandLine& command) {
  if (!command.verb.starts_with("volume"))
    return command.Is("user add|team add|secret restore");
  const size_t flag = command.text.find("--as=");
  const std::string name =
      flag == std::string::npos
          ? command.subject
          : command.text.substr(flag + 5,
                                command.text.find(' ', flag) - flag - 5);
  return HasCopyOf(m, name) || m.evidence.Now({Condition::kTransfer});
}

// A rollback that has an effect knows its target.
bool LacksVersion(Model& m, const CommandLine& command) {
  const Project& project = m.ProjectOf(command.scope);
  if (command.Is("files")) return !project.HasWorkedVersion();
  return command.Is("rollback") &&
         (command.scope == "/news/" || project.requests.empty() ||
          !project.requests.back().effect);
}

// A persistent volume's backups belong to one instance, and the volume may have
// got another one since. The backups of a service or a project are not known.
bool LacksBackup(Model& m, const CommandLine& command) {
  const auto volume = m.data.volumes.find(command.subject);
  return volume == m.data.volumes.end() || !HasBackup(volume->second) ||
         (volume->second.is_persistent && volume->second.found.size() > 1 &&
          command.Has("latest"));
}

bool IsInUse(Model& m, const CommandLine& command) {
  const Project& project = m.ProjectOf(command.scope);
  const auto has_lately = [&](const auto& attribute) {
    return project.HasLately([&](const std::string&, const Service& each) {
      return attribute(project.ReleaseOf(each));
    });
  };
  if (command.Is("delete"))
    return command.subject.ends_with("/db") &&
           has_lately([](auto& each) { return !each.needs_db.empty(); });
  // A kept version counts as a user.
  if (command.Is("secret delete"))
    return !command.Has("--force") &&
           std::ranges::any_of(project.releases, [](const auto& each) {
             return each.second.has_secret;
           });
  if (command.Is("run")) return true;  // Only the job's next start can tell.
  if (command.Is("drain"))
    return RegistryOf(m.stack) == nullptr ||
           RegistryOf(m.stack)->maintenance().ByteSizeLong() > 0;
  // The id of a service stands for several volumes.
  if (command.Is("volume restore"))
    return !m.data.volumes.contains(command.subject);
  return command.Is("volume delete") &&
         (!m.checks.IsCalmSince(m.step_began()) ||
          has_lately([](auto& each) { return each.reads_db; }) ||
          AnyVolumeOf(m, command, [&](const Volume& each) {
            return !each.writer->ended ||
                   project.HasLately([&](const std::string& name, auto&) {
                     return name == NameOf(each.app);
                   });
          }));
}

bool WouldLeaveData(Model& m, const CommandLine& command) {
  const Project& project = m.ProjectOf(command.scope);
  if (command.Has("--replace") || project.requests.empty()) return false;
  return project.MayDropMount(project.requests.back().effect) ||
         std::ranges::any_of(m.data.volumes, [&](const auto& each) {
           return each.first.starts_with(command.scope) &&
                  each.second.may_be_missing;
         });
}

bool WouldLoseData(Model& m, const CommandLine& command) {
  if (command.Is("volume restore"))
    return AnyVolumeOf(m, command, [&](const Volume& each) {
      // One replica alone would fall behind the others.
      return (each.replica > 0 && !command.Has("--force")) ||
             (!IsLatestClear(each) && !command.Has("--backup=2"));
    });
  if (command.Is("replace"))
    return AnyVolumeOf(m, command, [&](const Volume& each) {
      const Instances::List live = m.programs.Live(each.app);
      return m.ProjectOf(each.app)
                 .releases.at(each.writer->revision)
                 .has_primary ||
             std::ranges::none_of(live, [&](const Instance* other) {
               return other != each.writer && m.programs.Of(*other).works();
             });
    });
  if (!command.Is("drain|rebalance|volume move"))
    return WouldLeaveData(m, command);
  return (command.Has("--mark_gone") && !command.Has("_volumes") &&
          std::ranges::any_of(HostsOfVolumes(m.stack),
                              [&](const auto& each) {
                                return command.Has(each.second.c_str());
                              })) ||
         std::ranges::any_of(m.projects, [](const Project& each) {
           return !each.written_uploads.empty();
         });
}

}  // namespace

Codes RefusalsOf(Model& m, const CommandLine& command) {
  // A user without rights is not told what exists.
  if (!m.is_authorized())
    return {client::kForbiddenCode, client::kNotFoundCode};
  Codes codes;
  if (!HasObject(m, command))
    codes = {client::kNotFoundCode, client::kTooLateCode,
             client::kSupersededCode};
  if (NameIsTaken(m, command)) codes.insert(client::kExistsCode);
  // An app that exists cannot be brought back.
  if (command.Is("volume restore") && NameIsTaken(m, command) &&
      !command.Has("--backup") && !command.Has("--copy"))
    codes.insert("invalid");
  if (LacksVersion(m, command)) codes.insert(client::kNoVersionCode);
  if (LacksBackup(m, command)) codes.insert(client::kNoBackupCode);
  if (IsInUse(m, command))
    codes.insert({client::kInUseCode, "persistent-volume"});
  if (WouldLoseData(m, command))
    codes.insert({client::kLosesDataCode, "replaced-volume", "removed-mount",
                  "abandoned-volume", "deleted-volume", "written-files",
                  "needed-replica"});
  return codes;
}

}  // namespace quorate::sim::stack::model
