// The nodes that one server of the model ensemble holds, and the changes to
// them on which the servers agree.

#ifndef QUORATE_SIM_WORLD_ZNODE_TREE_H_
#define QUORATE_SIM_WORLD_ZNODE_TREE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::sim {

class ZnodeTree {
 public:
  struct Node {
    std::string data;
    int32_t version = 0;
    int64_t owner = 0;   // Session, 0 for a persistent node.
    std::string writer;  // The credentials needed to write, if any.
    // The number of children ever created, which is the next sequence number.
    // It stops at 2^31-1, as in ZooKeeper 3.8, whose tree ignores the wrapped
    // counter as outdated. The next sequential name then equals the last one.
    int32_t creations = 0;
    // The zxids of the last changes to the data and to the children.
    int64_t data_zxid = 0;
    int64_t children_zxid = 0;
    std::map<std::string, Node> children;
  };

  struct Change {
    enum class Kind {
      kCreate,
      kSet,
      kDelete,
      kRestrict,      // from now on only `writer` may write
      kSequence,      // `session` is the next sequence number of the children
      kOpenSession,   // changes no node
      kNewLeader,     // changes no node either
      kCloseSession,  // the session's ephemeral nodes go
      kMulti,         // all of `parts`, under one number
      kPersist,       // every ephemeral node becomes persistent
    };
    Kind kind = Kind::kSet;
    std::string path;
    std::string data = {};
    bool ephemeral = false;
    int64_t session = 0;
    std::string writer = {};
    int64_t zxid = 0;  // grows from change to change
    std::vector<Change> parts = {};
  };

  // What a watch is on.
  enum class Watched { kData, kChildren };
  using OnChanged = std::function<void(const std::string& path, Watched)>;

  // Creates the nodes that a new server has.
  ZnodeTree();

  // Returns null if the node does not exist.
  const Node* Find(absl::string_view path) const;
  // Applies a change that its proposer has validated, skipping impossible
  // parts.
  void Apply(const Change& change, const OnChanged& on_changed);
  // The zxid of the last change.
  int64_t zxid() const { return zxid_; }
  bool HasEphemeralsOf(int64_t session) const;

  // These return "/a" and "b" for "/a/b". The root is "".
  static std::string DirectoryOf(const std::string& path) {
    return path.substr(0, path.rfind('/'));
  }
  static std::string NameOf(const std::string& path) {
    return path.substr(path.rfind('/') + 1);
  }

 private:
  Node* FindMutable(absl::string_view path);
  void Create(const Change& change, const OnChanged& on_changed);
  void Remove(Node& parent, const std::string& directory,
              const std::string& name, const OnChanged& on_changed);
  void RemoveEphemerals(Node& node, const std::string& path, int64_t session,
                        const OnChanged& on_changed);

  Node root_;
  int64_t zxid_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_ZNODE_TREE_H_
