#include "sim/user/model/history.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/version.h"
#include "sim/user/model/edits.h"
#include "sim/user/model/observation.h"

namespace quorate::sim::stack::model {
namespace {

using Rules = specification::Project;
using RevisionStack = specification::Stack;

// The revisions that one command makes have the same time.
int64_t NumberOfRevision(const std::string& name, const json::Value& time) {
  const int64_t ms = marathon::ParseTimestamp(time.AsString())
                         .value_or(io::WallTime())
                         .time_since_epoch() /
                     1ms;
  return ms * std::ssize(kServices) +
         (std::ranges::find(kServices, name) - kServices);
}

// Each replica can get its own copy of an image's volume.
specification::Definition DefinitionOf(const Project& project,
                                       const std::string& name, int number) {
  specification::Definition definition = {number};
  if (!project.releases.contains(number)) return definition;
  const Release& release = project.releases.at(number);
  if (IsSingle(name, release) &&
      (release.storage != Storage::kImageVolume || release.has_canary))
    definition.max_replicas = 1;
  return definition;
}

// The stacks that end in each revision of one app, by the revision's number.
std::map<int64_t, RevisionStack> ReadRevisions(Project& project,
                                               const json::Value& app,
                                               Rules& rules) {
  KnownHistory& history = project.history;
  const std::string name = NameOf(app["id"].AsString());
  std::map<int64_t, RevisionStack> stacks;
  for (const json::Value& each :
       std::views::reverse(app["revisions"].items())) {
    const int64_t number = NumberOfRevision(name, each["revision"]);
    if (each["labels"].is_object()) {
      history.releases[number] = NumberIn(each["labels"]["RELEASE"].AsString());
    } else {
      history.unkept.insert(number);
    }
    specification::Revision revision = {
        number, DefinitionOf(project, name, history.releases[number]),
        static_cast<int>(each["replicas"].AsInt()),
        each["cause"].AsString() == "creation"};
    revision.definition.variant = NumberOfRevision(name, each["sameAs"]);
    stacks[number] = stacks[NumberOfRevision(name, each["parent"])];
    stacks[number].push_back(revision);
    rules.experience[number] = {each["outcome"].AsString() == "failed",
                                static_cast<int>(each["ran"].AsInt())};
    if (each["outcome"].AsString() == "worked") history.worked.insert(number);
    rules.last_revision = std::max(rules.last_revision, number);
  }
  return stacks;
}

Rules ShownRules(Project& project, const State& state, const json::Value& apps,
                 const json::Value& record) {
  Rules rules;
  std::map<std::string, std::map<int64_t, RevisionStack>> stacks;
  project.history.unkept.clear();
  project.history.worked.clear();
  for (const json::Value& app : apps.items()) {
    const std::string name = NameOf(app["id"].AsString());
    if (std::ranges::count(kServices, name) == 0) continue;
    stacks[name] = ReadRevisions(project, app, rules);
    rules.services[name] = {
        .stack = stacks[name][NumberOfRevision(name, app["current"])],
        .exists = !app["deleted"].AsBool(),
        .replicas = state.contains(name) ? state.at(name).replicas : 0,
        .stopped_with =
            static_cast<int>(record["stopped"][project.IdOf(name)].AsInt())};
  }
  rules.current = record["version"].AsInt();
  for (const json::Value& each : record["versions"].items()) {
    specification::Version& version = rules.versions[each["version"].AsInt()];
    version.previous = each["previous"].AsInt();
    version.is_interrupted = each["interrupted"].AsBool();
    for (const auto& [id, revision] : each["revisions"].members())
      version.stacks[NameOf(id)] =
          stacks[NameOf(id)][NumberOfRevision(NameOf(id), revision)];
  }
  return rules;
}

// Predicted revisions have other numbers than Marathon's, so none is printed.
std::string DescribeHistory(const Project& project, const Rules& rules) {
  std::string text = project.is_group ? "" : rules.History();
  for (const auto& [name, service] : rules.services) {
    if (!service.exists) continue;
    absl::StrAppend(&text, "\n", name, ":");
    for (const auto& each : std::views::reverse(service.stack)) {
      const specification::Experience& seen = rules.experience.at(each.number);
      absl::StrAppend(&text, " r", each.definition.release,
                      seen.has_failed ? " (failed)" : "");
      if (!IsOptional(name) && !project.is_group)
        absl::StrAppend(&text, " x", each.replicas, "/", seen.ran);
      if (each.is_first) break;
    }
  }
  return text;
}

// The history of one service after commands whose outcomes are open.
void CheckPermitted(Model& m, const Project& project, const std::string& name,
                    const Rules& shown) {
  const KnownHistory& history = project.history;
  const Rules& before = history.rules;
  const RevisionStack& stack = shown.services.at(name).stack;
  const std::string both =
      absl::StrCat(name, " in ", DescribeHistory(project, before),
                   "\nhas become ", DescribeHistory(project, shown));
  const auto is_new = [&](const specification::Revision& each) {
    return each.number > before.last_revision;
  };
  const auto first_new = std::ranges::find_if(stack, is_new);
  m.checks.Always("a command makes at most one revision of a service",
                  stack.end() - first_new <= project.open_commands, both);
  for (const auto& each : std::ranges::subrange(first_new, stack.end())) {
    m.checks.Always(
        "each revision comes from a command",
        each.definition.release == 0 ||
            project.HasLately([&](const std::string& id, const Service& asked) {
              return id == name && asked.release == each.definition.release;
            }),
        both);
  }
  const bool may_be_deleted = std::ranges::any_of(
      project.RecentStates(),
      [&](const State* each) { return !each->contains(name); });
  if (may_be_deleted || history.may_name_version || !before.Has(name)) return;
  const RevisionStack& earlier = before.services.at(name).stack;
  const auto [kept, left] = std::ranges::mismatch(
      stack, earlier, {}, &specification::Revision::number,
      &specification::Revision::number);
  const auto has_failed = [&](const specification::Revision& each) {
    return before.experience.at(each.number).has_failed;
  };
  // A project's rollback prefers an undone revision to failed ones.
  m.checks.Always(
      "an undone revision returns only by its name",
      kept == first_new || (history.may_roll_back && left != earlier.begin() &&
                            std::all_of(earlier.begin(), left, has_failed)),
      both);
  m.checks.Always(
      "only a rollback undoes a revision that has worked",
      history.may_roll_back || std::all_of(left, earlier.end(), has_failed),
      both);
}

bool HaveAllWorked(const Project& project, const Rules& rules) {
  return std::ranges::all_of(rules.services, [&](const auto& each) {
    return !each.second.exists ||
           project.history.worked.contains(each.second.revision().number);
  });
}

// These hold for any history. `had_worked` is from the last reading.
void CheckOutcomes(Model& m, const Project& project, const Rules& shown,
                   const std::set<int64_t>& had_worked) {
  const KnownHistory& history = project.history;
  const std::string text = DescribeHistory(project, shown);
  for (const auto& [number, seen] : shown.experience) {
    const int release = history.releases.at(number);
    m.checks.Always(
        "a revision that has worked stays so",
        history.worked.contains(number) || !had_worked.contains(number), "r",
        release, " in ", text);
    m.checks.Always("a revision that cannot work has not worked",
                    release == 0 || !history.worked.contains(number) ||
                        project.ContainerOf({release}).may_have_worked,
                    "r", release, " in ", text);
  }
  if (shown.current == 0) return;
  m.checks.Always("a version has worked once all its revisions have",
                  !HaveAllWorked(project, shown) ||
                      !shown.versions.at(shown.current).is_interrupted,
                  text);
}

// A service's definition also depends on other services, and on its count.
bool MayDifferBesideRelease(const Project& project, const Rules& rules,
                            const State& file, const std::string& name) {
  const State& state = project.state;
  const Release& release = project.ReleaseOf(file.at(name));
  const auto has_check = [&](const State& each) {
    return each.contains("db") &&
           project.ReleaseOf(each.at("db")).has_health_check;
  };
  // A rollback of db alone leaves the conditions of its dependants as they are.
  bool has_other_check = has_check(state) != has_check(file);
  // So does the rollback of a service to the time before a migration.
  bool has_other_migration =
      state.contains(kMigration) != file.contains(kMigration);
  for (const auto& [number, version] : rules.versions) {
    const auto own = version.stacks.find(name);
    has_other_migration |=
        own != version.stacks.end() && !own->second.empty() &&
        own->second.back().definition.release == file.at(name).release &&
        version.stacks.contains(kMigration) != file.contains(kMigration);
    const auto db = version.stacks.find("db");
    if (db == version.stacks.end() || db->second.empty()) continue;
    const int then = db->second.back().definition.release;
    has_other_check |=
        then != 0 &&
        project.releases.at(then).has_health_check != has_check(file);
  }
  const specification::Service& known = rules.services.at(name);
  return project.labelled_pods.contains(name) || release.is_built ||
         release.moves_tag ||
         (release.needs_db == "healthy" && has_other_check) ||
         has_other_migration ||
         (!project.is_group &&
          known.revision().replicas != file.at(name).replicas &&
          known.replicas == file.at(name).replicas);
}

// A service that a file omits runs until the last step of the deployment, which
// judges only the services that it keeps.
bool AwaitsRemoval(Model& m, const std::string& id) {
  const json::Value deployments = m.Ask("/v2/deployments");
  for (const json::Value& deployment : deployments.items()) {
    for (const json::Value& step : deployment["steps"].items()) {
      for (const json::Value& action : step["actions"].items()) {
        if (action["app"].AsString(action["pod"].AsString()) == id &&
            absl::StartsWith(action["action"].AsString(), "Stop"))
          return true;
      }
    }
  }
  return false;
}

}  // namespace

State StateOf(const specification::Project& rules) {
  State state;
  for (const auto& [name, service] : rules.services) {
    if (service.exists)
      state[name] = {service.revision().definition.release, service.replicas};
  }
  return state;
}

// The number of instances of an app is no part of its revisions.
bool PredictFile(const Project& project, const State& file, Rules& rules) {
  specification::File entries;
  for (const auto& [name, service] : file) {
    specification::FileEntry& entry = entries[name] = {
        DefinitionOf(project, name, service.release), service.replicas};
    if (!rules.Has(name)) continue;
    const specification::Revision& present = rules.services.at(name).revision();
    if (project.is_group) entry.replicas = present.replicas;
    if (present.definition.release != service.release) continue;
    if (MayDifferBesideRelease(project, rules, file, name)) return false;
    entry.definition = present.definition;
  }
  rules.Deploy(entries);
  for (const auto& [name, service] : file) rules.Scale(name, service.replicas);
  return true;
}

bool IsRestorable(const Project& project, const Rules& rules) {
  return std::ranges::none_of(rules.services, [&](const auto& each) {
    return each.second.exists &&
           project.history.unkept.contains(each.second.revision().number);
  });
}

void Predict(Model& m, Project& project, const Request& request) {
  std::optional<Rules>& rules = project.history.predicted;
  if (rules && !(HaveAllSucceeded(m, project) && request.predict(*rules)))
    rules.reset();
}

bool ReadHistory(Model& m, Project& project) {
  const State& shown = project.state;
  const json::Value apps =
      m.Ask("/v2/quorate/revisions/" + project.name + "?embed=labels")["apps"];
  const json::Value records =
      project.is_group
          ? apps
          : m.Ask("/v2/quorate/projects/" + project.name)["projects"];
  if (!apps.is_array() || !records.is_array()) return false;
  KnownHistory& history = project.history;
  const std::set<int64_t> had_worked = history.worked;
  Rules rules =
      ShownRules(project, shown, apps,
                 project.is_group ? json::Value() : records[size_t{0}]);
  m.checks.Always("a history ends with the present releases",
                  HaveSameReleases(StateOf(rules), shown), ToString(shown),
                  DescribeHistory(project, rules));
  if (m.stack.world.failure()) return false;
  CheckOutcomes(m, project, rules, had_worked);
  if (history.predicted && HaveAllSucceeded(m, project)) {
    const std::string found = DescribeHistory(project, rules);
    const std::string expected = DescribeHistory(project, *history.predicted);
    m.checks.Always("a history is as the specification predicts",
                    found == expected, found, "\ninstead of ", expected);
  } else {
    for (const auto& [name, service] : shown)
      CheckPermitted(m, project, name, rules);
  }
  history.rules = std::move(rules);
  // A revision that has not worked may do so at any time.
  history.predicted.reset();
  if (HaveAllWorked(project, history.rules)) history.predicted = history.rules;
  history.may_roll_back = history.may_name_version = false;
  return true;
}

void AwaitLateSuccesses(Model& m, Project& project) {
  const auto find_failed = [&]() -> std::string {
    for (const auto& [name, since] : project.steady) {
      if (!IsOneShot(name) && project.history.rules.HasFailed(name) &&
          project.state.at(name).replicas > 0 &&
          !project.IsDefective(project.state.at(name)) &&
          !AwaitsRemoval(m, project.IdOf(name)))
        return name + " in " + DescribeHistory(project, project.history.rules);
    }
    return "";
  };
  m.checks.Await("a service that serves has worked", 2min, [&] {
    if (!find_failed().empty()) Observe(m, project);
    return find_failed();
  });
}

}  // namespace quorate::sim::stack::model
