// The records of services and tasks, in the format of resolver/name_table.h.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_NAME_RECORDS_H_
#define QUORATE_CORE_NETWORK_OVERLAY_NAME_RECORDS_H_

#include <map>
#include <string>
#include <vector>

#include "core/network/overlay/host_config.h"
#include "core/network/overlay/overlay.pb.h"

namespace quorate::overlay {

// What decides the answers that one task gets.
struct NameView {
  std::vector<std::string> networks;   // In the order of the search.
  std::vector<std::string> own_names;  // See kOwnNamesLabel.
  // If these are not empty, they replace the host's.
  std::vector<std::string> servers;
  std::vector<std::string> search;
};

// Whether the resolver may ask `servers` for a task. An address on loopback or
// in the cluster's range would lead the host elsewhere than the task.
bool CanForwardTo(const std::vector<std::string>& servers,
                  const HostConfig& config);

using NameRecords = std::map<std::string, std::string>;  // The lines, by key.

NameRecords RecordsOfService(const Service& service);
NameRecords RecordsOfTask(Address task, const NameView& view,
                          const HostConfig& config);
NameRecords RecordsOfHost(const HostConfig& config);

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_NAME_RECORDS_H_
