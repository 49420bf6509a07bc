#include "core/definitions/json/field.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/read_trace.h"
#include "core/definitions/spec/version.h"

namespace quorate::marathon {

// The "error.*" texts are Marathon's; its web UI and clients match them.

bool Field::Expect(bool matches, absl::string_view error) const {
  if (present_ && !matches) Fail(error);
  return present_ && matches;
}

const Field& Field::Required() const {
  if (!present_) Fail("error.path.missing");
  return *this;
}

bool Field::IsObject() const {
  return Expect(value_->is_object(), "error.expected.jsobject");
}

Field Field::operator[](absl::string_view key) const {
  Field member((*value_)[key], *problems_, absl::StrCat(path_, "/", key));
  member.present_ = IsObject() && !member.value_->is_null();
  if (trace_ != nullptr) trace_->Record(*value_).keys.emplace(key);
  member.trace_ = trace_;
  return member;
}

std::vector<Field> Field::Items() const {
  std::vector<Field> items;
  if (!Expect(value_->is_array(), "error.expected.jsarray")) return items;
  for (const json::Value& item : value_->items()) {
    items.emplace_back(item, *problems_, ItemPath(path_, items.size()))
        .TraceInto(trace_);
  }
  return items;
}

std::vector<std::pair<std::string, Field>> Field::Members() const {
  std::vector<std::pair<std::string, Field>> members;
  if (!IsObject()) return members;
  if (trace_ != nullptr) trace_->Record(*value_).as_map = true;
  for (const auto& [key, value] : value_->members()) {
    members.emplace_back(key,
                         Field(value, *problems_, absl::StrCat(path_, "/", key))
                             .TraceInto(trace_));
  }
  return members;
}

bool Field::Read(bool& out) const {
  if (!Expect(value_->is_bool(), "error.expected.jsboolean")) return false;
  out = value_->AsBool();
  return true;
}

bool Field::Read(int64_t& out) const {
  if (!Expect(value_->is_number(), "error.expected.jsnumber") ||
      !Expect(value_->is_int(), "error.expected.int")) {
    return false;
  }
  out = value_->AsInt();
  return true;
}

bool Field::Read(int& out) const {
  int64_t wide = 0;
  if (!Read(wide) || !Expect(std::in_range<int>(wide), "error.expected.int")) {
    return false;
  }
  out = static_cast<int>(wide);
  return true;
}

bool Field::Read(double& out) const {
  if (!Expect(value_->is_number(), "error.expected.jsnumber")) return false;
  out = value_->AsDouble();
  return true;
}

bool Field::Read(std::string& out) const {
  if (trace_ != nullptr && present_) trace_->Record(*value_).as_text = true;
  if (!Expect(value_->is_string(), "error.expected.jsstring")) return false;
  // Commands, variables and paths end up in C strings.
  if (!Expect(!absl::StrContains(value_->AsString(), '\0'),
              "must not contain a NUL character")) {
    return false;
  }
  out = std::string(value_->AsString());
  return true;
}

bool Field::Read(io::WallTime& out) const {
  std::string text;
  if (!Read(text)) return false;
  const std::optional<io::WallTime> time = ParseTimestamp(text);
  if (!time) {
    Fail("must be a timestamp such as 2015-04-02T09:37:00.596Z");
    return false;
  }
  out = *time;
  return true;
}

bool Field::Read(Labels& out) const {
  for (const auto& [key, member] : Members()) member.Read(out[key]);
  return present_;
}

std::optional<size_t> Field::Match(Names names) const {
  std::string text;
  if (!Read(text)) return std::nullopt;
  for (size_t i = 0; i < names.size(); ++i) {
    if (absl::EqualsIgnoreCase(text, names[i])) return i;
  }
  Fail(absl::StrCat("'", text, "' is not one of '",
                    absl::StrJoin(names, "', '"), "'"));
  return std::nullopt;
}

bool Field::ReadName(std::string& out, Names names) const {
  const std::optional<size_t> index = Match(names);
  if (index) out = std::string(names[*index]);
  return index.has_value();
}

}  // namespace quorate::marathon
