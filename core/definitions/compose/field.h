// Reads typed values from a project, and remembers which keys were asked for,
// so that no key can be overlooked.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_FIELD_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_FIELD_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/compose/node.h"

namespace quorate::cli::compose {

struct Reading {
  Report& report;
  // The keys that were looked up in each mapping.
  // tidy-allow(pointer-order): the map is only searched
  std::map<const Node*, std::set<std::string>> asked;
};

// A value that may be absent. A getter reports a wrong value, and then returns
// its fallback, as it does for an absent or empty one.
class Field {
 public:
  // Both arguments outlive the field.
  Field(const Node& root, Reading& reading)
      : node_(&root), position_(&root), reading_(&reading) {}

  Field operator[](const std::string& key) const;
  std::vector<Field> Items() const;
  std::vector<Field> Members() const;
  // `other` if this field is absent.
  Field Or(const Field& other) const { return present() ? *this : other; }

  bool present() const { return !node_->is_null(); }
  const Node& node() const { return *node_; }
  const std::string& key() const { return key_; }

  std::string Text(absl::string_view fallback = "") const;
  // The first of `choices` is the fallback.
  std::string Choice(std::initializer_list<absl::string_view> choices) const;
  bool Bool() const;
  int64_t Count(int64_t fallback, int64_t max = 1'000'000) const;
  double Number() const;
  double Mebibytes() const;
  std::string OctalMode() const;            // "0440" for 0440, 0o440 or 288.
  int64_t Seconds(int64_t fallback) const;  // Rounded up.
  // A list, or text that is split as by a shell.
  std::vector<std::string> Words() const;

  // The message follows the field's path.
  void Refuse(absl::string_view message) const;
  void Warn(absl::string_view message) const;

  // Reports the keys at and below this field that nobody has asked for.
  void ReportUnreadKeys(bool descend = true) const;

 private:
  Field Child(const Node& node, const std::string& key) const;
  bool Expect(Node::Kind kind, absl::string_view what) const;

  const Node* node_;
  const Node* position_;  // The nearest node that exists.
  Reading* reading_;
  std::string key_;
  std::string path_;  // "services.web.ports.mode"
};

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_FIELD_H_
