// Runs the rollout of core/hosts/settings on the leader: it stores each step in
// the registry, and exchanges reports and orders when hosts renew.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_CLUSTER_SETTINGS_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_CLUSTER_SETTINGS_H_

#include <functional>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/hosts/settings/views.h"
#include "core/master/host_operations/restart_probe.h"
#include "core/master/hosts/join_routes.h"

namespace quorate::master {

class ClusterSettings {
 public:
  // All arguments outlive this object.
  ClusterSettings(Context& context, const HostAuthority& authority,
                  const HostTable& table, JoinRoutes& routes)
      : context_(context),
        authority_(authority),
        probe_(context, authority, table) {
    routes.on_renewal = std::bind_front(&ClusterSettings::OnRenewal, this);
  }

  // This master has begun to lead.
  void Start();
  // Something has happened that may call for a step.
  void TickSoon();

  // Takes the host's report from `body`, and adds its order to `answer`.
  void OnRenewal(const HostRecord& host, const json::Value& body,
                 json::Value::Object& answer);

  // `done` gets the outcome of BeginChange once that is durable, or
  // Unavailable.
  using Done = std::function<void(const absl::Status&)>;
  void Begin(settings::Change change, const Done& done);

  const settings::Stored& stored() const { return stored_; }
  const settings::Survey& survey() {
    if (started_) UpdateSurvey();
    return survey_;
  }
  std::vector<settings::Difference> Differences() {
    return settings::DifferencesOf(stored_, survey());
  }

 private:
  void Tick();
  void UpdateSurvey();
  bool ForgetRemovedHosts();
  void Store(const settings::Stored& next, registry::Operation write = {},
             const Done& done = nullptr);
  std::string MarathonUrls() const;

  Context& context_;
  const HostAuthority& authority_;
  settings::Stored stored_;  // It is durable.
  bool started_ = false;
  bool tick_due_ = false;
  bool writing_ = false;
  settings::Survey survey_;
  std::string marathon_urls_;
  RestartProbe probe_;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_CLUSTER_SETTINGS_H_
