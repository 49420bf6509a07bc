#include "sim/world/multi.h"

#include <cstdint>
#include <map>
#include <optional>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::sim {
namespace {

using Operation = io::CoordinationSession::Operation;
using Change = ZnodeTree::Change;

// The tree as the operations so far have left it, without copying the tree.
class Draft {
 public:
  Draft(const ZnodeTree& tree, const std::string& credentials)
      : tree_(tree), credentials_(credentials) {}

  absl::Status Apply(const Operation& operation) {
    const std::string& path = operation.path;
    const bool writes_parent = operation.kind == Operation::Kind::kCreate ||
                               operation.kind == Operation::Kind::kDelete;
    std::optional<Node>& node = At(path);
    std::optional<Node>& guard =
        writes_parent ? At(ZnodeTree::DirectoryOf(path)) : node;
    if (!guard) return absl::NotFoundError(absl::StrCat("no node ", path));
    if (operation.kind != Operation::Kind::kCheck && !guard->writer.empty() &&
        guard->writer != credentials_) {
      return absl::PermissionDeniedError(absl::StrCat("not allowed: ", path));
    }
    if (operation.kind == Operation::Kind::kCreate) {
      return Create(path, *guard, node);
    }
    if (!node) return absl::NotFoundError(absl::StrCat("no node ", path));
    if (operation.version != -1 && operation.version != node->version) {
      return absl::FailedPreconditionError("another version");
    }
    if (operation.kind == Operation::Kind::kSet) ++node->version;
    if (operation.kind != Operation::Kind::kDelete) return absl::OkStatus();
    if (node->children > 0) {
      return absl::FailedPreconditionError(absl::StrCat(path, " has children"));
    }
    node.reset();
    --guard->children;
    return absl::OkStatus();
  }

 private:
  struct Node {
    int32_t version = 0;
    bool ephemeral = false;
    std::string writer;
    size_t children = 0;
  };

  absl::Status Create(const std::string& path, Node& parent,
                      std::optional<Node>& node) {
    if (node) return absl::AlreadyExistsError(absl::StrCat(path, " exists"));
    if (parent.ephemeral) {
      return absl::FailedPreconditionError("the parent is ephemeral");
    }
    node = Node{.writer = credentials_};
    ++parent.children;
    return absl::OkStatus();
  }

  std::optional<Node>& At(const std::string& path) {
    const auto [entry, is_new] = nodes_.try_emplace(path);
    const ZnodeTree::Node* stored = is_new ? tree_.Find(path) : nullptr;
    if (stored != nullptr) {
      entry->second = Node{stored->version, stored->owner != 0, stored->writer,
                           stored->children.size()};
    }
    return entry->second;
  }

  const ZnodeTree& tree_;
  const std::string& credentials_;
  std::map<std::string, std::optional<Node>> nodes_;
};

Change::Kind ChangeKindOf(Operation::Kind kind) {
  if (kind == Operation::Kind::kCreate) return Change::Kind::kCreate;
  return kind == Operation::Kind::kSet ? Change::Kind::kSet
                                       : Change::Kind::kDelete;
}

}  // namespace

absl::StatusOr<Change> PrepareMulti(const ZnodeTree& tree,
                                    const std::string& credentials,
                                    const std::vector<Operation>& operations) {
  Draft draft(tree, credentials);
  Change multi{.kind = Change::Kind::kMulti, .path = ""};
  for (const Operation& operation : operations) {
    RETURN_IF_ERROR(draft.Apply(operation));
    if (operation.kind == Operation::Kind::kCheck) continue;
    multi.parts.push_back({.kind = ChangeKindOf(operation.kind),
                           .path = operation.path,
                           .data = operation.data,
                           .writer = credentials});
  }
  return multi;
}

}  // namespace quorate::sim
