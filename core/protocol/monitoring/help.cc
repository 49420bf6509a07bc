#include "core/protocol/monitoring/help.h"

#include <algorithm>

namespace quorate::monitoring {

absl::string_view FindHelp(absl::string_view name,
                           std::span<const MetricHelp> own) {
  const auto matches = [](char given, char listed) {
    return given == listed || (given == '.' && listed == '/');
  };
  using Table = std::span<const MetricHelp>;
  for (const Table table :
       {own, Table(kReplicaHelp), Table(kFrameworkHostHelp)}) {
    for (const MetricHelp& entry : table) {
      if (std::ranges::equal(name, entry.name, matches)) return entry.help;
    }
  }
  return "";
}

}  // namespace quorate::monitoring
