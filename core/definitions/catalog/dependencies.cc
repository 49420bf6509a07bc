#include "core/definitions/catalog/dependencies.h"

#include <algorithm>
#include <compare>
#include <functional>
#include <set>
#include <utility>

#include "core/definitions/catalog/overlay.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"

namespace quorate::marathon {
namespace {

// Each group has two nodes of its own. A dependency between two groups of n
// apps then needs O(n) edges instead of n * n.
struct Node {
  enum class Kind {
    kSpec,
    kMembers,    // Leads to every definition below the group.
    kInherited,  // Leads to what the members of the group depend on.
  };
  Kind kind;
  std::string id;
  auto operator<=>(const Node&) const = default;
};

// A depth-first search without recursion, since a chain may be very long.
class Search {
 public:
  using Counts = std::function<bool(const std::string& id)>;

  // `counts` selects the definitions that add to the length of a chain.
  Search(Overlay view, Counts counts,
         Transition transition = Transition::kStart)
      : view_(view), counts_(std::move(counts)), transition_(transition) {}

  // The longest chain that starts after `start`. Edges that close a cycle are
  // ignored, and the first such cycle is recorded.
  int Level(const Node& start);

  const std::vector<std::string>& cycle() const { return cycle_; }

 private:
  static constexpr int kOnStack = -1;

  struct Frame {
    Node node;
    std::vector<Node> remaining;
    int level = 0;
    std::set<std::string> start_only = {};  // These add no level.
  };

  std::vector<Node> Successors(const Node& node) const;
  void Enter(const Node& node);
  void RecordCycle(const Node& first);

  Overlay view_;
  Counts counts_;
  Transition transition_;
  std::map<Node, int> levels_;
  std::vector<Frame> stack_;
  std::vector<std::string> cycle_;
};

std::vector<Node> Search::Successors(const Node& node) const {
  std::vector<Node> nodes;
  if (node.kind == Node::Kind::kMembers) {
    for (const RunSpecPtr& spec : view_.SpecsBelow(node.id)) {
      nodes.push_back({Node::Kind::kSpec, spec->id});
    }
    return nodes;
  }
  const auto add = [&](const std::vector<std::string>& ids) {
    for (const std::string& id : ids) {
      nodes.push_back(
          {view_.FindSpec(id) ? Node::Kind::kSpec : Node::Kind::kMembers, id});
    }
  };
  if (node.kind == Node::Kind::kSpec) {
    add(view_.FindSpec(node.id)->dependencies);
  } else if (const GroupSpec* group = view_.FindGroup(node.id)) {
    add(group->dependencies);
  }
  if (node.id != kRootId) {
    nodes.push_back({Node::Kind::kInherited, std::string(ParentId(node.id))});
  }
  return nodes;
}

void Search::Enter(const Node& node) {
  levels_[node] = kOnStack;
  stack_.push_back({node, Successors(node)});
  if (node.kind == Node::Kind::kSpec && transition_ == Transition::kStart)
    stack_.back().start_only = StartOnlyDependencies(*view_.FindSpec(node.id));
}

void Search::RecordCycle(const Node& first) {
  if (!cycle_.empty()) return;
  for (auto it = std::ranges::find(stack_, first, &Frame::node);
       it != stack_.end(); ++it) {
    if (it->node.kind == Node::Kind::kSpec) cycle_.push_back(it->node.id);
  }
}

int Search::Level(const Node& start) {
  if (!levels_.contains(start)) Enter(start);
  while (!stack_.empty()) {
    Frame& frame = stack_.back();
    if (frame.remaining.empty()) {
      levels_[frame.node] = frame.level;
      stack_.pop_back();
      continue;
    }
    const Node next = frame.remaining.back();
    const auto it = levels_.find(next);
    if (it == levels_.end()) {
      Enter(next);
      continue;
    }
    frame.remaining.pop_back();
    if (it->second == kOnStack) {
      RecordCycle(next);
    } else {
      const bool counts = next.kind == Node::Kind::kSpec && counts_(next.id) &&
                          !frame.start_only.contains(next.id);
      frame.level = std::max(frame.level, it->second + (counts ? 1 : 0));
    }
  }
  return levels_.at(start);
}

}  // namespace

std::map<std::string, int> DependencyLevels(const Catalog& catalog,
                                            const Change& change,
                                            Transition of_kept) {
  const Change none;
  const auto is_changed = [&](const std::string& id) {
    return change.specs.contains(id);
  };
  const auto is_removed = [&](const std::string& id) {
    return is_changed(id) && !change.specs.at(id).after;
  };
  Search kept(Overlay(catalog, change), is_changed, of_kept);
  Search removed(Overlay(catalog, none), is_removed, Transition::kStop);
  std::map<std::string, int> levels;
  for (const auto& [id, entry] : change.specs) {
    const Node node{Node::Kind::kSpec, id};
    if (entry.after) {
      levels[id] = kept.Level(node);
    } else {
      levels[id] = catalog.FindSpec(id) ? removed.Level(node) : 0;
    }
  }
  return levels;
}

std::vector<std::string> DependantsAmong(const Catalog& catalog,
                                         std::vector<std::string> ids,
                                         const std::string& needed) {
  const Change none;
  Search search(Overlay(catalog, none),
                [&](const std::string& id) { return id == needed; });
  std::erase_if(ids, [&](const std::string& id) {
    return search.Level({Node::Kind::kSpec, id}) == 0;
  });
  return ids;
}

std::vector<std::string> FindDependencyCycle(const Catalog& catalog,
                                             const Change& change) {
  // A new cycle passes through a new definition or through changed edges.
  Search search(Overlay(catalog, change),
                [](const std::string&) { return false; });
  for (const auto& [id, entry] : change.specs) {
    if (entry.after && (!entry.before || entry.before->dependencies !=
                                             entry.after->dependencies)) {
      search.Level({Node::Kind::kSpec, id});
    }
  }
  for (const auto& [id, entry] : change.groups) {
    if (entry.after && (!entry.before || entry.before->dependencies !=
                                             entry.after->dependencies)) {
      search.Level({Node::Kind::kInherited, id});
    }
  }
  return search.cycle();
}

}  // namespace quorate::marathon
