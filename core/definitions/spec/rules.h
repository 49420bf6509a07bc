// The flags that decide which definitions are valid and what their defaults
// are.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_RULES_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_RULES_H_

#include <set>
#include <string>

namespace quorate::marathon {

struct SpecRules {
  std::string mesos_role = "*";      // --mesos_role
  std::string default_network_name;  // --default_network_name
  // --enable_features: "secrets", "external_volumes", "gpu_resources", ...
  std::set<std::string> features;
  // Service ports are assigned from [local_port_min, local_port_max).
  int local_port_min = 10000;
  int local_port_max = 20000;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_RULES_H_
