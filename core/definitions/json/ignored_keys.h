// Finds the keys of a definition that its parser ignores, and guesses what was
// meant. All knowledge of the format comes from watching the parser.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_IGNORED_KEYS_H_
#define QUORATE_CORE_DEFINITIONS_JSON_IGNORED_KEYS_H_

#include <string>
#include <vector>

#include "core/base/json/read_trace.h"
#include "core/base/json/value.h"

namespace quorate::marathon {

// Runs a parser over a document.
using TracingParser = void (*)(const json::Value&, json::ReadTrace&);

struct IgnoredKey {
  std::string path;          // "healthChecks[0].intervall"
  std::string suggestion;    // A key beside it, or a path. May be empty.
  bool is_misspelt = false;  // The suggestion differs by a slip of the pen.
};

// Returns at most 100. A key whose value is null is not reported.
std::vector<IgnoredKey> FindIgnoredKeys(const json::Value& document,
                                        TracingParser parse);

// A clause for each ignored key that a user should hear of. A server's answer
// is a valid definition with keys that only report, so there only misspellings
// count. `searches_format` also suggests keys of other objects, which is slow.
std::vector<std::string> DescribeIgnoredKeys(const json::Value& document,
                                             TracingParser parse,
                                             bool is_answer,
                                             bool searches_format);

// True if an app, pod or group was copied from an answer of Marathon.
bool HasVersionTime(const json::Value& definition);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_IGNORED_KEYS_H_
