// A position in a JSON document, for reading it with strict types.
//
//   Field root(document, problems);
//   root["cpus"].Read(spec.cpus);           // Keeps the default if absent.
//   root["id"].Required().Read(spec.id);
//
// A value of the wrong type is reported with its path and then treated as
// absent, so one pass finds all problems. A member that is null is absent, but
// null is a wrong type for an array item or a map value.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_FIELD_H_
#define QUORATE_CORE_DEFINITIONS_JSON_FIELD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/json/value.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/parts.h"
#include "core/definitions/spec/problem.h"
#include "io/clock.h"

namespace quorate::json {
class ReadTrace;
}

namespace quorate::marathon {

class Field {
 public:
  // `value` and `problems` must outlive the field and those derived from it.
  Field(const json::Value& value, Problems& problems, std::string path = "")
      : value_(&value), problems_(&problems), path_(std::move(path)) {}

  // Records in `trace` what is read of this field and of those derived from it.
  Field& TraceInto(json::ReadTrace* trace) {
    trace_ = trace;
    return *this;
  }

  bool present() const { return present_; }
  const json::Value& value() const { return *value_; }
  const std::string& path() const { return path_; }

  void Fail(absl::string_view error) const { problems_->Add(path_, error); }
  // Reports a value that is valid, but is discarded.
  void Warn(absl::string_view text) const { problems_->Warn(path_, text); }

  // Reports the field if it is absent.
  const Field& Required() const;

  // True for an object. Reports a value of any other type.
  bool IsObject() const;

  Field operator[](absl::string_view key) const;
  std::vector<Field> Items() const;
  std::vector<std::pair<std::string, Field>> Members() const;

  // Each returns true if it assigned `out`.
  bool Read(bool& out) const;
  bool Read(int& out) const;
  bool Read(int64_t& out) const;
  bool Read(double& out) const;
  bool Read(std::string& out) const;
  bool Read(io::WallTime& out) const;
  bool Read(Labels& out) const;

  template <typename T>
  bool Read(std::optional<T>& out) const {
    T value{};
    if (!Read(value)) return false;
    out = std::move(value);
    return true;
  }

  template <typename T>
  bool Read(std::vector<T>& out) const {
    if (!present_) return false;
    out.clear();
    for (const Field& item : Items()) item.Read(out.emplace_back());
    return true;
  }

  // Matches one of `names` in any case, and assigns its index.
  template <typename Enum>
  bool ReadEnum(Enum& out, Names names) const {
    const std::optional<size_t> index = Match(names);
    if (index) out = static_cast<Enum>(*index);
    return index.has_value();
  }

  // Matches one of `names` in any case, and assigns that name.
  bool ReadName(std::string& out, Names names) const;

  // Converts each item of an array with `read`.
  template <typename T>
  std::vector<T> ReadEach(T (*read)(const Field&)) const {
    std::vector<T> result;
    for (const Field& item : Items()) result.push_back(read(item));
    return result;
  }

 private:
  // True if the field is present and `matches`. Reports a mismatch.
  bool Expect(bool matches, absl::string_view error) const;
  std::optional<size_t> Match(Names names) const;

  const json::Value* value_;
  Problems* problems_;
  std::string path_;
  bool present_ = true;
  json::ReadTrace* trace_ = nullptr;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_FIELD_H_
