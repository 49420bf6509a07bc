#include "core/auth/strict_json.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/flags/text.h"
#include "core/json/reader.h"

namespace quorate::auth {
namespace {

constexpr size_t kMaxQuotedBytes = 80;
constexpr size_t kMaxListedKeys = 4;

std::string Quoted(absl::string_view key) {
  return absl::StrCat("\"", flags::Printable(key.substr(0, kMaxQuotedBytes)),
                      "\"");
}

class RepeatedKeyFinder final : public json::Handler {
 public:
  const std::optional<std::string>& repeated() const { return repeated_; }

  void OnStartObject() override { keys_.emplace_back(); }
  void OnEndObject() override { keys_.pop_back(); }
  void OnKey(absl::string_view key) override {
    if (!keys_.back().emplace(key).second) repeated_ = std::string(key);
  }
  void OnNull() override {}
  void OnBool(bool) override {}
  void OnInt(int64_t) override {}
  void OnUint(uint64_t) override {}
  void OnDouble(double) override {}
  void OnString(absl::string_view) override {}
  void OnStartArray() override {}
  void OnEndArray() override {}

 private:
  std::vector<std::set<std::string>> keys_;
  std::optional<std::string> repeated_;
};

}  // namespace

absl::StatusOr<std::string> DecodeFile(absl::string_view bytes) {
  if (bytes.size() > kMaxFileBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the file is larger than ", kMaxFileBytes >> 20, " MiB"));
  }
  return flags::DecodeText(bytes);
}

absl::StatusOr<json::Value> ParseStrictJson(absl::string_view bytes) {
  const absl::StatusOr<std::string> text = DecodeFile(bytes);
  if (!text.ok()) return text.status();
  RepeatedKeyFinder finder;
  const absl::Status read = json::Read(*text, finder);
  if (!read.ok()) {
    const absl::string_view message = read.message();
    return absl::InvalidArgumentError(absl::StrCat(
        "not valid JSON: ", message.substr(0, message.find(" near"))));
  }
  if (finder.repeated()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the key ", Quoted(*finder.repeated()),
                     " appears twice in one object; merge the two"));
  }
  return json::Parse(*text);
}

absl::Status CheckKeys(const json::Value& value,
                       const std::vector<std::string>& known,
                       absl::string_view place) {
  if (!value.is_object()) {
    return absl::InvalidArgumentError(
        absl::StrCat(place, ": expected a JSON object"));
  }
  for (const auto& [key, member] : value.members()) {
    if (std::ranges::count(known, key) > 0) continue;
    std::string hint = "; see docs/operating/secure.md for the keys";
    if (const auto nearest =
            flags::Nearest(key.substr(0, kMaxQuotedBytes), known, 2)) {
      hint = absl::StrCat("; did you mean \"", *nearest, "\"?");
    } else if (known.size() <= kMaxListedKeys) {
      hint = absl::StrCat("; the keys are ", absl::StrJoin(known, ", "));
    }
    return absl::InvalidArgumentError(
        absl::StrCat(place, ": unknown key ", Quoted(key), hint));
  }
  return absl::OkStatus();
}

std::vector<const json::Value*> ListOf(const json::Value& value) {
  std::vector<const json::Value*> list;
  for (const json::Value& item : value.items()) list.push_back(&item);
  if (!value.is_array() && !value.is_null()) list.push_back(&value);
  return list;
}

}  // namespace quorate::auth
