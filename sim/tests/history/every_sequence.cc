// Compares the history that Marathon records of its changes with
// sim/user/specification, for every sequence of six commands.

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/catalog/draft.h"
#include "core/marathon/projects/records/changes.h"
#include "core/marathon/projects/records/project_codec.h"
#include "core/marathon/projects/records/versions.h"
#include "core/marathon/state/storage/codec.h"
#include "sim/user/specification/project.h"

namespace quorate::marathon {
namespace {

namespace spec = sim::specification;

constexpr char kProject[] = "/p";

std::string IdOf(const std::string& name) {
  return absl::StrCat(kProject, "/", name);
}

// A definition has only the number of its release.
RunSpec Definition(const std::string& name, int release, int instances) {
  return {.id = IdOf(name),
          .instances = instances,
          .labels = {{"QUORATE_COMPOSE_SERVICE", name}},
          .body = App{.cmd = absl::StrCat(release)}};
}

// Makes the changes that the routes make, and records them with the code of the
// engine's observer. It only stands in for the deployments, which run alone and
// end at once.
class Transitions {
 public:
  int Deploy(const spec::File& file, spec::Fate fate) {
    Draft draft(catalog_, Tick());
    for (const std::string& id : Ids()) draft.RemoveSpec(id);
    for (const auto& [name, entry] : file)
      EXPECT_TRUE(
          draft.Put(Definition(name, entry.definition.release, entry.replicas))
              .ok());
    Change change = std::move(draft).Finish().value();
    change.declares_replicas = true;
    const std::set<std::string> moved = Submit(change, Kind::kFiles);
    if (fate == spec::Fate::kWork) return Succeed(moved);
    for (const auto& [id, entry] : change.specs) {
      if (entry.after) MarkFailed(trees_.at(id), trees_.at(id).head);
    }
    if (fate == spec::Fate::kAreRolledBack)
      Apply(Revert(catalog_, change, Tick(),
                   std::bind_front(RevisionOf, std::cref(trees_)))
                .value());
    Settle();
    return spec::kFailed;
  }

  int Scale(const std::string& name, int instances) {
    return ScaleTo({{IdOf(name), instances}}, Kind::kEdit);
  }

  int Stop() {
    InstanceCounts counts;
    for (const std::string& id : Ids()) counts[id] = 0;
    return ScaleTo(counts, Kind::kStop);
  }

  int Start() { return ScaleTo(project().stopped, Kind::kStart); }

  int Delete(const std::string& name) {
    const absl::StatusOr<Change> change = Remove(catalog_, IdOf(name), Tick());
    if (!change.ok()) return spec::kRefused;
    Submit(*change, Kind::kEdit);
    return Settle();
  }

  int ServeLate() {
    std::set<std::string> ids = Ids();
    std::erase_if(ids,
                  [&](const auto& id) { return trees_.at(id).instances == 0; });
    return Succeed(ids);
  }

  int RollBack(const std::string& name) {
    const RevisionTree& tree = trees_.at(IdOf(name));
    const std::vector<RevisionId> targets = RollbackTargetsOf(tree);
    if (targets.empty()) return spec::kRefused;
    const int count = InstancesAfterRollback(tree, targets[0], tree.instances);
    Restore(Draft(catalog_, Tick()), {{IdOf(name), {targets[0], count}}},
            {VersionToRestore::kOneService});
    return Settle();
  }

  int RollBack() {
    const auto previous = PreviousVersion(project(), trees_, Ids());
    return previous ? RollBackTo(*previous) : spec::kRefused;
  }

  int RollBackTo(const VersionToRestore& target) {
    if (project().Find(target.number) == nullptr) return spec::kRefused;
    Draft draft(catalog_, Tick());
    for (const std::string& id : Ids()) draft.RemoveSpec(id);
    return Succeed(Restore(std::move(draft),
                           ServicesAfterRollback(project(), trees_, target),
                           target));
  }

  // Replaces the state by what a new leader would load.
  void Reload() {
    store::State stored = {{ProjectKey(kProject), EncodeProject(project())}};
    for (const auto& [number, each] : project().versions)
      stored[VersionKey(kProject, number)] = EncodeProjectVersion(number, each);
    projects_ = LoadProjects(stored).value();
    for (auto& [id, tree] : trees_)
      tree = DecodeRevisions(EncodeRevisions(tree)).value();
  }

