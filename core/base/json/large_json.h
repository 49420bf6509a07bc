// Reads a JSON document a piece at a time. The state of a large cluster has
// more values than Parse allows, and most of them are not needed.

#ifndef QUORATE_CORE_BASE_JSON_LARGE_JSON_H_
#define QUORATE_CORE_BASE_JSON_LARGE_JSON_H_

#include <functional>
#include <map>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"

namespace quorate::json {

// Receives the text of one item, which has not been validated yet.
using OnItem = std::function<absl::Status(absl::string_view text)>;

// Stops at the first error. Null counts as an empty array.
absl::Status ReadItems(absl::string_view array, const OnItem& on_item);

// Returns the object without the members that `lists` names. Their items go to
// the functions in `lists`; a member whose function is null is skipped.
absl::StatusOr<Value> ReadObject(
    absl::string_view object, const std::map<absl::string_view, OnItem>& lists);
// Also fails if the object lacks the list `required`.
absl::StatusOr<Value> ReadObject(
    absl::string_view object, const std::map<absl::string_view, OnItem>& lists,
    absl::string_view required);

}  // namespace quorate::json

#endif  // QUORATE_CORE_BASE_JSON_LARGE_JSON_H_
