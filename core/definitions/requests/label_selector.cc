#include "core/definitions/requests/label_selector.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::marathon {
namespace {

bool Consume(absl::string_view& text, absl::string_view token) {
  text = absl::StripLeadingAsciiWhitespace(text);
  return absl::ConsumePrefix(&text, token);
}

std::string ConsumeWord(absl::string_view& text) {
  text = absl::StripLeadingAsciiWhitespace(text);
  std::string word;
  while (!text.empty() && !absl::StrContains(" \t,()=!", text.front())) {
    if (text.front() == '\\' && text.size() > 1) text.remove_prefix(1);
    word += text.front();
    text.remove_prefix(1);
  }
  return word;
}

}  // namespace

bool LabelSelector::ConsumeCondition(absl::string_view& text,
                                     Condition& condition) {
  condition.name = ConsumeWord(text);
  if (condition.name.empty()) return false;
  if (const bool equals = Consume(text, "=="); equals || Consume(text, "!=")) {
    condition.excludes = !equals;
    condition.values.insert(ConsumeWord(text));
  } else if (const bool in = Consume(text, "in");
             in || Consume(text, "notin")) {
    condition.excludes = !in;
    if (!Consume(text, "(")) return false;
    do {
      condition.values.insert(ConsumeWord(text));
    } while (Consume(text, ","));
    return Consume(text, ")");
  }
  return true;
}

absl::StatusOr<LabelSelector> LabelSelector::Parse(absl::string_view text) {
  LabelSelector selector;
  absl::string_view rest = absl::StripAsciiWhitespace(text);
  if (rest.empty()) return selector;
  bool valid = true;
  do {
    valid = ConsumeCondition(rest, selector.conditions_.emplace_back());
  } while (valid && Consume(rest, ","));
  if (valid && rest.empty()) return selector;
  return absl::InvalidArgumentError(absl::StrCat(
      "Cannot parse the label selector '", text,
      "'; use a, a==b, a!=b, a in (b,c) or a notin (b,c), joined by commas"));
}

bool LabelSelector::Matches(const Labels& labels) const {
  return std::ranges::all_of(conditions_, [&](const Condition& condition) {
    const auto label = labels.find(condition.name);
    return label != labels.end() &&
           condition.values.contains(label->second) != condition.excludes;
  });
}

}  // namespace quorate::marathon
