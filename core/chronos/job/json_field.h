#ifndef QUORATE_CORE_CHRONOS_JOB_JSON_FIELD_H_
#define QUORATE_CORE_CHRONOS_JOB_JSON_FIELD_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"

namespace quorate::json {
class ReadTrace;
}

namespace quorate::chronos {

// InvalidArgument with "'PATH': PROBLEM". The path is also in this payload.
inline constexpr char kFieldPayload[] = "field";
absl::Status FieldError(absl::string_view path, absl::string_view problem);

// A value in a JSON document, read with the coercions that Chronos clients rely
// on: "0.5" is a number, "true" is a boolean, 7 is text, and null is absent.
// A value that cannot be coerced yields the fallback and sets the document's
// status, which keeps the first error and names the field by its path.
class JsonField {
 public:
  static constexpr size_t kMaxItems = 10000;

  // `value` and `status` outlive the field and all fields derived from it.
  JsonField(const json::Value& value, absl::Status& status,
            std::string path = "")
      : value_(value), status_(status), path_(std::move(path)) {}

  // Records in `trace` what is read of this field and of those derived from it.
  JsonField& TraceInto(json::ReadTrace* trace) {
    trace_ = trace;
    return *this;
  }

  bool present() const { return !value_.is_null(); }

  const json::Value& value() const { return value_; }

  JsonField operator[](absl::string_view key) const;
  std::vector<JsonField> Items() const;
  // The keys of the members that are not null, false or empty.
  std::vector<std::string> KeysWithValues() const;

  // Refuses NUL, which no command line or environment can carry.
  std::string Text(absl::string_view fallback = "") const;
  std::string RequiredText() const;
  // For the next three, the empty string is absent as well.
  bool Bool(bool fallback = false) const;
  double Number(double max) const;  // Never negative; 0 if absent.
  int64_t Integer(int64_t max, int64_t fallback = 0) const;

  // Records "'PATH': PROBLEM".
  void Fail(absl::string_view problem) const;

 private:
  bool blank() const { return !present() || value_.AsString("-").empty(); }

  const json::Value& value_;
  absl::Status& status_;
  std::string path_;
  json::ReadTrace* trace_ = nullptr;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_JOB_JSON_FIELD_H_