  // The services, and then the versions as in spec::Project::History.
  std::string Describe() const {
    const Project& project = projects_.at(kProject);
    std::string text;
    for (const auto& [id, tree] : trees_) {
      if (tree.is_deleted) continue;
      absl::StrAppend(&text, id.substr(sizeof kProject), " r",
                      catalog_.FindSpec(id)->app()->cmd, " x", tree.instances,
                      tree.current().outcome == Revision::Outcome::kFailed
                          ? " failed; "
                          : "; ");
    }
    for (const auto& [number, each] : std::views::reverse(project.versions)) {
      absl::StrAppend(&text, text.ends_with("; ") ? "" : ", ", number);
      if (project.Find(each.previous) != nullptr)
        absl::StrAppend(&text, " from ", each.previous);
      absl::StrAppend(&text, number == project.current ? " current" : "",
                      each.interrupted ? " interrupted" : "");
    }
    return text;
  }

 private:
  using Kind = Purpose::Kind;

  Version Tick() { return now_ += std::chrono::hours(1); }
  Project& project() { return projects_[kProject]; }
  std::set<std::string> Ids() const { return ServiceIdsOf(catalog_, kProject); }

  RunSpecPtr DefinitionOf(const std::string& id, RevisionId revision) const {
    return kept_.at({id, trees_.at(id).all.at(revision).definition});
  }

  // Returns the services that have another revision now.
  std::set<std::string> Apply(const Change& change) {
    catalog_.Apply(change);
    std::set<std::string> moved;
    for (const auto& [id, entry] : change.specs) {
      RevisionTree& tree = trees_[id];
      const RevisionId former = tree.is_deleted ? kNoRevision : tree.head;
      RecordDefinition(change, id, project(), tree,
                       std::bind_front(&Transitions::DefinitionOf, this, id));
      if (!entry.after) continue;
      kept_[{id, entry.after->version}] = entry.after;
      if (tree.head != former) moved.insert(id);
    }
    return moved;
  }

  std::set<std::string> Submit(Change change, Kind kind,
                               const VersionToRestore& target = {}) {
    change.purpose = {kind, "alice", kProject, kProject, target};
    std::set<std::string> moved = Apply(change);
    RecordReturnsInPlace(change, trees_);
    RecordRequest(change, projects_);
    return moved;
  }

  int ScaleTo(const InstanceCounts& counts, Kind kind) {
    Submit(marathon::Scale(catalog_, counts, Tick()).value(), kind);
    return Settle();
  }

  std::set<std::string> Restore(
      Draft draft, const std::map<std::string, RestoredService>& services,
      const VersionToRestore& target) {
    for (const auto& [id, service] : services)
      EXPECT_TRUE(draft
                      .Put(*ScaledTo(DefinitionOf(id, service.revision),
                                     service.instances))
                      .ok());
    Change change = std::move(draft).Finish().value();
    for (const auto& [id, service] : services)
      change.restored[id] = {service.revision};
    return Submit(std::move(change), Kind::kRollback, target);
  }

  int Succeed(const std::set<std::string>& ids) {
    for (const std::string& id : ids)
      MarkWorked(trees_.at(id), trees_.at(id).latest);
    return Settle();
  }

  int Settle() {
    SettleVersion(project(), trees_, Ids());
    DropOldVersions(project(), 0, [](const ProjectVersion&) { return true; });
    return spec::kSucceeded;
  }

  Catalog catalog_;
  std::map<std::pair<std::string, Version>, RunSpecPtr> kept_;
  std::map<std::string, Project> projects_;
  RevisionTrees trees_;
  Version now_ = Version(std::chrono::days(1));
};

struct Both {
  // Each returns whether the exit statuses are equal.
  bool Deploy(const spec::File& file, spec::Fate fate = spec::Fate::kWork) {
    return actual.Deploy(file, fate) == expected.Deploy(file, fate);
  }
  bool Upgrade(const std::string& id, spec::Fate fate = spec::Fate::kWork) {
    spec::File file = expected.PresentFile();
    file[id].definition.release = last_release += 2;
    return Deploy(file, fate);
  }

  std::string Expected() const {
    std::string text;
    for (const auto& [id, service] : expected.services) {
      if (!service.exists) continue;
      absl::StrAppend(&text, id, " r", service.revision().definition.release,
                      " x", service.replicas,
                      expected.HasFailed(id) ? " failed; " : "; ");
    }
    return text + expected.History();
  }

