// The user's application: the group /shop with a web app, an API and a
// database.

#ifndef QUORATE_SIM_CLUSTER_STACK_SHOP_H_
#define QUORATE_SIM_CLUSTER_STACK_SHOP_H_

#include <map>
#include <string>

#include "sim/swarms/plan/plan.h"

namespace quorate::sim::stack {

inline constexpr char kWeb[] = "/shop/web";
inline constexpr char kApi[] = "/shop/api";
inline constexpr char kDb[] = "/shop/db";
inline constexpr char kWebHost[] = "www.shop.test";

inline constexpr char kSecret[] = "shop/password";

struct App {
  int revision = 1;
  int instances = 1;
  int memory = 32;  // In MiB.
  int service_port = 0;
  double minimum_health = 1;
  double over_capacity = 1;
  bool probed = false;  // Marathon runs the health check, and not the agent.
  bool has_volume = false;
  bool volume_is_named = false;  // Otherwise it is a persistent volume.
  bool is_pod = false;           // A pod has no volume, probes or dependency.

  std::string dependency = {};
  std::map<std::string, std::string> labels = {};
};
using Apps = std::map<std::string, App>;  // By id.

// The file of the group, for `mesos deploy`.
std::string GroupJson(const Apps& apps);

class Shop {
 public:
  explicit Shop(const Plan& plan);

  // The operator's file.
  Apps file;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_SHOP_H_
