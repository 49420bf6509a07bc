// The stored form of definitions: the API's JSON with the three versions.
// Decoding does not validate, so a definition that was accepted once still
// loads under other flags. It fails with DataLoss.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_STORED_H_
#define QUORATE_CORE_DEFINITIONS_JSON_STORED_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/definitions/catalog/change.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

std::string EncodeSpec(const RunSpec& spec);
absl::StatusOr<RunSpecPtr> DecodeSpec(absl::string_view bytes);

std::string EncodeGroup(const GroupSpec& group);
absl::StatusOr<GroupSpec> DecodeGroup(absl::string_view bytes);

// Includes both sides of every entry in full.
std::string EncodeChange(const Change& change);
absl::StatusOr<Change> DecodeChange(absl::string_view bytes);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_STORED_H_
