// The /etc/hosts and /etc/resolv.conf of a container.

#ifndef QUORATE_CORE_AGENT_NETWORKS_NAME_FILES_H_
#define QUORATE_CORE_AGENT_NETWORKS_NAME_FILES_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/agent/launch_steps/options.h"
#include "core/protocol/launch_spec/docker_parameters.h"

namespace quorate::agent {

struct NameSources {
  bool host_network = true;
  std::string hostname;                // May be empty.
  std::vector<std::string> addresses;  // The container's.
  // The result of the CNI plugin. Its "dns" replaces the host's settings.
  std::string cni_result;
  launch_spec::DockerParameters parameters;  // These replace both.

  // The host's files.
  std::string hosts;
  std::string resolv_conf;
  // The resolv.conf of systemd-resolved, which names the servers behind its
  // loopback stub.
  std::string upstream_resolv_conf;

  DefaultDns default_dns;  // Ranks between the host's and `cni_result`.
  std::string aliases;     // Results of AliasLine.
  // These domains are searched first.
  std::vector<std::string> cluster_domains = {};
  // If set, these replace all other servers, and the first knows short names.
  std::vector<std::string> cluster_servers = {};
};

std::string HostsFile(const NameSources& sources);

// A line of /etc/hosts for the aliases of a container on the same network.
std::string AliasLine(const std::string& address,
                      const std::vector<std::string>& names);
// Replaces all such lines in `hosts`, and keeps what the container has added.
std::string WithAliases(absl::string_view hosts, const std::string& aliases);

std::vector<std::string> NameServersOf(absl::string_view resolv_conf);

// Outside the host's network, name servers on loopback are left out.
std::string ResolvConf(const NameSources& sources);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NETWORKS_NAME_FILES_H_
