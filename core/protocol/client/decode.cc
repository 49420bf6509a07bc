#include "core/protocol/client/decode.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "core/base/text/text.h"

namespace quorate::client {

void Field::Read(std::string& out) const {
  if (!value_.is_string()) return Fail("is not a string");
  out = std::string(value_.AsString());
}

void Field::Read(bool& out) const {
  if (!value_.is_bool()) return Fail("is not true or false");
  out = value_.AsBool();
}

void Field::Read(int64_t& out) const {
  if (!value_.is_int()) return Fail("is not a whole number");
  out = value_.AsInt();
}

void Field::Read(uint64_t& out) const {
  if (!value_.is_uint()) return Fail("is not a whole number of at least 0");
  out = value_.AsUint();
}

void Field::Read(double& out) const {
  if (!value_.is_number()) return Fail("is not a number");
  out = value_.AsDouble();
}

void Field::Read(json::Value& out) const { out = value_; }

const json::Value& Field::Find(absl::string_view path) const {
  const json::Value* found = &value_;
  for (size_t dot; (dot = path.find('.')) != path.npos;
       path.remove_prefix(dot + 1)) {
    found = &(*found)[path.substr(0, dot)];
  }
  return (*found)[path];
}

std::string Field::Path() const {
  constexpr size_t kMaxKeyBytes = 100;
  if (parent_ == nullptr) return "";
  const std::string above = parent_->Path();
  if (key_.empty() && parent_->value_.is_array()) {
    return absl::StrCat(above, "[", &value_ - parent_->value_.items().data(),
                        "]");
  }
  return absl::StrCat(above, above.empty() ? "" : ".",
                      text::Escaped(key_.substr(0, kMaxKeyBytes)));
}

void Field::Fail(absl::string_view problem) const {
  if (!error_.empty()) return;
  error_ = parent_ == nullptr ? absl::StrCat("it ", problem)
                              : absl::StrCat("'", Path(), "' ", problem);
}

absl::Status NotUnderstood(absl::string_view subject,
                           absl::string_view problem) {
  return absl::InternalError(
      absl::StrCat(subject, " is not understood: ", problem,
                   "; check the server's address and version"));
}

}  // namespace quorate::client
