// Writes the members of one JSON object, which ends with the scope.
//
//   ObjectWriter app(writer);
//   app.Put("id", spec.id);
//   app.PutIfSet("cmd", cmd);                  // Omitted if empty.
//   app.Object("delay").Put("overdue", true);  // A nested object.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_OBJECT_H_
#define QUORATE_CORE_DEFINITIONS_JSON_OBJECT_H_

#include <concepts>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/json/writer.h"
#include "core/definitions/spec/parts.h"
#include "core/definitions/spec/version.h"
#include "io/clock.h"

namespace quorate::marathon {

class ObjectWriter {
 public:
  explicit ObjectWriter(json::JsonWriter& writer) : writer_(writer) {
    writer_.StartObject();
  }
  ~ObjectWriter() { writer_.EndObject(); }
  ObjectWriter(const ObjectWriter&) = delete;
  ObjectWriter& operator=(const ObjectWriter&) = delete;

  // The caller writes exactly one value next.
  json::JsonWriter& Key(absl::string_view key) { return writer_.Key(key); }

  ObjectWriter Object(absl::string_view key) { return ObjectWriter(Key(key)); }

  template <typename T>
  ObjectWriter& Put(absl::string_view key, const T& value) {
    Key(key);
    Write(value);
    return *this;
  }

  // Omits an empty string, container or optional.
  template <typename T>
  ObjectWriter& PutIfSet(absl::string_view key, const T& value) {
    return value.empty() ? *this : Put(key, value);
  }
  template <typename T>
  ObjectWriter& PutIfSet(absl::string_view key, const std::optional<T>& value) {
    return value ? Put(key, *value) : *this;
  }

  // An array with one object for each item, filled by `write(item, object)`.
  template <typename Range, typename WriteItem>
  ObjectWriter& PutEach(absl::string_view key, const Range& items,
                        WriteItem write) {
    Key(key).StartArray();
    for (const auto& item : items) {
      ObjectWriter object(writer_);
      write(item, object);
    }
    writer_.EndArray();
    return *this;
  }
  template <typename Range, typename WriteItem>
  ObjectWriter& PutEachIfAny(absl::string_view key, const Range& items,
                             WriteItem write) {
    return items.empty() ? *this : PutEach(key, items, write);
  }

 private:
  void Write(absl::string_view value) { writer_.String(value); }
  void Write(const char* value) { writer_.String(value); }
  void Write(bool value) { writer_.Bool(value); }
  void Write(double value) { writer_.Double(value); }
  void Write(io::WallTime value) { writer_.String(FormatTimestamp(value)); }
  void Write(std::integral auto value) {
    writer_.Int(static_cast<int64_t>(value));
  }
  void Write(const Labels& labels) {
    writer_.StartObject();
    for (const auto& [name, value] : labels) writer_.Key(name).String(value);
    writer_.EndObject();
  }
  template <typename T>
  void Write(const std::vector<T>& items) {
    writer_.StartArray();
    for (const T& item : items) Write(item);
    writer_.EndArray();
  }

  json::JsonWriter& writer_;
};

// The text of one object, filled by `write(object)`.
template <typename WriteMembers>
std::string ObjectText(WriteMembers write) {
  std::string text;
  json::JsonWriter writer(&text);
  {
    ObjectWriter object(writer);
    write(object);
  }
  return text;
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_OBJECT_H_
