#include "core/definitions/compose/field.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/unsupported_keys.h"
#include "core/flags/text.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::cli::compose {
namespace {

// Parses Go's form, such as "1m30s".
std::optional<double> ParseGoSeconds(absl::string_view text) {
  constexpr std::pair<const char*, double> kUnits[] = {
      {"ns", 1e-9}, {"us", 1e-6}, {"ms", 1e-3},
      {"s", 1},     {"m", 60},    {"h", 3600}};
  double total = 0;
  while (!text.empty() && text != "0") {
    const absl::string_view digits =
        text.substr(0, text.find_first_not_of("0123456789."));
    text.remove_prefix(digits.size());
    const auto* unit = std::ranges::find_if(kUnits, [&](const auto& each) {
      return absl::ConsumePrefix(&text, each.first);
    });
    double number = 0;
    if (unit == std::end(kUnits) || !absl::SimpleAtod(digits, &number))
      return std::nullopt;
    total += number * unit->second;
  }
  return total;
}

// Empty unless the unread `key` of the mapping at `path` seems meant as one of
// our extensions. At the top level, such names usually hold YAML's anchors.
std::string AdviceOnExtension(const std::string& path, const std::string& key) {
  const bool is_service =
      path.starts_with("services.") && std::ranges::count(path, '.') == 1;
  const bool is_mount = path.ends_with(".volumes");
  const struct {
    std::string key;
    const char* place;
    bool is_here;
  } extensions[] = {
      {"x-schedule", "directly in the service", is_service},
      {"x-primary", "directly in the service", is_service},
      {"x-restart", "in 'healthcheck'", path.ends_with(".healthcheck")},
      {"x-import", "in a mount", is_mount},
      {"x-shared", "in a mount or a top-level volume",
       is_mount || path.starts_with("volumes.")},
      {"x-skip-docker-socket", "at the top level", path.empty()}};
  const std::string word = absl::AsciiStrToLower(key.substr(0, 50));
  for (const auto& [known, place, is_here] : extensions) {
    // Two edits would turn "x-export" into "x-import".
    if ((is_here ? key == known : path.empty()) ||
        !flags::Nearest(word, {known}, known.size() > 8 ? 2 : 1))
      continue;
    return absl::StrCat("has no effect; did you mean '", known, "'",
                        is_here ? "" : " ", is_here ? "" : place, "?");
  }
  return "";
}

}  // namespace

Field Field::Child(const Node& node, const std::string& key) const {
  Field child = *this;
  child.node_ = &node;
  if (node.file) child.position_ = &node;
  child.key_ = key;
  if (!key.empty())
    absl::StrAppend(&child.path_, path_.empty() ? "" : ".", key.substr(0, 100));
  return child;
}

bool Field::Expect(Node::Kind kind, absl::string_view what) const {
  if (present() && node_->kind != kind) Refuse(absl::StrCat("must be ", what));
  return node_->kind == kind;
}

Field Field::operator[](const std::string& key) const {
  if (Expect(Node::Kind::kMap, "a mapping of KEY: VALUE"))
    reading_->asked[node_].insert(key);
  return Child((*node_)[key], key);
}

std::vector<Field> Field::Items() const {
  std::vector<Field> items;
  if (!Expect(Node::Kind::kList, "a list, with '- ' before each item"))
    return items;
  for (const Node& item : node_->items) items.push_back(Child(item, ""));
  return items;
}

std::vector<Field> Field::Members() const {
  std::vector<Field> members;
  if (!Expect(Node::Kind::kMap, "a mapping of KEY: VALUE")) return members;
  for (const auto& [key, member] : node_->members)
    members.push_back((*this)[key]);
  return members;
}

std::string Field::Text(absl::string_view fallback) const {
  Expect(Node::Kind::kText, "text; put it in quotes");
  if (absl::StrContains(node_->text, '\0'))
    Refuse("has a NUL character; remove it");
  return node_->text.empty() ? std::string(fallback) : node_->text;
}

std::string Field::Choice(
    std::initializer_list<absl::string_view> choices) const {
  std::string text = Text(*choices.begin());
  if (IsOneOf(text, choices)) return text;
  Refuse(absl::StrCat("'", text, "' is not supported; use ",
                      absl::StrJoin(choices, " or ")));
  return std::string(*choices.begin());
}

