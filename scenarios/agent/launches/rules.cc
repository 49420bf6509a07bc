#include "scenarios/agent/launches/rules.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "glog/logging.h"

namespace quorate::scenarios {
namespace {

// The files of rules/ in order, each after a line "file NAME".
constexpr char kRuleText[] =
#include "scenarios/agent/launches/rules.inc"
    ;

struct Rule {
  std::string kind;
  std::vector<std::string> traits;  // The first names the rule's group.
  std::vector<std::string> conditions;
  std::vector<RuleLine> lines;
};

Rule ParseHeading(absl::string_view heading) {
  const std::vector<std::string> words = absl::StrSplit(heading, ' ');
  Rule rule{.kind = words[0]};
  CHECK(Traits({"when", "choose", "maybe", "refuse", "operation"})
            .contains(rule.kind))
      << heading;
  if (rule.kind == "refuse") rule.traits = {"refused"};
  bool is_condition = rule.kind == "when";
  for (const std::string& word : std::span(words).subspan(1)) {
    if (word == "if") {
      is_condition = true;
    } else {
      (is_condition ? rule.conditions : rule.traits).push_back(word);
    }
  }
  return rule;
}

RuleLine ParseLine(absl::string_view text, const std::string& prefix) {
  using Pair = std::pair<std::string, std::string>;
  const Pair first = absl::StrSplit(text, absl::MaxSplits(' ', 1));
  const Pair second = absl::StrSplit(first.second, absl::MaxSplits(' ', 1));
  for (const char* verb : {"=", "~", "<", "+=", "-=", "absent"}) {
    if (second.first != verb) continue;
    return {.key = prefix + first.first, .verb = verb, .text = second.second};
  }
  return {.verb = first.first, .text = first.second};
}

std::vector<Rule> ParseRules(absl::string_view text) {
  std::vector<Rule> rules;
  std::string file;
  std::string prefix;
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const absl::string_view words = absl::StripAsciiWhitespace(line);
    if (words.empty() || words[0] == '#') continue;
    if (absl::ConsumePrefix(&line, "file ")) {
      file = std::string(line);
      number = 0;
    } else if (line[0] != ' ') {
      rules.push_back(ParseHeading(line));
      prefix.clear();
    } else if (absl::StartsWith(line, "    ")) {
      std::string& last = rules.back().lines.back().text;
      absl::StrAppend(&last, last.empty() ? "" : " ", words);
    } else if (RuleLine parsed = ParseLine(words, prefix);
               parsed.verb == "under") {
      prefix = parsed.text;
    } else {
      if (parsed.key.empty()) prefix.clear();
      parsed.place = absl::StrCat(file, ":", number);
      rules.back().lines.push_back(std::move(parsed));
    }
  }
  return rules;
}

const std::vector<Rule>& AllRules() {
  static const auto& rules = *new std::vector<Rule>(ParseRules(kRuleText));
  return rules;
}

bool Fits(const std::vector<std::string>& conditions, const Traits& traits) {
  return std::ranges::all_of(conditions, [&](const std::string& condition) {
    return condition[0] == '!' ? !traits.contains(condition.substr(1))
                               : traits.contains(condition);
  });
}

// Returns null if no rule of the group applies.
const Rule* DrawFromGroup(std::span<const Rule> group, io::Random& random,
                          const DrawOdds& odds, const Traits& traits) {
  const Rule& first = group.front();
  uint64_t percent = 100;
  if (first.kind == "maybe") percent = odds.feature_percent;
  if (first.kind == "refuse") percent = odds.refusal_percent;
  if (percent < 100 && random.Below(100) >= percent) return nullptr;
  std::vector<const Rule*> fitting;
  for (const Rule& rule : group) {
    if (Fits(rule.conditions, traits)) fitting.push_back(&rule);
  }
  return fitting.empty() ? nullptr : fitting[random.Below(fitting.size())];
}

void Append(const Rule& rule, RuleLines& lines) {
  for (const RuleLine& line : rule.lines) lines.push_back(&line);
}

// The facts that `key` names: itself, or all that begin so if it ends in "*".
template <typename Map>
auto RangeOf(Map& facts, const std::string& key) {
  if (!key.ends_with('*')) return facts.equal_range(key);
  const std::string prefix = key.substr(0, key.size() - 1);
  return std::pair(facts.lower_bound(prefix),
                   facts.lower_bound(prefix + "\x7f"));
}

bool Satisfies(const std::string& value, const std::string& verb,
               const std::string& text) {
  if (verb == "~") return absl::StrContains(value, text);
  if (verb == "=") return text == "?" || value == text;
  double number = 0;
  double limit = 0;
  return verb == "<" && absl::SimpleAtod(value, &number) &&
         absl::SimpleAtod(text, &limit) && number < limit;
}

}  // namespace

