// The flags of one program, by name. Internal to core/flags.

#ifndef QUORATE_CORE_FLAGS_FLAG_TABLE_H_
#define QUORATE_CORE_FLAGS_FLAG_TABLE_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/flags/flags.h"

namespace quorate::flags {

class FlagTable {
 public:
  explicit FlagTable(std::string program) : program_(std::move(program)) {}

  // The name must be new. The flag stays at its address.
  Flag* Add(std::string name);

  // By name or alias, in any letter case; null if there is no such flag.
  const Flag* Find(absl::string_view name) const;

  // All but the unsupported flags, sorted by name.
  std::vector<const Flag*> Implemented() const;

  // The names that a misspelt one is compared with, implemented flags first.
  std::vector<std::string> Names() const;

  // "unknown flag --prot; did you mean --port?"
  std::string DescribeUnknown(absl::string_view name) const;

 private:
  const std::string program_;
  std::map<std::string, Flag> flags_;
};

}  // namespace quorate::flags

#endif  // QUORATE_CORE_FLAGS_FLAG_TABLE_H_