  Transitions actual;
  spec::Project expected;
  int last_release = 0;
};

struct Command {
  const char* name;
  bool (*run)(Both&);
};

const Command kCommands[] = {
    {"upgrade web", [](Both& b) { return b.Upgrade("web"); }},
    {"an upgrade of web is rolled back, and one of api works",
     [](Both& b) {
       return b.Upgrade("web", spec::Fate::kAreRolledBack) && b.Upgrade("api");
     }},
    {"edit web, or take that back",
     [](Both& b) {
       spec::File file = b.expected.PresentFile();
       file["web"].definition.release ^= 1;
       return b.Deploy(file);
     }},
    {"change web's replicas in the file",
     [](Both& b) {
       spec::File file = b.expected.PresentFile();
       file["web"].replicas = 3 - file["web"].replicas;
       return b.Deploy(file);
     }},
    {"an edit of web fails, and stays",
     [](Both& b) {
       spec::File file = b.expected.PresentFile();
       file["web"].definition.release ^= 1;
       return b.Deploy(file, spec::Fate::kStayFailed);
     }},
    {"the services serve late",
     [](Both& b) {
       b.expected.ServeLate();
       return b.actual.ServeLate() == spec::kSucceeded;
     }},
    {"scale web to 2, or else stop, or else start",
     [](Both& b) {
       const int replicas = b.expected.services.at("web").replicas;
       if (replicas == 0) return b.actual.Start() == b.expected.Start();
       if (replicas == 2) return b.actual.Stop() == b.expected.Stop();
       return b.actual.Scale("web", 2) == b.expected.Scale("web", 2);
     }},
    {"delete api",
     [](Both& b) {
       return b.actual.Delete("api") == b.expected.Delete("api");
     }},
    {"roll web back",
     [](Both& b) {
       return b.actual.RollBack("web") == b.expected.RollBack("web");
     }},
    {"roll back",
     [](Both& b) { return b.actual.RollBack() == b.expected.RollBack(); }},
    {"roll back to version 3",
     [](Both& b) {
       return b.actual.RollBackTo({3}) == b.expected.RollBackTo(3);
     }},
};

// A command that changes nothing ends a sequence, because the shorter ones
// cover what could follow. Returns the number of commands that have run.
int Explore(const Both& before, std::vector<const char*>& path) {
  const std::string unchanged = before.Expected();
  int count = 0;
  for (const Command& command : kCommands) {
    if (testing::Test::HasFailure()) break;
    path.push_back(command.name);
    Both both = before;
    const bool exits_alike = command.run(both);
    both.actual.Reload();
    const std::string expected = both.Expected();
    EXPECT_TRUE(exits_alike) << absl::StrJoin(path, "\n");
    EXPECT_EQ(both.actual.Describe(), expected) << absl::StrJoin(path, "\n");
    ++count;
    if (path.size() < 6 && expected != unchanged) count += Explore(both, path);
    path.pop_back();
  }
  return count;
}

Both TwoVersions() {
  Both both;
  both.Deploy({{"api", {}}, {"web", {}}});
  both.Upgrade("web");
  return both;
}

TEST(History, EverySequenceOfSixCommandsFollowsTheSpecification) {
  std::vector<const char*> path;
  EXPECT_GT(Explore(TwoVersions(), path), 100'000);
}

// The specification itself is held to the examples of the manual.
TEST(Specification, AProjectKeepsTheRollbackOfItsService) {
  Both both = TwoVersions();
  for (int i = 0; i < 3; ++i) both.Upgrade("api");
  both.expected.RollBack("web");
  both.expected.RollBack();
  EXPECT_EQ(both.Expected(),
            "api r6 x1; web r0 x1; 7 from 3 current, 6 from 4, 5 from 4, 4 "
            "from 3, 3 from 2, 2 from 1, 1");
}

TEST(Revisions, AreBoundedAndKeepTheListedOnes) {
  RevisionTree tree;
  const auto at = [](int hour) { return Version(std::chrono::hours(hour)); };
  for (int hour = 1; hour <= 500; ++hour) {
    Define(tree, {.version = at(hour), .instances = 1, .content = at(hour)});
    Prune(tree, {at(2)});
  }
  EXPECT_EQ(tree.all.size(), 64);
  EXPECT_EQ(tree.periods.size(), 128);
  EXPECT_EQ(RollbackTargetsOf(tree).front(), at(499));
  EXPECT_EQ(RollbackTargetsOf(tree).back(), at(2));
}

}  // namespace
}  // namespace quorate::marathon
