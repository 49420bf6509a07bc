// The flags that may be stored for the cluster, and the rules for labels.
//
// A flag is left out if it holds a secret, if it is part of the identity of a
// host or a framework, or if going back to its old value would not undo it.

#ifndef QUORATE_CORE_HOSTS_SETTINGS_CATALOG_H_
#define QUORATE_CORE_HOSTS_SETTINGS_CATALOG_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace quorate::settings {

// Sorted, in the form "PROGRAM.FLAG".
const std::vector<std::string>& SettingNames();

// These fail with InvalidArgument. Only a program can fully check its values.
absl::Status CheckName(const std::string& name, bool for_one_host);
absl::Status CheckValue(const std::string& name, const std::string& value);
absl::Status CheckLabel(const std::string& key, const std::string& value);

}  // namespace quorate::settings

#endif  // QUORATE_CORE_HOSTS_SETTINGS_CATALOG_H_
