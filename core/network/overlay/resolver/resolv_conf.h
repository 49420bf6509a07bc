// The settings in a resolv.conf.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_RESOLV_CONF_H_
#define QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_RESOLV_CONF_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::overlay {

struct ResolvSettings {
  static ResolvSettings Parse(absl::string_view text, bool keep_loopback);
  // Takes each list of `other` that is not empty.
  void Override(const ResolvSettings& other);

  std::vector<std::string> servers;
  std::vector<std::string> search;
  std::vector<std::string> options;
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_RESOLV_CONF_H_
