#include "core/chronos/job/json_field.h"

#include <cmath>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/json/copy.h"
#include "core/base/json/read_trace.h"
#include "core/protocol/schedules/calendar.h"

namespace quorate::chronos {

JsonField JsonField::operator[](absl::string_view key) const {
  if (present() && !value_.is_object()) Fail("expected an object");
  if (trace_ != nullptr) trace_->Record(value_).keys.emplace(key);
  return JsonField(value_[key], status_,
                   absl::StrCat(path_, path_.empty() ? "" : ".", key))
      .TraceInto(trace_);
}

std::vector<JsonField> JsonField::Items() const {
  std::vector<JsonField> items;
  if (present() && !value_.is_array()) {
    Fail("expected an array");
  } else if (value_.items().size() > kMaxItems) {
    Fail(absl::StrCat("more than ", kMaxItems, " items"));
  } else {
    for (const json::Value& item : value_.items()) {
      items
          .emplace_back(item, status_,
                        absl::StrCat(path_, "[", items.size(), "]"))
          .TraceInto(trace_);
    }
  }
  return items;
}

std::vector<std::string> JsonField::KeysWithValues() const {
  std::vector<std::string> keys;
  for (const auto& [key, member] : value_.members()) {
    const bool empty = member.is_array() || member.is_object()
                           ? member.items().empty() && member.members().empty()
                           : JsonField(member, status_).blank();
    if (!empty && member.AsBool(true)) keys.push_back(key);
  }
  return keys;
}

std::string JsonField::Text(absl::string_view fallback) const {
  if (trace_ != nullptr && present()) trace_->Record(value_).as_text = true;
  if (value_.is_bool() || value_.is_number()) return json::ToText(value_);
  if (present() && !value_.is_string()) Fail("expected a string");
  const absl::string_view text = value_.AsString(fallback);
  if (absl::StrContains(text, '\0')) Fail("contains a NUL character");
  return std::string(text);
}

std::string JsonField::RequiredText() const {
  if (blank()) Fail("a value is required");
  return Text();
}

bool JsonField::Bool(bool fallback) const {
  if (blank()) return fallback;
  const std::string text = Text();
  bool value = fallback;
  if (!absl::SimpleAtob(text, &value)) {
    Fail(absl::StrCat("expected true or false, not ", Quoted(text)));
  }
  return value;
}

double JsonField::Number(double max) const {
  if (blank()) return 0;
  const std::string text = Text();
  double value = 0;
  if (absl::SimpleAtod(text, &value) && value >= 0 && value <= max) {
    return value;
  }
  Fail(absl::StrFormat("expected a number from 0 to %.0f, not %s", max,
                       Quoted(text)));
  return 0;
}

int64_t JsonField::Integer(int64_t max, int64_t fallback) const {
  if (blank()) return fallback;
  const double value = Number(static_cast<double>(max));
  if (value != std::floor(value)) Fail("expected a whole number");
  return static_cast<int64_t>(value);
}

void JsonField::Fail(absl::string_view problem) const {
  status_.Update(path_.empty() ? absl::InvalidArgumentError(
                                     absl::StrCat("the job: ", problem))
                               : FieldError(path_, problem));
}

absl::Status FieldError(absl::string_view path, absl::string_view problem) {
  absl::Status error =
      absl::InvalidArgumentError(absl::StrCat("'", path, "': ", problem));
  error.SetPayload(kFieldPayload, absl::Cord(path));
  return error;
}

}  // namespace quorate::chronos
