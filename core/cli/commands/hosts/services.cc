#include "core/cli/commands/hosts/services.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/hosts/setting_values.h"
#include "core/hosts/settings.h"
#include "core/security/founding/joined_host.h"

namespace quorate::cli::commands {
namespace {

// Host names are addresses, so that the cluster needs no name server.
std::vector<std::string> FlagsBesideSecurity(const HostService& service,
                                             const HostPlan& plan) {
  if (service.unit == "marathon-dns") return {"--bind_address=" + plan.ip};
  if (service.port == 0) return {};
  std::vector<std::string> flags =
      hosts::PolicyFlags(service.keys, plan.cluster_network);
  flags.push_back("--hostname=" + plan.ip);
  if (service.unit == "mesos-agent")
    flags.push_back("--offer_up_to_host_reserve");
  if (service.unit.starts_with("mesos-")) {
    flags.push_back("--ip=" + plan.ip);
  } else {
    flags.push_back("--http_address=" + plan.ip);
    flags.push_back("--work_dir=" + service.state);
  }
  return flags;
}

void AddFlagFiles(const HostService& service,
                  const std::vector<std::string>& flags, hosts::Files& files) {
  for (const absl::string_view flag : flags) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(flag.substr(2), absl::MaxSplits('=', 1));
    files[absl::StrCat(service.settings, "/", parts.first)] =
        (parts.second.empty() ? "true" : parts.second) + "\n";
  }
}

}  // namespace

std::vector<HostService> ServicesOf(hosts::Role role) {
  std::vector<HostService> services = {
      {"mesos-renew", "host", "root", "", "", 0, ""},
      {"mesos-agent", "agent", "root", "/etc/mesos-agent",
       "/var/lib/mesos-agent", 5051, ""}};
  if (role == hosts::Role::kAgent) return services;
  services.insert(
      services.end(),
      {{"marathon-haproxy", "marathon-haproxy", "marathon-haproxy",
        "/etc/marathon-haproxy/conf", "/var/lib/marathon-haproxy", 0, ""},
       {"marathon-dns", "marathon-dns", "marathon-dns",
        "/etc/marathon-dns/conf", "/var/lib/unbound/marathon-dns", 0, ""},
       {"chronos", "chronos", "chronos", "/etc/chronos/conf",
        "/var/lib/chronos", 4400, "Chronos' log"},
       {"marathon", "marathon", "marathon", "/etc/marathon/conf",
        "/var/lib/marathon", hosts::kMarathonPort, "Marathon's log"},
       {"mesos-master", "master", "mesos", "/etc/mesos-master",
        "/var/lib/mesos-master", hosts::kMasterPort, "the masters' log"}});
  return services;
}

std::vector<HostService> ServicesOn(io::LocalHost& host, hosts::Role role) {
  const auto text = host.ReadFile(
      absl::StrCat(hosts::kDefaultDirectory, "/", settings::kValuesFile));
  std::vector<HostService> services = ServicesOf(role);
  for (HostService& service : services) {
    if (service.unit == "marathon")
      service.port =
          settings::MarathonPort(settings::ParseValues(text.value_or("")));
  }
  return services;
}

hosts::Files LogSettings(const HostPlan& plan) {
  hosts::Files files;
  for (const HostService& service : ServicesOf(plan.role)) {
    if (service.log.empty()) continue;
    // Marathon replaces the default with the port of the cluster's settings.
    const uint16_t port = settings::FindProgram(service.unit)->port;
    std::string list = absl::StrCat(
        service.unit == "mesos-master" ? "--masters=" : "--peers=", plan.ip,
        ":", port);
    for (const std::string& ip : plan.other_masters) {
      absl::StrAppend(&list, ",", ip, ":", port);
    }
    AddFlagFiles(service,
                 {list, plan.forms_logs ? "--log_membership=found"
                                        : "--log_membership=join"},
                 files);
  }
  return files;
}

hosts::Files AllSettings(const HostPlan& plan) {
  hosts::Files files = LogSettings(plan);
  auto security =
      founding::JoinedHostFlags(hosts::kDefaultDirectory, plan.role);
  for (const HostService& service : ServicesOf(plan.role)) {
    AddFlagFiles(service, security[service.keys], files);
    AddFlagFiles(service, FlagsBesideSecurity(service, plan), files);
  }
  return files;
}

hosts::Files FormerSettings(hosts::Role role) {
  hosts::Files files;
  for (const HostService& service : ServicesOf(role))
    AddFlagFiles(service, hosts::FormerFlags(service.keys), files);
  return files;
}

}  // namespace quorate::cli::commands