RuleLines DrawLaunch(io::Random& random, const DrawOdds& odds, Traits& traits) {
  const std::vector<Rule>& rules = AllRules();
  RuleLines lines;
  for (auto begin = rules.begin(); begin != rules.end();) {
    const auto end =
        std::find_if(begin + 1, rules.end(), [&](const Rule& rule) {
          return rule.traits.empty() || begin->traits.empty() ||
                 rule.traits[0] != begin->traits[0];
        });
    const std::span<const Rule> group(std::exchange(begin, end), end);
    if (group.front().kind == "operation") continue;
    const Rule* const rule = DrawFromGroup(group, random, odds, traits);
    if (rule == nullptr) continue;
    traits.insert(rule->traits.begin(), rule->traits.end());
    Append(*rule, lines);
  }
  return lines;
}

RuleLines DrawOperation(io::Random& random, const Traits& traits) {
  std::vector<const Rule*> fitting;
  for (const Rule& rule : AllRules()) {
    if (rule.kind != "operation" || !Fits(rule.conditions, traits)) continue;
    // An operation that needs a trait fits fewer tasks, and is preferred.
    const bool is_special =
        !rule.conditions.empty() && rule.conditions[0][0] != '!';
    fitting.insert(fitting.end(), is_special ? 3 : 1, &rule);
  }
  RuleLines lines;
  Append(*fitting[random.Below(fitting.size())], lines);
  return lines;
}

std::string Expand(const std::string& text, const Facts& variables) {
  if (text.find('$') == text.npos) return text;
  std::string result = text;
  while (absl::StrReplaceAll(variables, &result) > 0) {
  }
  return result;
}

void ApplyFact(const RuleLine& line, const Facts& variables, Facts& expected) {
  const std::string key = Expand(line.key, variables);
  const std::string text = Expand(line.text, variables);
  if (!key.ends_with('*')) expected.try_emplace(key);
  auto [it, end] = RangeOf(expected, key);
  while (it != end) {
    if (line.verb == "=") it->second = text;
    const bool changes_words = line.verb == "+=" || line.verb == "-=";
    if (changes_words) {
      for (absl::string_view word : absl::StrSplit(text, ' '))
        ChangeWords(it->second, word, line.verb == "+=");
    }
    const bool goes =
        line.verb == "absent" || (changes_words && it->second.empty());
    it = goes ? expected.erase(it) : std::next(it);
  }
}

std::string CheckFact(const RuleLine& line, const Facts& variables,
                      const Facts& actual) {
  const std::string key = Expand(line.key, variables);
  const std::string text = Expand(line.text, variables);
  const auto [begin, end] = RangeOf(actual, key);
  const auto satisfies = [&](const auto& fact) {
    return Satisfies(fact.second, line.verb, text);
  };
  if (line.verb == "absent" ? begin == end : std::any_of(begin, end, satisfies))
    return "";
  return absl::StrCat("\n  ", line.place, " wants ", key, " ", line.verb, " ",
                      text, ", but it is ",
                      begin == end ? "absent" : begin->second.substr(0, 400));
}

}  // namespace quorate::scenarios
