#include "scenarios/agent/launches/facts.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace quorate::scenarios {
namespace {

std::string Below(const std::string& key, const std::string& name) {
  return key.empty() ? name : absl::StrCat(key, ".", name);
}

// All scalars in `value`, except in its member `except`.
std::string WordsOf(const json::Value& value, absl::string_view except = "") {
  if (value.is_string()) return std::string(value.AsString());
  if (value.is_bool()) return value.AsBool() ? "true" : "false";
  if (value.is_int()) return absl::StrCat(value.AsInt());
  if (value.is_uint()) return absl::StrCat(value.AsUint());
  if (value.is_number()) return absl::StrCat(value.AsDouble());
  std::vector<std::string> words;
  for (const json::Value& item : value.items()) words.push_back(WordsOf(item));
  for (const auto& [name, member] : value.members()) {
    if (name != except) words.push_back(WordsOf(member));
  }
  std::erase(words, "");
  return absl::StrJoin(words, " ");
}

// The name of the member that identifies `object`, or "".
const char* IdMemberOf(const json::Value& object) {
  for (const char* name : {"task_id", "executor_id", "id", "destination", "key",
                           "name", "path", "type"}) {
    // In /state, a task has the empty executor_id.
    if (!WordsOf(object[name]).empty()) return name;
  }
  return "";
}

void AddSystemCalls(const json::Value& rules, Facts& facts) {
  for (const json::Value& rule : rules.items()) {
    std::string kind = WordsOf(rule, "names");
    std::ranges::replace(kind, ' ', '/');
    for (const json::Value& name : rule["names"].items())
      ChangeWords(facts["seccomp." + kind], name.AsString(), true);
  }
}

}  // namespace

void AddFacts(const json::Value& value, const std::string& key, Facts& facts) {
  for (const auto& [name, member] : value.members())
    AddFacts(member, Below(key, name), facts);
  if (!value.members().empty()) return;
  if (!value[size_t{0}].is_object()) {
    facts[key] = WordsOf(value);
    return;
  }
  for (size_t i = 0; i < value.items().size(); ++i) {
    std::string id = WordsOf(value[i][IdMemberOf(value[i])]);
    if (id.empty()) id = WordsOf(value[i]["executor_info"]["executor_id"]);
    AddFacts(value[i], Below(key, id.empty() ? absl::StrCat(i) : id), facts);
  }
}

void AddConfiguration(const json::Value& value, const std::string& key,
                      Facts& facts) {
  if (key == "seccomp.syscalls") return AddSystemCalls(value, facts);
  for (const auto& [name, member] : value.members())
    AddConfiguration(member, Below(key, name), facts);
  if (value.is_object()) return;
  if (!value.is_array()) facts[key] = WordsOf(value);
  for (const json::Value& item : value.items()) {
    if (key == "env") {
      const std::pair<std::string, std::string> variable =
          absl::StrSplit(item.AsString(), absl::MaxSplits('=', 1));
      facts["env." + variable.first] = variable.second;
    } else if (key.starts_with("capabilities.")) {
      ChangeWords(facts[key], item.AsString().substr(sizeof("CAP_") - 1), true);
    } else if (key == "user.additionalGids") {
      ChangeWords(facts[key], WordsOf(item), true);
    } else {
      const char* const id = IdMemberOf(item);
      std::string& words = facts[*id ? Below(key, WordsOf(item[id])) : key];
      absl::StrAppend(&words, words.empty() ? "" : " ", WordsOf(item, id));
    }
  }
}

void ChangeWords(std::string& words, absl::string_view word, bool add) {
  std::set<absl::string_view> all =
      absl::StrSplit(words, ' ', absl::SkipEmpty());
  all.erase(word);
  if (add) all.insert(word);
  words = absl::StrJoin(all, " ");
}

std::string DifferenceOf(const Facts& expected, const Facts& actual) {
  std::string text;
  for (const auto& [key, value] : expected) {
    const auto found = actual.find(key);
    if (found == actual.end()) {
      absl::StrAppend(&text, "\n  lacks ", key, " = ", value);
    } else if (value != "?" && value != found->second) {
      absl::StrAppend(&text, "\n  has ", key, " = ", found->second,
                      ", and not ", value);
    }
  }
  for (const auto& [key, value] : actual) {
    if (!expected.contains(key))
      absl::StrAppend(&text, "\n  also has ", key, " = ", value);
  }
  return text;
}

}  // namespace quorate::scenarios
