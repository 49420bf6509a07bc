// Compares the pure transitions of Marathon's history with
// sim/user/specification, for every sequence of six commands.

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/marathon/projects/records/project_codec.h"
#include "core/marathon/projects/records/versions.h"
#include "core/marathon/state/storage/codec.h"
#include "sim/user/specification/project.h"

namespace quorate::marathon {
namespace {

namespace spec = sim::specification;

// Calls the transitions as the engine does when each deployment runs alone. A
// definition is only the number of its release.
class Transitions {
 public:
  int Deploy(const spec::File& file, spec::Fate fate) {
    Tick();
    const RevisionTrees before = trees_;
    for (auto& [id, tree] : trees_) tree.is_deleted |= !file.contains(id);
    for (const auto& [id, entry] : file) {
      RevisionTree& tree = trees_[id];
      const Redefinition next = {
          .version = now_,
          .instances = entry.replicas,
          .content = Version(std::chrono::seconds(entry.definition.release)),
          .declares_replicas = true};
      if (!tree.is_deleted && tree.current().content == next.content &&
          tree.instances == next.instances)
        continue;
      const RevisionId replaced = tree.is_deleted ? kNoRevision : tree.head;
      Define(tree, next);
      if (fate != spec::Fate::kWork) {
        MarkFailed(tree, tree.head);
      } else if (tree.head != replaced) {
        MarkWorked(tree, now_);
      }
    }
    if (fate == spec::Fate::kAreRolledBack) Undo(before);
    Settle();
    return fate == spec::Fate::kWork ? spec::kSucceeded : spec::kFailed;
  }

  int Scale(const std::string& id, int instances) {
    Tick();
    Redefine(id, kNoRevision, instances);
    return Settle();
  }

  int Stop() {
    Tick();
    for (const std::string& id : Ids()) {
      if (trees_.at(id).instances == 0) continue;
      project_.stopped[id] = trees_.at(id).instances;
      Redefine(id, kNoRevision, 0);
    }
    return Settle();
  }

  int Start() {
    Tick();
    for (const auto& [id, count] : project_.stopped)
      Redefine(id, kNoRevision, count);
    return Settle();
  }

  int Delete(const std::string& id) {
    if (!Ids().contains(id)) return spec::kRefused;
    trees_.at(id).is_deleted = true;
    return Settle();
  }

  int ServeLate() {
    for (auto& [id, tree] : trees_) {
      if (!tree.is_deleted && tree.instances > 0) MarkWorked(tree, tree.latest);
    }
    return Settle();
  }

  int RollBack(const std::string& id) {
    RevisionTree& tree = trees_.at(id);
    const std::vector<RevisionId> targets = RollbackTargetsOf(tree);
    if (targets.empty()) return spec::kRefused;
    Tick();
    Redefine(id, targets[0],
             InstancesAfterRollback(tree, targets[0], tree.instances));
    project_.restoring = {VersionToRestore::kOneService};
    return Settle();
  }

  int RollBack() {
    const auto previous = PreviousVersion(project_, trees_, Ids());
    return previous ? RollBackTo(*previous) : spec::kRefused;
  }

  int RollBackTo(const VersionToRestore& target) {
    if (project_.Find(target.number) == nullptr) return spec::kRefused;
    Tick();
    const auto services = ServicesAfterRollback(project_, trees_, target);
    for (auto& [id, tree] : trees_) tree.is_deleted |= !services.contains(id);
    for (const auto& [id, service] : services) {
      RevisionTree& tree = trees_.at(id);
      if (!tree.is_deleted && tree.instances == service.instances &&
          tree.current().content == tree.all.at(service.revision).content)
        continue;
      const bool moves = tree.is_deleted || tree.head != service.revision;
      Redefine(id, service.revision, service.instances);
      if (moves) MarkWorked(tree, now_);
    }
    project_.restoring = target;
    return Settle();
  }

  // Replaces the state by what a new leader would load.
  void Reload() {
    store::State stored = {{ProjectKey("/p"), EncodeProject(project_)}};
    for (const auto& [number, version] : project_.versions)
      stored[VersionKey("/p", number)] = EncodeProjectVersion(number, version);
    project_ = std::move(LoadProjects(stored).value().at("/p"));
    for (auto& [id, tree] : trees_)
      tree = DecodeRevisions(EncodeRevisions(tree)).value();
  }

  // The services, and then the versions as in spec::Project::History.
  std::string Describe() const {
    std::string text;
    for (const auto& [id, tree] : trees_) {
      if (tree.is_deleted) continue;
      absl::StrAppend(
          &text, id, " r", io::ToUnixSeconds(tree.current().content), " x",
          tree.instances,
          tree.current().outcome == Revision::Outcome::kFailed ? " failed; "
                                                               : "; ");
    }
    for (const auto& [number, each] : std::views::reverse(project_.versions)) {
      absl::StrAppend(&text, text.ends_with("; ") ? "" : ", ", number);
      if (project_.Find(each.previous) != nullptr)
        absl::StrAppend(&text, " from ", each.previous);
      absl::StrAppend(&text, number == project_.current ? " current" : "",
                      each.interrupted ? " interrupted" : "");
    }
    return text;
  }

 private:
  void Tick() { now_ += std::chrono::hours(1); }

  std::set<std::string> Ids() const {
    std::set<std::string> ids;
    for (const auto& [id, tree] : trees_) {
      if (!tree.is_deleted) ids.insert(id);
    }
    return ids;
  }

  // Without `revision`, it only scales.
  void Redefine(const std::string& id, RevisionId revision, int instances) {
    RevisionTree& tree = trees_.at(id);
    Define(tree, {.version = now_,
                  .instances = instances,
                  .content = tree.current().content,
                  .restores = revision});
  }

  void Undo(const RevisionTrees& before) {
    Tick();
    for (auto& [id, tree] : trees_) {
      if (!before.contains(id) || before.at(id).is_deleted) {
        tree.is_deleted = true;
      } else if (tree != before.at(id)) {
        Redefine(id, tree.RevisionAt(before.at(id).latest),
                 before.at(id).instances);
      }
    }
  }

  int Settle() {
    SettleVersion(project_, trees_, Ids());
    DropOldVersions(project_, 0, [](const ProjectVersion&) { return true; });
    return spec::kSucceeded;
  }

  Project project_;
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
