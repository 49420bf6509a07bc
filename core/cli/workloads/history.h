// The stored versions of an app or a pod. Each is a definition as Marathon
// returns it, and the newest comes first.

#ifndef QUORATE_CORE_CLI_WORKLOADS_HISTORY_H_
#define QUORATE_CORE_CLI_WORKLOADS_HISTORY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/json/value.h"

namespace quorate::cli {

// A table of the versions, each with what it changed.
std::vector<std::string> HistoryLines(const json::Value::Array& versions);

// Returns a copy of a definition with one change.
json::Value WithInstances(const json::Value& definition, int64_t instances);
json::Value WithLabel(const json::Value& definition, const std::string& name,
                      const std::string& text);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WORKLOADS_HISTORY_H_
