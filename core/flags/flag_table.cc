#include "core/flags/flag_table.h"

#include <glog/logging.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace quorate::flags {

Flag* FlagTable::Add(std::string name) {
  const auto [entry, is_new] = flags_.try_emplace(name);
  CHECK(is_new) << "flag " << name << " is added twice";
  entry->second.name = std::move(name);
  return &entry->second;
}

const Flag* FlagTable::Find(absl::string_view name) const {
  const auto exact = flags_.find(std::string(name));
  if (exact != flags_.end()) return &exact->second;
  for (const auto& [key, flag] : flags_) {
    if (absl::EqualsIgnoreCase(key, name)) return &flag;
    for (const std::string& alias : flag.aliases) {
      if (absl::EqualsIgnoreCase(alias, name)) return &flag;
    }
  }
  return nullptr;
}

std::vector<const Flag*> FlagTable::Implemented() const {
  std::vector<const Flag*> implemented;
  for (const auto& [name, flag] : flags_) {
    if (!flag.unsupported) implemented.push_back(&flag);
  }
  return implemented;
}

std::vector<std::string> FlagTable::Names() const {
  std::vector<std::string> names;
  for (const Flag* flag : Implemented()) names.push_back(flag->name);
  for (const auto& [name, flag] : flags_) {
    if (flag.unsupported &&
        flag.unsupported->action != Unsupported::kOtherProgram) {
      names.push_back(name);
    }
  }
  return names;
}

std::string FlagTable::DescribeUnknown(absl::string_view name) const {
  const std::optional<std::string> nearest =
      Nearest(absl::AsciiStrToLower(name), Names(),
              std::max<size_t>(3, name.size() / 2) - 1);
  return absl::StrCat(
      "unknown flag --", name,
      nearest ? absl::StrCat("; did you mean --", *nearest, "?")
              : absl::StrCat("; ", program_, " --help lists the flags"));
}

}  // namespace quorate::flags
