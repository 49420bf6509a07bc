#include "core/definitions/compose/unsupported_keys.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace quorate::cli::compose {
namespace {

struct UnsupportedKeys {
  const char* keys;
  const char* remedy;
};

constexpr UnsupportedKeys kKeysWithoutEffect[] = {
    {"attach", "use 'mesos logs' and 'mesos exec'"},
    {"develop", "deploy again after an edit"},
    {"blkio_config cpu_count cpu_percent cpu_rt_period cpu_rt_runtime "
     "cpu_shares cpuset mem_swappiness oom_kill_disable oom_score_adj "
     "storage_opt cgroup_parent",
     "set deploy.resources instead"},

    {"external_links", "join the other project's network instead"},
    {"isolation", "remove it, as it is for Windows"},
    {"ipam enable_ipv4 enable_ipv6 gw_priority priority interface_name",
     "the cluster assigns IPv4 addresses from its own range, so use the "
     "services' names"},
    {"rollback_config max_failure_ratio",
     "any failure rolls back, in the order of update_config"},
    {"window", "failures count until an instance stays up"},
    {"cache_from cache_to provenance sbom tags",
     "build with your own tools, and name the 'image'"},
};

constexpr UnsupportedKeys kRefusedKeys[] = {
    {"ipv4_address ipv6_address link_local_ips mac_address",
     "an instance takes its address from its host, and may move to another; "
     "remove it, and reach the service by its name"},
    {"subpath", "use it only with a plain named volume"},
    {"use_api_socket provider models credential_spec",
     "remove it, because agents run runc without a Docker daemon"},
    {"uts device_cgroup_rules",
     "remove it; 'devices' and 'privileged' give access to the host"},
    {"template_driver", "use 'content' with variables"},
    {"entitlements ssh", "build with your own tools, and name the 'image'"},
};

bool ListsKey(const UnsupportedKeys& entry, const std::string& key) {
  const std::set<absl::string_view> keys = absl::StrSplit(entry.keys, ' ');
  return keys.contains(key);
}

}  // namespace

bool ReportIfUnsupported(const Field& field) {
  for (const UnsupportedKeys& entry : kKeysWithoutEffect) {
    if (!ListsKey(entry, field.key())) continue;
    field.Warn(absl::StrCat("has no effect; ", entry.remedy));
    return true;
  }
  for (const UnsupportedKeys& entry : kRefusedKeys) {
    if (!ListsKey(entry, field.key())) continue;
    field.Refuse(absl::StrCat("is not supported; ", entry.remedy));
    return true;
  }
  return false;
}

}  // namespace quorate::cli::compose
