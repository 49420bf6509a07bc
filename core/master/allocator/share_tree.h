// Orders roles and frameworks by hierarchical dominant resource fairness.
//
//   ShareTree tree;
//   tree.SetTotal(total);
//   tree.Attach(leaf, "eng/ci");   // A framework in that role.
//   tree.Join(leaf);               // It wants offers.
//   tree.Settle();
//   for (const ShareTree::Node* role : tree.root().line) ...
//
// A node's share is the largest fraction of any scalar resource of the cluster
// that is allocated to it, divided by its weight. A role competes with its
// siblings, counting the allocations of all its descendants. The frameworks
// directly in a role compete with its child roles as one node, and then among
// each other. Among equal shares, the node whose last grant is oldest (or that
// has had none) comes first, and then the lower name.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_SHARE_TREE_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_SHARE_TREE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/master/allocator/scalar_vector.h"

namespace quorate::allocator {

class ShareTree {
 public:
  struct Node;
  struct DueFirst {
    bool operator()(const Node* a, const Node* b) const;
  };
  // tidy-allow(pointer-order): DueFirst compares what they point to
  using Line = std::set<Node*, DueFirst>;

  enum class Kind {
    kRole,
    kFrameworks,  // All frameworks that are directly in the parent role.
    kFramework,   // One framework in one role.
  };

  struct Node {
    Kind kind = Kind::kFramework;
    bool in_line = false;    // True if the node is in its parent's `line`.
    bool unsettled = false;  // True if its share must be recomputed.
    // `share`, `last_grant` and `name` determine the order in the line.
    double share = 0;
    uint64_t last_grant = 0;  // The number of its last grant, or 0.
    std::string name;         // "eng/ci", "eng/ci/." or a framework's id.

    double weight = 1;
    ScalarVector allocated;
    Node* parent = nullptr;
    Line::iterator place;  // The node's position in its parent's line.
    Line line;             // The children that want offers.
    size_t members = 0;
    uint32_t taker = 0;  // The caller's index for a framework node.
  };

  ShareTree() = default;
  ShareTree(const ShareTree&) = delete;
  ShareTree& operator=(const ShareTree&) = delete;

  // `leaf` must have a name and keep its address until Detach. By then it must
  // have no allocation and be in no line.
  void Attach(Node& leaf, const std::string& role);
  void Detach(Node& leaf);

  void Join(Node& leaf);
  void Leave(Node& leaf);

  // These take effect at the next Settle.
  void Allocate(Node& leaf, const ScalarVector& amounts);
  void Free(Node& leaf, const ScalarVector& amounts);
  void SetTotal(const ScalarVector& total);
  void SetWeight(const std::string& role, double weight);
  void Settle();

  // Takes effect at once, and requires a settled tree. Invalidates iterators
  // into the lines of the leaf's ancestors.
  void Grant(Node& leaf, const ScalarVector& amounts);

  const ScalarVector& total() const { return total_; }
  const Node& root() const { return root_; }

 private:
  struct Role {
    Node node;
    Node frameworks;
  };

  Role& RoleOf(const std::string& role);
  void DropIfEmpty(Node& role);
  double ShareOf(const Node& node) const;
  void Unsettle(Node& node);
  void Replace(Node& node);
  void Sort(Line& line);

  Node root_;
  std::map<std::string, Role> roles_;
  std::map<std::string, double> weights_;  // Only the weights other than 1.
  ScalarVector total_;
  bool total_is_new_ = false;
  uint64_t grants_ = 0;
  std::vector<Node*> unsettled_;
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_SHARE_TREE_H_
