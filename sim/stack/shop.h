// The user's application: the group /shop with a web app, an API and a
// database.

#ifndef QUORATE_SIM_STACK_SHOP_H_
#define QUORATE_SIM_STACK_SHOP_H_

#include <map>
#include <string>

#include "sim/swarm/plan.h"

namespace quorate::sim::stack {

inline constexpr char kWeb[] = "/shop/web";
inline constexpr char kApi[] = "/shop/api";
inline constexpr char kDb[] = "/shop/db";
inline constexpr char kWebHost[] = "www.shop.test";

inline constexpr char kSecret[] = "shop/password";

struct App {
  enum class Defect { kNone, kExits, kNeverListens };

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
  Defect defect = Defect::kNone;
  std::string dependency = {};
  std::map<std::string, std::string> labels = {};
};
using Apps = std::map<std::string, App>;  // By id.

// The file of the group, for `mesos deploy`.
std::string GroupJson(const Apps& apps);

class Shop {
 public:
  explicit Shop(const Plan& plan);

  // The operator's file. It has every app, and no mistake.
  Apps file;

  // What the user may expect of an app, given the commands that may be in
  // effect.
  struct Promise {
    int instances = 0;     // The lowest count that any of them leaves.
    bool steady = false;   // No command has touched it since it was settled.
    bool may_stop = true;  // It may be deleted, or left without an instance.
  };
  std::map<std::string, Promise> promises;  // By id.
  // Whether the latest drain stops its instances without replacing them first.
  bool is_drained_at_once = false;

  // The number of healthy instances that the cluster must not go below.
  int Minimum(const std::string& id) const;
  // Call before a command that may leave the app with so few instances.
  void Allow(const std::string& id, int instances);
  // Call before a command that stops the instances and starts others.
  void AllowGap(const std::string& id);
  // Call when all earlier commands have ended and left so many.
  void Require(const std::string& id, int instances);
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_SHOP_H_