bool Field::Bool() const {
  const std::string text = absl::AsciiStrToLower(Text("false"));
  if (IsOneOf(text, {"true", "yes", "y", "on"})) return true;
  if (!IsOneOf(text, {"false", "no", "n", "off"}))
    Refuse("must be true or false");
  return false;
}

int64_t Field::Count(int64_t fallback, int64_t max) const {
  int64_t count = 0;
  if (Text().empty()) return fallback;
  if (absl::SimpleAtoi(Text(), &count) && count >= 0 && count <= max)
    return count;
  Refuse(absl::StrCat("must be a whole number from 0 to ", max));
  return fallback;
}

double Field::Number() const {
  double number = 0;
  if (absl::SimpleAtod(Text("0"), &number) && number >= 0 && number <= 1e6)
    return number;
  Refuse("must be a number such as 0.5");
  return 0;
}

double Field::Mebibytes() const {
  if (IsOneOf(Text(), {"", "0", "-1"})) return 0;
  const auto bytes = launch_spec::ParseDockerSize(Text(), /*base=*/1024);
  if (!bytes) Refuse("must be a size such as 512m or 1.5g");
  return std::ceil(static_cast<double>(bytes.value_or(0)) / (1 << 20));
}

std::string Field::OctalMode() const {
  std::string digits(absl::StripPrefix(Text(), "0o"));
  if (!Text().starts_with('0')) {
    digits.clear();
    for (int64_t mode = Count(0, 07777); mode > 0; mode /= 8)
      digits = absl::StrCat(mode % 8, digits);
  }
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.size() > 4 || digits.find_first_not_of("01234567") != digits.npos)
    Refuse("must be a mode such as 0440");
  return std::string(4 - std::min<size_t>(digits.size(), 4), '0') + digits;
}

int64_t Field::Seconds(int64_t fallback) const {
  if (Text().empty()) return fallback;
  const std::optional<double> seconds = ParseGoSeconds(Text());
  if (seconds && *seconds <= 365 * 86400)
    return static_cast<int64_t>(std::ceil(*seconds));
  Refuse("must be a time of at most a year, such as 10s or 1m30s");
  return fallback;
}

std::vector<std::string> Field::Words() const {
  std::vector<std::string> words;
  if (node_->is_list()) {
    for (const Field& item : Items()) words.push_back(item.Text());
    return words;
  }
  const std::string text = Text();
  char quote = 0;
  bool in_word = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote == 0 && absl::ascii_isspace(c)) {
      in_word = false;
      continue;
    }
    if (quote == 0 && absl::StrContains(";&|<>", c)) {
      Warn(absl::StrCat(
          "ends at '", text.substr(i, 1),
          "', as in Compose, because no shell runs it; write sh -c '...'"));
      break;
    }
    if (!std::exchange(in_word, true)) words.emplace_back();
    if (c == '\\' && quote != '\'' && i + 1 < text.size()) {
      words.back() += text[++i];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote != 0)
    Refuse("has a quote that is not closed; close it, or write a list");
  return words;
}

void Field::Refuse(absl::string_view message) const {
  reading_->report.Refuse(*position_, absl::StrCat(path_, ": ", message));
}

void Field::Warn(absl::string_view message) const {
  reading_->report.Warn(*position_, absl::StrCat(path_, ": ", message));
}

void Field::ReportUnreadKeys(bool descend) const {
  for (const Node& item : node_->items) Child(item, "").ReportUnreadKeys();
  const auto asked = reading_->asked.find(node_);
  if (asked == reading_->asked.end()) return;

  for (const auto& [key, member] : node_->members) {
    const Field child = Child(member, key);
    if (asked->second.contains(key)) {
      if (descend) child.ReportUnreadKeys();
    } else if (key.starts_with("x-")) {
      if (const auto advice = AdviceOnExtension(path_, key); !advice.empty())
        reading_->report.Note(*child.position_, child.path_ + ": " + advice);
    } else if (!ReportIfUnsupported(child)) {
      const auto near = flags::Nearest(
          key.substr(0, 50), {asked->second.begin(), asked->second.end()}, 2);
      child.Refuse(near ? "is unknown; did you mean '" + *near + "'?"
                        : "is unknown or not supported here; check its "
                          "indentation, or remove it");
    }
  }
}

}  // namespace quorate::cli::compose
