#include "core/hosts/settings/catalog.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/flags/text.h"
#include "core/flags/values.h"
#include "core/hosts/setting_values.h"

namespace quorate::settings {
namespace {

constexpr size_t kMaxValueBytes = 4096;
constexpr size_t kMaxLabelBytes = 128;

constexpr std::pair<const char*, const char*> kFlagsByProgram[] = {
    {"agent",
     "cdi_spec_dirs cgroups_enable_cfs container_log_max_files "
     "container_log_max_size container_log_syslog default_container_dns "
     "docker_registry "
     "docker_stop_timeout fetcher_cache_size fetcher_max_size gc_delay "
     "gc_disk_headroom http_allowed_origins image_gc_config image_gc_delay "
     "insecure_registries no_new_privileges spare_host_udp_ports"},
    {"chronos",
     "cluster_name disable_after_failures failure_retry http_allowed_origins "
     "job_history_limit mesos_task_cpu mesos_task_disk mesos_task_mem "
     "task_epsilon"},
    {"dns", "allow forwarders metrics_address port trusted_networks ttl"},
    {"haproxy",
     "allow_template_labels edge_proxies ipv6 metrics_address request_log "
     "stats_address trusted_networks trusted_proxies"},
    {"marathon",
     "build_cpus build_mem "
     "default_network_name draining_seconds enable_features "
     "gpu_scheduling_behavior http_allowed_origins replace_on_suspicion "
     "shared_paths yield_http_port zk_max_versions"},
    {"master",
     "agent_removal_rate_limit agent_unreachable_rate_limit "
     "block_cloud_metadata cluster "
     "cluster_network_encryption domain http_allowed_origins "
     "max_completed_frameworks max_completed_tasks_per_framework "
     "proxy_to_leader publish_per_framework_metrics"},
};

// These are always true. They can be stored, since release 3.5 reads them.
bool IsAlwaysTrue(const std::string& name) {
  return name == "marathon.literal_deployments" ||
         name == "marathon.strict_deployments" ||
         name == "master.keyed_secret_names";
}

// Beyond these bounds a program starts well, and does its harm only later.
constexpr struct {
  const char* name;
  const char* least;
  const char* most;
} kBounded[] = {
    {"agent.cgroups_pids_limit", "256", "4194304"},
    {"agent.executor_registration_timeout", "30secs", "1days"},
    {"agent.fetcher_stall_timeout", "10secs", "1days"},
    {"agent.image_pull_timeout", "1mins", "1days"},
    {"agent.recovery_timeout", "15mins", "520weeks"},
    {"chronos.failover_timeout", "3600", "1000000000"},
    {"haproxy.max_connections", "100", "30000"},
    {"marathon.failover_timeout", "3600", "1000000000"},
    // Service ports and the ports of tasks are above.
    {kMarathonPortName, "1024", "9999"},
    {"marathon.max_definition_bytes", "16777216", "4294967296"},
    {"marathon.max_file_bytes", "16777216", "4294967296"},
    {"marathon.max_running_deployments", "1", "100000"},
    {"marathon.task_launch_timeout", "30000", "86400000"},
    {"marathon.volume_retention_seconds", "3600", "315360000"},
    {"master.agent_ping_timeout", "3secs", "15mins"},
    {"master.agent_reregister_timeout", "1mins", "1weeks"},
    {"master.allocation_interval", "10ms", "10secs"},
    {"master.cluster_network_mtu", "1280", "9216"},
    {"master.image_retention", "10mins", "52weeks"},
    {"master.max_agent_ping_timeouts", "3", "1000"},
    {"master.offer_timeout", "10secs", "1weeks"},
    {"master.registry_max_agent_age", "1days", "520weeks"},
};

template <typename T>
bool IsBetween(const std::string& text, const char* least, const char* most) {
  T value{};
  T low{};
  T high{};
  return flags::ParseValue(text, &value).ok() &&
         flags::ParseValue(least, &low).ok() &&
         flags::ParseValue(most, &high).ok() && low <= value && value <= high;
}

std::vector<std::string> ListNames() {
  std::vector<std::string> names;
  for (const auto& [program, list] : kFlagsByProgram) {
    names.push_back(absl::StrCat(program, ".logging_level"));
    for (const absl::string_view flag : absl::StrSplit(list, ' '))
      names.push_back(absl::StrCat(program, ".", flag));
  }
  for (const auto& each : kBounded) names.emplace_back(each.name);
  std::ranges::sort(names);
  return names;
}

std::string AdviceFor(const std::string& name) {
  if (name == "agent.attributes" || name == "agent.domain")
    return "use 'mesos label set HOST KEY=VALUE'";
  if (name == "agent.docker_config")
    return "use 'mesos registry login'; a credential helper, as for ECR, is "
           "named in /etc/mesos-agent/docker_config on each host";
  if (const auto near = flags::Nearest(name, SettingNames(), 3))
    return absl::StrCat("did you mean ", *near, "?");
  return "'mesos settings names' lists them, and any other flag is a file on "
         "its host";
}

}  // namespace

const std::vector<std::string>& SettingNames() {
  static const auto& names = *new std::vector<std::string>(ListNames());
  return names;
}

absl::Status CheckName(const std::string& name, bool for_one_host) {
  if (!std::ranges::binary_search(SettingNames(), name) &&
      !IsAlwaysTrue(name)) {
    const std::string shown = flags::Printable(name.substr(0, kMaxLabelBytes));
    return absl::InvalidArgumentError(absl::StrCat(
        "'", shown, "' is not a setting of the cluster; ", AdviceFor(shown)));
  }
  if (for_one_host && FindProgram(name)->has_log) {
    return absl::InvalidArgumentError(
        name + " must not depend on which host leads; omit --host");
  }
  return absl::OkStatus();
}

absl::Status CheckValue(const std::string& name, const std::string& value) {
  if (value.empty() || value.size() > kMaxValueBytes ||
      flags::Printable(value) != value || flags::Trim(value) != value ||
      value.starts_with("file://")) {
    return absl::InvalidArgumentError(absl::StrCat(
        name, " needs a value on one line of at most ", kMaxValueBytes,
        " bytes, without file:// or blanks around it; 'mesos settings unset' "
        "removes a value"));
  }
  if (IsAlwaysTrue(name) && value != "true") {
    return absl::InvalidArgumentError(
        name + " is always true; 'mesos settings unset' removes the setting");
  }
  for (const auto& [bounded, least, most] : kBounded) {
    if (name == bounded && !IsBetween<uint64_t>(value, least, most) &&
        !IsBetween<flags::Duration>(value, least, most))
      return absl::InvalidArgumentError(
          absl::StrCat(name, " must be from ", least, " to ", most));
  }
  return absl::OkStatus();
}

absl::Status CheckLabel(const std::string& key, const std::string& value) {
  const auto is_plain = [](const std::string& text) {
    return !text.empty() && text.size() <= kMaxLabelBytes &&
           std::ranges::all_of(text, [](char c) {
             return absl::ascii_isalnum(c) || c == '-' || c == '_' ||
                    c == '.' || c == '/';
           });
  };
  if (!is_plain(key) || !is_plain(value)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "The key and the value of a label each need 1 to ", kMaxLabelBytes,
        " letters, digits or the characters - _ . /"));
  }
  if (key == "hostname" || key.starts_with("quorate")) {
    return absl::InvalidArgumentError(
        absl::StrCat("The key '", key, "' is reserved; choose another"));
  }
  return absl::OkStatus();
}

}  // namespace quorate::settings
