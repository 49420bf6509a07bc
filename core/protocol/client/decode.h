// Decodes the JSON answers of masters, agents, Marathon and Chronos.
//
//   absl::StatusOr<Answer<JobList>> list = Decode<JobList>(std::move(body));
//   if (!list.ok()) return list.status();
//   for (const Job& job : list->jobs) ...
//
// A struct names its keys in its method Read. A key is required if a tool would
// draw a wrong conclusion without it, and every supported release sends it. A
// value of the wrong type is an error; an unknown key is not.
//
// The messages of core/protocol/answers are decoded in the same way, by their
// options.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_DECODE_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_DECODE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"

namespace google::protobuf {
class FieldDescriptor;
class Message;
}  // namespace google::protobuf

namespace quorate::client {

template <typename T>
concept IsMessage = requires { T::descriptor(); };

// A value within an answer. Reading goes on after an error, and the first one
// is kept.
class Field {
 public:
  // Both arguments outlive the field.
  Field(const json::Value& value, std::string& error)
      : value_(value), error_(error) {}

  // `path` is a key, or several that dots separate. Null counts as missing, and
  // leaves `out` as it is.
  template <typename T>
  void RequiredIf(bool required, absl::string_view path, T& out) const {
    const Field member(*this, Find(path), path);
    if (!member.value_.is_null()) return member.Read(out);
    if (required) member.Fail("is missing");
  }
  template <typename T>
  void Required(absl::string_view path, T& out) const {
    RequiredIf(true, path, out);
  }
  template <typename T>
  void Optional(absl::string_view path, T& out) const {
    RequiredIf(false, path, out);
  }
  bool Has(absl::string_view path) const { return !Find(path).is_null(); }

  void Read(std::string& out) const;
  void Read(bool& out) const;
  void Read(int64_t& out) const;
  void Read(uint64_t& out) const;
  void Read(double& out) const;
  void Read(json::Value& out) const;
  template <typename T>
  void Read(std::optional<T>& out) const {
    if (!value_.is_null()) Read(out.emplace());
  }
  // Appends to `out`.
  template <typename T>
  void Read(std::vector<T>& out) const {
    if (!value_.is_array()) Fail("is not an array");
    for (const json::Value& item : value_.items()) {
      Field(*this, item, "").Read(out.emplace_back());
    }
  }
  template <typename T>
  void Read(std::map<std::string, T>& out) const {
    if (!value_.is_object()) Fail("is not an object");
    for (const auto& [key, member] : value_.members()) {
      Field(*this, member, key).Read(out[key]);
    }
  }
  template <typename T>
  void Read(T& out) const {
    // A struct may stand for an answer that is a bare array.
    if (value_.is_object() || requires { T::kMayBeArray; })
      return out.Read(*this);
    Fail("is not an object");
  }
  template <IsMessage T>
  void Read(T& out) const {
    ReadMessage(out);
  }

 private:
  Field(const Field& parent, const json::Value& value, absl::string_view key)
      : value_(value), error_(parent.error_), parent_(&parent), key_(key) {}

  using Message = google::protobuf::Message;
  using FieldDescriptor = google::protobuf::FieldDescriptor;

  void ReadMessage(Message& out) const;
  void ReadList(Message& out, const FieldDescriptor* field) const;
  // Sets that field of `out`, or appends to it if it is repeated.
  void ReadValue(Message& out, const FieldDescriptor* field) const;
  const json::Value& Find(absl::string_view path) const;
  std::string Path() const;
  void Fail(absl::string_view problem) const;

  const json::Value& value_;
  std::string& error_;
  const Field* parent_ = nullptr;
  absl::string_view key_;
};

// Returns the first problem, such as "'apps[2].id' is missing", or "".
template <typename T>
std::string ReadInto(const json::Value& value, T& out) {
  std::string problem;
  Field(value, problem).Read(out);
  return problem;
}

// The Internal error for an answer that has `problem`.
absl::Status NotUnderstood(absl::string_view subject,
                           absl::string_view problem);

// A decoded answer, with the JSON that it came from.
template <typename T>
struct Answer : T {
  json::Value source;
};

// What Decode returns. A message that needs its JSON has the field `json`.
template <typename T>
using Decoded = std::conditional_t<IsMessage<T>, T, Answer<T>>;

template <typename T>
const json::Value& SourceOf(const Answer<T>& answer) {
  return answer.source;
}

// Null unless `message` was decoded.
template <IsMessage T>
json::Value SourceOf(const T& message) {
  return json::Parse(message.json()).value_or(json::Value());
}

absl::string_view SubjectOfMessage(const google::protobuf::Message& message);

// Names an answer in its errors.
template <typename T>
absl::string_view SubjectOf() {
  if constexpr (IsMessage<T>) {
    return SubjectOfMessage(T::default_instance());
  } else {
    return T::kSubject;
  }
}

// Passes on the error of a request that has failed.
template <typename T>
absl::StatusOr<Decoded<T>> Decode(absl::StatusOr<json::Value> value) {
  if (!value.ok()) return value.status();
  Decoded<T> answer;
  const std::string problem = ReadInto<T>(*value, answer);
  if (!problem.empty()) return NotUnderstood(SubjectOf<T>(), problem);
  if constexpr (!IsMessage<T>) answer.source = *std::move(value);
  return answer;
}

template <typename T>
absl::StatusOr<Decoded<T>> DecodeText(const absl::StatusOr<std::string>& body) {
  if (!body.ok()) return body.status();
  absl::StatusOr<json::Value> value = json::Parse(*body);
  if (!value.ok())
    return NotUnderstood(SubjectOf<T>(), value.status().message());
  return Decode<T>(std::move(value));
}

// For JSON that was checked when it arrived, such as the records of an export.
// What is missing has its default.
template <typename T>
T As(const json::Value& checked) {
  T out;
  ReadInto(checked, out);
  return out;
}

template <typename T>
std::vector<T> AllAs(const json::Value::Array& checked) {
  std::vector<T> all;
  for (const json::Value& each : checked) ReadInto(each, all.emplace_back());
  return all;
}

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_DECODE_H_
