#include "core/definitions/json/ignored_keys.h"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/flags/text.h"

namespace quorate::marathon {
namespace {

using json::Value;

// Without case, dashes and underscores.
std::string Folded(absl::string_view key) {
  std::string folded = absl::AsciiStrToLower(key);
  std::erase_if(folded, [](char c) { return c == '_' || c == '-'; });
  return folded;
}

// As "cmd" is of "command", and "mem" of "memory".
bool IsAbbreviation(const std::string& part, const std::string& whole) {
  if (part.size() < 3 || part.front() != whole[0]) return false;
  size_t matched = 0;
  for (const char c : whole)
    matched += matched < part.size() && c == part[matched];
  return matched == part.size();
}

// Suggests one of the `known` keys, if any is like `key`.
void SuggestSimilar(const std::string& key, const std::set<std::string>& known,
                    IgnoredKey& out) {
  const std::string folded = Folded(key);
  std::map<std::string, std::string> by_folded;
  std::vector<std::string> candidates;
  for (const std::string& each : known) {
    candidates.push_back(Folded(each));
    by_folded[candidates.back()] = each;
  }
  if (const auto near =
          flags::Nearest(folded, candidates, folded.size() <= 5 ? 1 : 2)) {
    out.suggestion = by_folded[*near];
    out.is_misspelt = true;
    return;
  }
  for (const auto& [other, each] : by_folded) {
    if (IsAbbreviation(other, folded) || IsAbbreviation(folded, other)) {
      out.suggestion = each;
      return;
    }
  }
  if ((folded == "timezone" || folded == "tz") &&
      known.contains("scheduleTimeZone"))
    out.suggestion = "scheduleTimeZone";
}

// A step "[]" stands for the first item of an array.
using KeyPath = std::vector<std::string>;

// The keys that the parser asks of an empty object at `path`.
std::set<std::string> KeysAt(const KeyPath& path, TracingParser parse) {
  Value document{Value::Object()};
  for (auto step = path.rbegin(); step != path.rend(); ++step) {
    document = *step == "[]" ? Value(Value::Array{document})
                             : Value(Value::Object{{*step, document}});
  }
  json::ReadTrace trace;
  parse(document, trace);
  const Value* inner = &document;
  for (const std::string& step : path) {
    inner = step == "[]" ? &(*inner)[size_t{0}] : &(*inner)[step];
  }
  const json::ReadTrace::Use* use = trace.Find(*inner);
  return use == nullptr ? std::set<std::string>() : use->keys;
}

// Maps each key of the format, folded, to its shortest path.
std::map<std::string, std::string> ExploreFormat(TracingParser parse) {
  constexpr size_t kMaxSteps = 4;
  std::map<std::string, std::string> places;
  std::deque<std::pair<KeyPath, std::string>> open = {{}};
  for (; !open.empty(); open.pop_front()) {
    const auto [path, prefix] = open.front();
    for (const std::string& key : KeysAt(path, parse)) {
      places.emplace(Folded(key), prefix + key);
      if (path.size() >= kMaxSteps) continue;
      KeyPath longer = path;
      longer.push_back(key);
      open.emplace_back(longer, absl::StrCat(prefix, key, "."));
      longer.emplace_back("[]");
      open.emplace_back(longer, absl::StrCat(prefix, key, "[]."));
    }
  }
  return places;
}

class KeyFinder {
 public:
  KeyFinder(const Value& document, TracingParser parse, bool searches_format)
      : parse_(parse) {
    if (!searches_format) places_.emplace();
    parse(document, trace_);
    Visit(document, "");
  }

  const std::vector<IgnoredKey>& found() const { return found_; }

 private:
  static constexpr size_t kMaxFound = 100;

  void Visit(const Value& value, const std::string& path) {
    for (size_t i = 0; i < value.items().size(); ++i) {
      Visit(value[i], absl::StrCat(path, "[", i, "]"));
    }
    const json::ReadTrace::Use* use = trace_.Find(value);
    if (use == nullptr) return;
    for (const auto& [key, member] : value.members()) {
      const std::string inner = path.empty() ? key : path + "." + key;
      if (use->as_map || use->keys.contains(key)) {
        Visit(member, inner);
      } else if (!member.is_null() && found_.size() < kMaxFound) {
        Suggest(key, use->keys, found_.emplace_back(IgnoredKey{inner}));
      }
    }
  }

  void Suggest(const std::string& key, const std::set<std::string>& known,
               IgnoredKey& out) {
    constexpr size_t kMaxKeyBytes = 100;
    if (key.size() > kMaxKeyBytes) return;
    SuggestSimilar(key, known, out);
    if (!out.suggestion.empty()) return;
    if (!places_) places_ = ExploreFormat(parse_);
    const auto place = places_->find(Folded(key));
    if (place != places_->end() && place->second != out.path) {
      out.suggestion = place->second;
    }
  }

  const TracingParser parse_;
  json::ReadTrace trace_;
  std::optional<std::map<std::string, std::string>> places_;
  std::vector<IgnoredKey> found_;
};

}  // namespace

std::vector<IgnoredKey> FindIgnoredKeys(const Value& document,
                                        TracingParser parse) {
  return KeyFinder(document, parse, /*searches_format=*/true).found();
}

std::vector<std::string> DescribeIgnoredKeys(const Value& document,
                                             TracingParser parse,
                                             bool is_answer,
                                             bool searches_format) {
  const KeyFinder finder(document, parse, searches_format);
  std::vector<std::string> clauses;
  for (const IgnoredKey& key : finder.found()) {
    // In YAML, keys with "x-" hold anchors.
    if ((is_answer && !key.is_misspelt) || key.path.starts_with("x-")) continue;
    clauses.push_back(absl::StrCat(
        "the key '", key.path.substr(0, 200), "' is ignored",
        key.suggestion.empty() ? ""
                               : "; did you mean '" + key.suggestion + "'?"));
  }
  return clauses;
}

bool HasVersionTime(const Value& definition) {
  return absl::StrContains(definition["version"].AsString(), 'T');
}

}  // namespace quorate::marathon
