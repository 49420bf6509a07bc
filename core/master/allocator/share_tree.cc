#include "core/master/allocator/share_tree.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"

namespace quorate::allocator {

bool ShareTree::DueFirst::operator()(const Node* a, const Node* b) const {
  if (a->share != b->share) return a->share < b->share;
  if (a->last_grant != b->last_grant) return a->last_grant < b->last_grant;
  return a->name < b->name;
}

ShareTree::Role& ShareTree::RoleOf(const std::string& role) {
  const auto [known, is_new] = roles_.try_emplace(role);
  Role& made = known->second;
  if (!is_new) return made;
  made.node.kind = Kind::kRole;
  made.node.name = role;
  const auto weight = weights_.find(role);
  if (weight != weights_.end()) made.node.weight = weight->second;
  made.frameworks.kind = Kind::kFrameworks;
  made.frameworks.name = absl::StrCat(role, "/.");
  made.frameworks.parent = &made.node;
  const size_t slash = role.rfind('/');
  made.node.parent =
      slash == role.npos ? &root_ : &RoleOf(role.substr(0, slash)).node;
  ++made.node.parent->members;
  return made;
}

void ShareTree::Attach(Node& leaf, const std::string& role) {
  Role& above = RoleOf(role);
  leaf.parent = &above.frameworks;
  ++above.node.members;
}

void ShareTree::Detach(Node& leaf) {
  CHECK(!leaf.in_line && leaf.allocated.empty()) << leaf.name;
  Settle();
  Node& role = *leaf.parent->parent;
  leaf.parent = nullptr;
  --role.members;
  DropIfEmpty(role);
}

void ShareTree::DropIfEmpty(Node& role) {
  Node* node = &role;
  while (node != &root_ && node->members == 0) {
    Node* parent = node->parent;
    roles_.erase(std::string(node->name));
    --parent->members;
    node = parent;
  }
}

void ShareTree::Join(Node& leaf) {
  for (Node* node = &leaf; node->parent != nullptr; node = node->parent) {
    if (node->in_line) return;
    node->in_line = true;
    node->share = ShareOf(*node);
    node->place = node->parent->line.insert(node).first;
  }
}

void ShareTree::Leave(Node& leaf) {
  if (!leaf.in_line) return;
  for (Node* node = &leaf; node->parent != nullptr; node = node->parent) {
    node->in_line = false;
    node->parent->line.erase(node->place);
    if (!node->parent->line.empty()) return;
  }
}

double ShareTree::ShareOf(const Node& node) const {
  if (Mutated(Bug::kSharesIgnored)) return 0;
  return node.allocated.DominantShare(total_) / node.weight;
}

void ShareTree::Unsettle(Node& node) {
  if (std::exchange(node.unsettled, true)) return;
  unsettled_.push_back(&node);
}

void ShareTree::Allocate(Node& leaf, const ScalarVector& amounts) {
  for (Node* node = &leaf; node->parent != nullptr; node = node->parent) {
    node->allocated += amounts;
    Unsettle(*node);
  }
}

void ShareTree::Free(Node& leaf, const ScalarVector& amounts) {
  for (Node* node = &leaf; node->parent != nullptr; node = node->parent) {
    node->allocated -= amounts;
    Unsettle(*node);
  }
}

void ShareTree::SetTotal(const ScalarVector& total) {
  total_is_new_ |= total != total_;
  total_ = total;
}

void ShareTree::SetWeight(const std::string& role, double weight) {
  CHECK_GT(weight, 0) << role;
  if (weight == 1) {
    weights_.erase(role);
  } else {
    weights_[role] = weight;
  }
  const auto known = roles_.find(role);
  if (known == roles_.end()) return;
  known->second.node.weight = weight;
  Unsettle(known->second.node);
}

void ShareTree::Sort(Line& line) {
  const std::vector<Node*> nodes(line.begin(), line.end());
  line.clear();
  for (Node* node : nodes) {
    node->share = ShareOf(*node);
    node->place = line.insert(node).first;
  }
}

// Moves a node within its line after its allocation or last grant has changed.
// The end is the insertion hint, because a node that just got a grant probably
// belongs there.
void ShareTree::Replace(Node& node) {
  Line& line = node.parent->line;
  auto taken = line.extract(node.place);
  node.share = ShareOf(node);
  node.place = line.insert(line.end(), std::move(taken));
}

void ShareTree::Settle() {
  for (Node* node : unsettled_) {
    node->unsettled = false;
    // A new total sorts all lines below. A node that joins later gets its share
    // then.
    if (!total_is_new_ && node->in_line) Replace(*node);
  }
  unsettled_.clear();
  if (!std::exchange(total_is_new_, false)) return;
  Sort(root_.line);
  for (auto& [name, role] : roles_) {
    Sort(role.node.line);
    Sort(role.frameworks.line);
  }
}

void ShareTree::Grant(Node& leaf, const ScalarVector& amounts) {
  ++grants_;
  for (Node* node = &leaf; node->parent != nullptr; node = node->parent) {
    node->allocated += amounts;
    node->last_grant = grants_;
    Replace(*node);
  }
}

}  // namespace quorate::allocator
