#include "core/network/haproxy/cluster_union.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/discovery/services.h"
#include "core/network/haproxy/syntax.h"

namespace quorate::haproxy {
namespace {

// By Cluster. The rest of the line is in the form that ParseServices reads.
constexpr const char* kClusterComments[] = {"# v1 current cluster: ",
                                            "# v1 old cluster: "};

// A port of `old` serves the port with its number, or else the one at its
// position if that has only been renumbered.
void AddOldServers(const discovery::Service& old, discovery::Service& service) {
  const auto find = [](const discovery::Service& in, int number) {
    return std::ranges::find(in.ports, number, &discovery::ServicePort::number);
  };
  for (size_t i = 0; i < service.ports.size(); ++i) {
    discovery::ServicePort& port = service.ports[i];
    auto same = port.number == 0 ? old.ports.end() : find(old, port.number);
    if (same == old.ports.end() && i < old.ports.size() &&
        (old.ports[i].number == 0 ||
         find(service, old.ports[i].number) == service.ports.end())) {
      same = old.ports.begin() + i;
    }
    if (same == old.ports.end()) continue;
    port.servers.insert(same->servers.begin(), same->servers.end());
  }
  service.since = std::min(service.since, old.since);
  for (discovery::Service& version : service.versions)
    AddOldServers(old, version);
}

std::optional<discovery::Services> RestoreCluster(absl::string_view config,
                                                  absl::string_view comment) {
  std::optional<discovery::Services> restored;
  for (absl::string_view line : absl::StrSplit(config, '\n')) {
    if (!absl::ConsumePrefix(&line, comment)) continue;
    absl::StatusOr<discovery::Services> services =
        discovery::ParseServices(line);
    if (!services.ok()) {
      LOG(WARNING) << "ignoring the lines '" << comment
                   << "...' of haproxy.cfg: " << services.status().message();
      return std::nullopt;
    }
    if (!restored) restored.emplace();
    restored->merge(*services);
  }
  return restored;
}

}  // namespace

ClusterUnion::ClusterUnion(absl::string_view saved_config) {
  const bool has_servers = absl::StrContains(
      saved_config.substr(0, saved_config.find(kSuccessorSection)),
      "\n  server ");
  for (const Cluster cluster : {kCurrent, kOld}) {
    clusters_[cluster] =
        RestoreCluster(saved_config, kClusterComments[cluster]);
    if (!clusters_[cluster] && !has_servers) clusters_[cluster].emplace();
  }
}

const discovery::Services* ClusterUnion::Update(
    Cluster cluster, const discovery::Services& services) {
  clusters_[cluster] = services;
  if (!clusters_[kCurrent] || !clusters_[kOld]) {
    LOG_FIRST_N(INFO, 1) << "keeping the saved configuration until --marathon "
                            "and --old_marathon have both answered once";
    return nullptr;
  }
  joined_ = *clusters_[kCurrent];
  for (const auto& [id, old] : *clusters_[kOld]) {
    const auto [entry, is_only_old] = joined_.try_emplace(id, old);
    if (!is_only_old) AddOldServers(old, entry->second);
  }
  return &joined_;
}

std::string ClusterUnion::Comments() const {
  std::string text;
  for (const Cluster cluster : {kCurrent, kOld}) {
    if (!clusters_[cluster]) continue;
    // The first line says that the cluster is known, even without apps.
    absl::StrAppend(&text, kClusterComments[cluster],
                    discovery::EncodeServices({}), "\n");
    for (const auto& entry : *clusters_[cluster]) {
      absl::StrAppend(&text, kClusterComments[cluster],
                      discovery::EncodeServices({entry}), "\n");
    }
  }
  return text;
}

}  // namespace quorate::haproxy
