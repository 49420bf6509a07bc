// What the operator sees of the settings.

#ifndef QUORATE_CORE_HOSTS_SETTINGS_VIEWS_H_
#define QUORATE_CORE_HOSTS_SETTINGS_VIEWS_H_

#include <string>
#include <vector>

#include "core/hosts/settings/rollout.h"

namespace quorate::settings {

struct Difference {
  std::string host;
  std::string message;  // A sentence that names the host and the remedy.
  bool failed = false;  // The host has tried the values in vain.
  std::string overridden = {};  // The setting that yields to the host's own.
};

// The hosts that lack the cluster's values, override one, or have a value of
// their own that other hosts lack.
std::vector<Difference> DifferencesOf(const Stored& stored,
                                      const Survey& survey);

// The stored values, the latest changes and the differences.
std::string OverviewJson(const Stored& stored, const Survey& survey);
// The running flags whose names begin with `prefix`, with their sources. If
// `only_host` is empty, they are those of all hosts.
std::string FlagsJson(const Survey& survey, const std::string& prefix,
                      const std::string& only_host);

}  // namespace quorate::settings

#endif  // QUORATE_CORE_HOSTS_SETTINGS_VIEWS_H_
