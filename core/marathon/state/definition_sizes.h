// The memory that the stored definitions and their history take. The sizes are
// estimates, and are not stored.

#ifndef QUORATE_CORE_MARATHON_STATE_DEFINITION_SIZES_H_
#define QUORATE_CORE_MARATHON_STATE_DEFINITION_SIZES_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>

#include "core/definitions/catalog/change.h"

namespace quorate::marathon {

// The bytes of the JSON, plus a constant for each value and each route.
size_t SizeOf(const RunSpec& spec);
size_t SizeOf(const GroupSpec& group);

class DefinitionSizes {
 public:
  using Versions = std::map<Version, RunSpecPtr>;

  // Notes the versions that are kept of an app or pod, which may be none.
  void SetVersions(const std::string& id, const Versions& versions);
  // `size` is 0 for a group that is removed.
  void SetGroup(const std::string& id, size_t size);

  // An app or pod counts with its largest kept version.
  size_t OfSpec(const std::string& id) const;
  size_t Sum(const std::function<bool(const std::string& id)>& selects) const;
  size_t total() const { return total_; }
  // The sum of all kept versions of all apps and pods.
  size_t history() const { return history_; }

 private:
  struct Entry {
    // By SettingsVersionOf. Scaling does not change the size.
    std::map<Version, size_t> configurations;
    size_t largest = 0;
    size_t all = 0;
  };

  std::map<std::string, Entry> specs_;
  std::map<std::string, size_t> groups_;
  size_t total_ = 0;
  size_t history_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_DEFINITION_SIZES_H_
