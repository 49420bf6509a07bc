// JSON for security settings, where a typing error must not go unnoticed.

#ifndef QUORATE_CORE_SECURITY_AUTH_STRICT_JSON_H_
#define QUORATE_CORE_SECURITY_AUTH_STRICT_JSON_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"

namespace quorate::auth {

inline constexpr size_t kMaxFileBytes = 8 << 20;

// Decodes the text as flags::DecodeText does, within kMaxFileBytes.
absl::StatusOr<std::string> DecodeFile(absl::string_view bytes);

// DecodeFile and json::Parse, but a repeated key is an error. Errors give the
// line and never quote a value, which may be a secret.
absl::StatusOr<json::Value> ParseStrictJson(absl::string_view bytes);

// Returns InvalidArgument with the message "PLACE: PROBLEM".
absl::Status InvalidAt(absl::string_view place, absl::string_view problem);

// InvalidArgument, beginning with `place`, unless `value` is an object with no
// keys other than `known`.
absl::Status CheckKeys(const json::Value& value,
                       const std::vector<std::string>& known,
                       absl::string_view place);

// The items of an array. As in Mesos, a single value stands for a list of one,
// and null for an empty list.
std::vector<const json::Value*> ListOf(const json::Value& value);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_STRICT_JSON_H_
