// The routes of `mesos settings` and `mesos label`.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_SETTING_ROUTES_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_SETTING_ROUTES_H_

#include <set>
#include <string>

#include "core/master/host_operations/cluster_settings.h"
#include "core/master/offers/offers.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/agent_listener.h"

namespace quorate::master {

class SettingRoutes {
 public:
  static constexpr size_t kMaxSettingsBytes = 64 << 10;
  static constexpr size_t kMaxLabels = 64;  // Of one host.

  // `lists` hears of each agent whose labels change. All arguments outlive this
  // object.
  SettingRoutes(Context& context, Dispatch& dispatch,
                ClusterSettings& cluster_settings, Offers& offers,
                AgentListener& lists);

 private:
  void ListSettings(const http::Request& request, http::Responder responder);
  void ChangeSettings(const http::Request& request, http::Responder responder);
  void ListLabels(const http::Request& request, http::Responder responder);
  void ChangeLabels(const http::Request& request, http::Responder responder);
  void Relabel(const std::string& host);

  Context& context_;
  ClusterSettings& settings_;
  Offers& offers_;
  AgentListener& lists_;
  std::set<std::string> pending_;  // The hosts whose labels are being written.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_SETTING_ROUTES_H_
