// What a container needs in order to use a device: the "containerEdits" of the
// Container Device Interface (CDI).

#ifndef QUORATE_CORE_AGENT_OCI_DEVICE_EDITS_H_
#define QUORATE_CORE_AGENT_OCI_DEVICE_EDITS_H_

#include <map>
#include <string>
#include <vector>

#include "io/isolation.h"

namespace quorate::agent {

struct DeviceEdits {
  struct Node {
    std::string host_path;
    std::string access;  // Some of "rwm".
  };

  std::map<std::string, Node> nodes;  // By the path in the container.
  std::vector<io::Mount> mounts;
  std::map<std::string, std::string> environment;
  // The JSON objects of OCI hooks, by their stage, such as "createContainer".
  std::map<std::string, std::vector<std::string>> hooks;
  std::vector<std::string> groups;  // Numbers.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_DEVICE_EDITS_H_
