#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/version.h"
#include "core/framework/host/framework_host.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/transfers.h"

namespace quorate::marathon::handlers {
namespace {

// The release of Marathon whose API this is. Clients compare it.
constexpr char kApiVersion[] = "1.11.0";

int64_t Millis(io::Duration duration) {
  return std::chrono::floor<std::chrono::milliseconds>(duration).count();
}

// marathon-python rejects any key here that Marathon 1.9 did not have.
void PutConfig(const Call& call, ObjectWriter& info) {
  const EngineOptions& engine = call.engine.options();
  const framework_host::FrameworkHostOptions& host = call.shell.options();
  ObjectWriter out = info.Object("marathon_config");
  out.Put("master", host.master_text).Put("hostname", host.hostname);
  out.Put("framework_name", engine.framework_name).Put("ha", true);
  out.Put("checkpoint", engine.checkpoint).Put("executor", "//cmd");
  out.Put("failover_timeout", Millis(engine.failover_timeout) / 1000);
  out.Put("mesos_role", call.rules.mesos_role);
  out.Put("mesos_user", engine.mesos_user);
  out.Put("mesos_bridge_name", engine.mesos_bridge_name);
  out.PutIfSet("webui_url", engine.webui_url);
  out.PutIfSet("mesos_leader_ui_url", call.engine.master_url());
  std::vector<std::string> features(call.rules.features.begin(),
                                    call.rules.features.end());
  // Strict clients reject a key that they do not know, but not a feature.
  if (engine.replace_on_suspicion)
    features.emplace_back("replace_on_suspicion");
  out.Put("features", features);
  out.PutIfSet("default_network_name", call.rules.default_network_name);
  out.PutIfSet("env_vars_prefix", engine.env_vars_prefix);
  out.Put("local_port_min", call.rules.local_port_min);
  out.Put("local_port_max", call.rules.local_port_max);
  out.Put("max_instances_per_offer", engine.max_instances_per_offer);
  out.Put("decline_offer_duration", Millis(engine.decline_offer_duration));
  out.Put("min_revive_offers_interval",
          Millis(engine.min_revive_offers_interval));
  out.Put("reconciliation_interval", Millis(engine.reconciliation_interval));
  out.Put("task_launch_timeout", Millis(engine.task_launch_timeout));
  out.Put("leader_proxy_read_timeout_ms", Millis(host.proxy_timeout));
}

void PutZooKeeperConfig(const Call& call, ObjectWriter& info) {
  const framework_host::FrameworkHostOptions& host = call.shell.options();
  ObjectWriter out = info.Object("zookeeper_config");
  out.Put("zk_max_versions", call.engine.options().max_versions);
  if (!host.store.zookeeper) return;
  out.Put("zk_session_timeout", Millis(host.store.zk_session_timeout));
  if (const auto url = host.flags.find("zk"); url != host.flags.end()) {
    out.Put("zk", url->second);
  }
}

}  // namespace

http::Response GetInfo(const Call& call) {
  return ObjectResponse([&](ObjectWriter& out) {
    out.Put("name", call.engine.options().framework_name);
    out.Put("version", kApiVersion);
    out.Put("buildref", absl::StrCat("quorate-", kVersion));
    out.Put("elected", true).Put("leader", call.shell.address());
    out.PutIfSet("frameworkId", call.state().framework_id);
    if (call.volumes.transfers.is_trial()) out.Put("trial", true);
    PutConfig(call, out);
    PutZooKeeperConfig(call, out);
    out.Object("http_config").Put("http_port", call.shell.options().bind.port);
  });
}

http::Response GetLeader(const Call& call) {
  return ObjectResponse(
      [&](ObjectWriter& out) { out.Put("leader", call.shell.address()); });
}

http::Response DeleteLeader(const Call& call) {
  if (call.query.Last("backup") || call.query.Last("restore")) {
    return MessageResponse(400,
                           "The parameters backup and restore are not "
                           "supported; run 'marathon backup' or 'marathon "
                           "restore'");
  }
  // The term ends in a later turn of the event loop, after the response.
  call.engine.WhenDurable([&host = call.shell] {
    host.Abdicate("requested by DELETE /v2/leader");
  });
  return MessageResponse(200, "Leadership abdicated");
}

http::Response ListPlugins(const Call&) {
  return http::Response::Json(R"({"plugins":[]})");
}

}  // namespace quorate::marathon::handlers
