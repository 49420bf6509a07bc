#include "core/definitions/compose/node.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/base/text/text.h"

namespace quorate::cli::compose {
namespace {

// Returns whether one of `messages` is `line` for other services, and then adds
// the service of `line` to that message.
bool JoinEqualMessage(const std::string& line,
                      std::vector<std::string>& messages) {
  constexpr char kServices[] = ": services.";
  const size_t found = line.find(kServices);
  if (found == line.npos) return false;
  const size_t begin = found + sizeof(kServices) - 1;
  const size_t end = line.find('.', begin);
  if (end > line.find(':', begin) || end == line.npos) return false;
  const std::string before = line.substr(0, begin), after = line.substr(end),
                    name = line.substr(begin, end - begin);
  for (std::string& each : messages) {
    absl::string_view names = each;
    if (!absl::ConsumePrefix(&names, before) ||
        !absl::ConsumeSuffix(&names, after) || absl::StrContains(names, '.'))
      continue;
    names = absl::StripSuffix(absl::StripPrefix(names, "{"), "}");
    if (!absl::StrContains(absl::StrCat(",", names, ","), "," + name + ","))
      each = absl::StrCat(before, "{", names, ",", name, "}", after);
    return true;
  }
  return false;
}

void AddMessage(const Node& at, absl::string_view message,
                std::vector<std::string>& messages) {
  constexpr size_t kMaxMessageBytes = 1000;
  if (messages.size() == Report::kMaxMessages)
    messages.emplace_back("further messages are left out");
  if (messages.size() > Report::kMaxMessages) return;
  std::string line = text::Escaped(absl::StrCat(
      at.file ? *at.file : "", at.line == 0 ? "" : absl::StrCat(":", at.line),
      at.file ? ": " : "", message.substr(0, kMaxMessageBytes)));
  if (std::ranges::count(messages, line) == 0 &&
      !JoinEqualMessage(line, messages))
    messages.push_back(std::move(line));
}

}  // namespace

const Node& Node::operator[](const std::string& key) const {
  static const Node* const kAbsent = new Node;
  const auto it = members.find(key);
  return it == members.end() ? *kAbsent : it->second;
}

Node* Node::Find(const std::string& key) {
  const auto it = members.find(key);
  return it == members.end() ? nullptr : &it->second;
}

Node Node::Derive(Kind of) const {
  return {.kind = of,
          .merging = merging,
          .file = file,
          .line = line,
          .unset = unset};
}

Node Node::WithText(absl::string_view value) const {
  Node node = Derive(Kind::kText);
  node.text = std::string(value);
  return node;
}

void Report::Refuse(const Node& at, absl::string_view message) {
  AddMessage(at, message, errors_);
}

void Report::Warn(const Node& at, absl::string_view message) {
  AddMessage(at, message, warnings_);
}

void Report::Note(const Node& at, absl::string_view message) {
  AddMessage(at, message, notes_);
}

}  // namespace quorate::cli::compose
