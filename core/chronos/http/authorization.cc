#include "core/chronos/http/authorization.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/protocol/volumes/name.h"
#include "core/security/rights/bounds.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

void AddNetworkDemands(const Container& container, rights::Demands& demands) {
  const auto add = [&](absl::string_view name) {
    demands.Add(rights::Resource::kNetwork, name.empty() ? "host" : name);
  };
  for (const auto& network : container.network_infos()) add(network.name());
  if (!container.network_infos().empty()) return;
  if (!container.network_name().empty()) return add(container.network_name());
  const bool bridged = container.type() == Container::DOCKER &&
                       container.network() == Container::BRIDGE;
  add(bridged ? "bridge" : "host");
}

rights::Demands DemandsOf(const JobDefinition& job,
                          const std::string& default_user) {
  using rights::Privilege;
  rights::Demands demands;
  demands.Add(rights::Resource::kUser,
              job.run_as_user().empty() ? default_user : job.run_as_user());
  if (!job.role().empty()) demands.Add(rights::Resource::kRole, job.role());
  for (const std::string& uri : job.uris()) demands.AddUri(uri);
  // A command that begins with a URL is downloaded.
  for (const char* scheme : {"http://", "https://", "ftp://"}) {
    if (job.command().starts_with(scheme)) demands.AddUri(job.command());
  }
  for (const Fetch& fetch : job.fetch()) demands.AddUri(fetch.uri());
  for (const KeyValue& variable : job.environment()) {
    if (variable.secret().empty()) continue;
    demands.Add(rights::Resource::kSecret, variable.secret());
  }
  if (!job.executor().empty()) demands.Add(Privilege::kCustomExecutors);
  AddNetworkDemands(job.container(), demands);
  if (!job.has_container()) return demands;
  const Container& container = job.container();
  if (!container.image().empty()) demands.SetInImage();
  if (container.type() == Container::DOCKER) demands.Add(Privilege::kDocker);
  for (const KeyValue& parameter : container.parameters()) {
    demands.AddDockerParameter(parameter.key(), parameter.value());
  }
  for (const Container::Volume& volume : container.volumes()) {
    demands.AddHostPath(volume.host_path());
    if (volume.has_external())
      demands.Add(volume.external().provider() == volumes::kProvider
                      ? Privilege::kUnsizedVolumes
                      : Privilege::kExternalVolumes);
  }
  return demands;
}

}  // namespace

absl::Status AuthorizeDefinition(const rights::Caller& caller,
                                 const JobTable& table,
                                 const JobDefinition& job,
                                 const std::string& default_user) {
  RETURN_IF_ERROR(caller.CheckBounds(job.name(), DemandsOf(job, default_user)));
  for (const Container::Volume& volume : job.container().volumes()) {
    if (volume.external().provider() != volumes::kProvider) continue;
    RETURN_IF_ERROR(
        caller.Check(rights::Right::kDeploy, volume.external().name()));
  }
  for (const std::string& parent : job.parents()) {
    if (table.ChildrenOf(parent).contains(job.name())) continue;
    RETURN_IF_ERROR(caller.Check(rights::Right::kRead, parent));
  }
  return absl::OkStatus();
}

absl::Status AuthorizeDeletion(const rights::Caller& caller,
                               const JobTable& table, const std::string& name) {
  if (std::ranges::all_of(table.ChildrenOf(name), [&](const auto& child) {
        return caller.May(rights::Right::kDeploy, child);
      })) {
    return absl::OkStatus();
  }
  return rights::NotAuthorized(absl::StrCat(
      "a job of another team has '", name,
      "' as a parent; disable the job, or ask an administrator to delete it"));
}

}  // namespace quorate::chronos
