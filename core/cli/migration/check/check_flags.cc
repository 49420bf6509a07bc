#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/cli/migration/check/parts.h"
#include "core/cli/migration/file/records.h"
#include "core/security/auth/acls.h"

namespace quorate::migration {
namespace {

using absl::StrCat;
using google::protobuf::io::Tokenizer;
using json::Value;

// Mesos shows its ACLs in protobuf's text format. This converts them to JSON.
class AclTextReader : private google::protobuf::io::ErrorCollector {
 public:
  // `text` outlives the reader.
  explicit AclTextReader(const std::string& text)
      : stream_(text.data(), static_cast<int>(text.size())),
        tokens_(&stream_, this) {}

  std::optional<std::string> ToJson() {
    tokens_.Next();
    const Value acls = ReadMessage(0);
    if (failed_ || tokens_.current().type != Tokenizer::TYPE_END) return {};
    return json::ToText(acls);
  }

 private:
  // The levels are the ACLs, a rule and an entity.
  static constexpr int kMaxDepth = 2;

  void AddError(int, int, const std::string&) override { failed_ = true; }

  Value ReadMessage(int depth) {
    Value::Object members;
    std::map<std::string, Value::Array> lists;
    while (!failed_ && tokens_.current().type == Tokenizer::TYPE_IDENTIFIER) {
      const std::string key = Take();
      Value value = ReadValue(depth);
      if (key == "values" || (depth == 0 && value.is_object())) {
        lists[key].push_back(std::move(value));
      } else {
        members[key] = std::move(value);
      }
    }
    for (auto& [key, items] : lists) members[key] = Value(std::move(items));
    return Value(std::move(members));
  }

  Value ReadValue(int depth) {
    const std::string symbol = Take();
    if (symbol == "{" && depth < kMaxDepth) {
      Value message = ReadMessage(depth + 1);
      failed_ |= Take() != "}";
      return message;
    }
    failed_ |= symbol != ":";
    if (tokens_.current().type != Tokenizer::TYPE_STRING) return Value(Take());
    std::string text;
    Tokenizer::ParseString(Take(), &text);
    return Value(std::move(text));
  }

  std::string Take() {
    std::string text = tokens_.current().text;
    tokens_.Next();
    return text;
  }

  google::protobuf::io::ArrayInputStream stream_;
  Tokenizer tokens_;
  bool failed_ = false;
};

FlagVerdict JudgeAcls(const std::string& shown) {
  const absl::string_view text = absl::StripAsciiWhitespace(shown);
  if (text.empty() || absl::StartsWith(text, "/") ||
      absl::StartsWith(text, "file://")) {
    return {};
  }
  const absl::Status status =
      auth::Acls::Parse(AclTextReader(shown).ToJson().value_or(shown)).status();
  if (status.ok()) return {};
  return {FlagVerdict::Kind::kRefused, StrCat("--acls: ", status.message())};
}

}  // namespace

void CheckFlags(const Export& file, const FlagJudge& judge, Findings& out) {
  if (IsFromQuorate(file)) return;
  // Most flags are the same on all agents.
  std::map<std::tuple<bool, std::string, std::string>, FlagVerdict> verdicts;
  for (const Value& record : file.servers) {
    const auto server = client::As<ServerRecord>(record);
    const bool of_agent = server.type == "agent";
    const std::string object = StrCat(server.type, " ", server.name);
    std::map<FlagVerdict::Kind, std::vector<absl::string_view>> names;
    for (const auto& [name, value] : server.flags) {
      const auto [entry, is_new] =
          verdicts.try_emplace({of_agent, name, value});
      FlagVerdict& verdict = entry->second;
      if (is_new) {
        verdict =
            name == "acls" ? JudgeAcls(value) : judge(of_agent, name, value);
      }
      names[verdict.kind].push_back(name);
      if (verdict.kind != FlagVerdict::Kind::kRefused) continue;
      out.Block(object, verdict.reason,
                "make sure that you can do without it, and leave it out of the "
                "new configuration");
    }
    if (const auto& list = names[FlagVerdict::Kind::kIgnored]; !list.empty()) {
      out.Warn(object, "these flags are ignored: " + absl::StrJoin(list, ", "),
               "most have their defaults; --check_config explains those that "
               "you have set");
    }
    if (const auto& list = names[FlagVerdict::Kind::kUnknown]; !list.empty()) {
      out.Warn(object, "these flags are unknown: " + absl::StrJoin(list, ", "),
               "leave them out of the new configuration, or the program will "
               "not start");
    }
  }
}

}  // namespace quorate::migration
