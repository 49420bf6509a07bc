// The values of Compose files, with their positions, and the messages on them.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_NODE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_NODE_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::cli::compose {

struct Node {
  enum class Kind { kNull, kText, kList, kMap };
  // What it does to the value of an earlier file: the tags !override and
  // !reset.
  enum class Merging { kMerge, kOverride, kReset };

  Kind kind = Kind::kNull;
  Merging merging = Merging::kMerge;
  std::shared_ptr<const std::string> file;
  size_t line = 0;
  std::string text;
  std::string unset;  // A variable that had no value for `text`.
  std::vector<Node> items;
  std::map<std::string, Node> members;

  bool is_null() const { return kind == Kind::kNull; }
  bool is_text() const { return kind == Kind::kText; }
  bool is_list() const { return kind == Kind::kList; }
  bool is_map() const { return kind == Kind::kMap; }

  // A null node if there is no such member.
  const Node& operator[](const std::string& key) const;
  Node* Find(const std::string& key);

  // These make a new node with the position of this one.
  Node Derive(Kind of) const;
  Node WithText(absl::string_view value) const;
};

// Each message has the form "FILE:LINE: PROBLEM; REMEDY". Any error stops the
// deployment. Services that share a line through an anchor share its message,
// as in "services.{db,web}.KEY".
class Report {
 public:
  static constexpr size_t kMaxMessages = 200;

  void Refuse(const Node& at, absl::string_view message);
  void Warn(const Node& at, absl::string_view message);
  // Unlike a warning, a note passes --strict.
  void Note(const Node& at, absl::string_view message);

  bool ok() const { return errors_.empty(); }
  const std::vector<std::string>& errors() const { return errors_; }
  const std::vector<std::string>& warnings() const { return warnings_; }
  const std::vector<std::string>& notes() const { return notes_; }

 private:
  std::vector<std::string> errors_;
  std::vector<std::string> warnings_;
  std::vector<std::string> notes_;
};

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_NODE_H_
