#include "core/security/auth/strict_json.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/flags/text.h"
#include "io/status_macros.h"

namespace quorate::auth {
namespace {

constexpr size_t kMaxKeyBytes = 80;
constexpr size_t kMaxListedKeys = 4;

std::string QuotedKey(absl::string_view key) {
  return absl::StrCat("\"", flags::Printable(key.substr(0, kMaxKeyBytes)),
                      "\"");
}

}  // namespace

absl::StatusOr<std::string> DecodeFile(absl::string_view bytes) {
  if (bytes.size() > kMaxFileBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the file is larger than ", kMaxFileBytes >> 20, " MiB"));
  }
  return flags::DecodeText(bytes);
}

absl::StatusOr<json::Value> ParseStrictJson(absl::string_view bytes) {
  ASSIGN_OR_RETURN(const std::string text, DecodeFile(bytes));
  std::optional<std::string> repeated;
  auto value = json::ParseAndFindRepeatedKey(text, repeated);
  if (!value.ok()) {
    const absl::string_view message = value.status().message();
    return absl::InvalidArgumentError(absl::StrCat(
        "not valid JSON: ", message.substr(0, message.find(" near"))));
  }
  if (repeated) {
    return absl::InvalidArgumentError(
        absl::StrCat("the key ", QuotedKey(*repeated),
                     " appears twice in one object; merge the two"));
  }
  return value;
}

absl::Status InvalidAt(absl::string_view place, absl::string_view problem) {
  return absl::InvalidArgumentError(absl::StrCat(place, ": ", problem));
}

absl::Status CheckKeys(const json::Value& value,
                       const std::vector<std::string>& known,
                       absl::string_view place) {
  if (!value.is_object()) {
    return InvalidAt(place, "expected a JSON object");
  }
  for (const auto& [key, member] : value.members()) {
    if (std::ranges::count(known, key) > 0) continue;
    std::string hint = "; see docs/mesos/secure.md for the keys";
    if (const auto nearest =
            flags::Nearest(key.substr(0, kMaxKeyBytes), known, 2)) {
      hint = absl::StrCat("; did you mean \"", *nearest, "\"?");
    } else if (known.size() <= kMaxListedKeys) {
      hint = absl::StrCat("; the keys are ", absl::StrJoin(known, ", "));
    }
    return InvalidAt(place, absl::StrCat("unknown key ", QuotedKey(key), hint));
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
