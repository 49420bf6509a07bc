// Records what a parser asks of a document. A client learns from it which keys
// the parser ignores and which values it takes as text, without a schema that
// could fall out of step with the parser.

#ifndef QUORATE_CORE_BASE_JSON_READ_TRACE_H_
#define QUORATE_CORE_BASE_JSON_READ_TRACE_H_

#include <set>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "core/base/json/value.h"

namespace quorate::json {

// Values are identified by their addresses, so the document must not change.
class ReadTrace {
 public:
  struct Use {
    std::set<std::string> keys;  // The members asked for, present or not.
    bool as_map = false;         // All members were read, whatever their keys.
    bool as_text = false;
  };

  Use& Record(const Value& value) { return uses_[&value]; }

  // Null if the parser did not look into `value`.
  const Use* Find(const Value& value) const {
    const auto use = uses_.find(&value);
    return use == uses_.end() ? nullptr : &use->second;
  }

 private:
  absl::flat_hash_map<const Value*, Use> uses_;
};

}  // namespace quorate::json

#endif  // QUORATE_CORE_BASE_JSON_READ_TRACE_H_
