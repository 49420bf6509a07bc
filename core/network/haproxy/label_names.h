// The names of the HAPROXY_* labels, and what to make of any other name.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_LABEL_NAMES_H_
#define QUORATE_CORE_NETWORK_HAPROXY_LABEL_NAMES_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::haproxy {

// A key is what follows "HAPROXY_" in a label of the app, or "HAPROXY_n_" in a
// label of a port.
bool IsAppKey(absl::string_view key);
bool IsPortKey(absl::string_view key);  // Includes the templates.
bool IsTemplateKey(absl::string_view key);

struct UnknownLabel {
  // True if the name resembles that of a label which restricts access.
  bool may_restrict_access = false;
  std::string remedy;  // "rename it to HAPROXY_0_STICKY" or "remove it".
};

// `prefix` is "HAPROXY_" or "HAPROXY_n_".
UnknownLabel JudgeUnknownLabel(absl::string_view prefix, absl::string_view key);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_LABEL_NAMES_H_
