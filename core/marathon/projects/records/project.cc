#include "core/marathon/projects/records/project.h"

#include <algorithm>
#include <memory>
#include <ranges>

#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/one_off.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/service_policies.h"

namespace quorate::marathon {

const ProjectVersion* Project::Find(int64_t number) const {
  const auto it = versions.find(number);
  return it == versions.end() ? nullptr : &it->second;
}

int64_t Project::Verified() const {
  const ProjectVersion* version = Find(current);
  return version != nullptr && version->interrupted ? version->previous
                                                    : current;
}

ServiceOrigin Project::OriginOf(const RunSpec& spec) const {
  std::vector<const ProjectVersion*> known = {proposed ? &*proposed : nullptr,
                                              Find(current)};
  for (const auto& [number, version] : std::views::reverse(versions))
    known.push_back(&version);
  std::erase_if(known, [&](const ProjectVersion* each) {
    return each == nullptr || !each->origins.contains(spec.id);
  });
  if (known.empty()) return {.features = FeaturesOf(spec, spec.instances)};
  const auto same =
      std::ranges::find_if(known, [&](const ProjectVersion* each) {
        return !NeedsNewInstances(*each->services.at(spec.id), spec);
      });
  return (same == known.end() ? known.front() : *same)->origins.at(spec.id);
}

ServiceOrigins Project::OriginsOf(const Catalog::Specs& services) const {
  ServiceOrigins origins;
  for (const auto& [id, spec] : services) origins[id] = OriginOf(*spec);
  return origins;
}

size_t VersionFiles::Bytes() const {
  size_t bytes = 0;
  for (const auto& [path, text] : files) bytes += path.size() + text.size();
  return bytes;
}

std::string ProjectOf(const RunSpecPtr& spec) {
  if (!spec || !PoliciesOf(*spec).joins_project || IsOneOff(*spec) ||
      ParentId(spec->id) == kRootId)
    return "";
  return std::string(ParentId(spec->id));
}

Catalog::Specs ServicesOf(const Catalog& catalog, const std::string& project) {
  Catalog::Specs services;
  for (const RunSpecPtr& spec : catalog.SpecsBelow(project)) {
    if (ProjectOf(spec) == project) services[spec->id] = spec;
  }
  return services;
}

std::set<std::string> ServiceIdsOf(const Catalog& catalog,
                                   const std::string& project) {
  std::set<std::string> ids;
  for (const auto& [id, spec] : ServicesOf(catalog, project)) ids.insert(id);
  return ids;
}

std::vector<std::string> DifferingServices(const Catalog::Specs& a,
                                           const Catalog::Specs& b) {
  std::vector<std::string> ids;
  for (const auto& [id, spec] : a) {
    if (!b.contains(id) || spec->instances != b.at(id)->instances ||
        ConfigDiffers(*spec, *b.at(id)))
      ids.push_back(id);
  }
  for (const auto& [id, spec] : b) {
    if (!a.contains(id)) ids.push_back(id);
  }
  return ids;
}

std::vector<std::string> FeaturesOf(const RunSpec& spec, int instances) {
  std::vector<std::string> features;
  const App& app = *spec.app();
  if (IsScheduled(spec)) features.emplace_back("x-schedule");
  if (std::ranges::count(app.health_checks, 0,
                         &HealthCheckSpec::max_consecutive_failures) > 0)
    features.emplace_back("x-restart");
  if (instances <= 1 &&
      std::ranges::any_of(VolumesOf(spec), [](const VolumeSpec& each) {
        return IsNamed(each) && each.external->shared;
      }))
    features.emplace_back("x-shared");
  if (app.container &&
      std::ranges::any_of(app.container->parameters, [](const auto& each) {
        return each.first == "mountpoint";
      }))
    features.emplace_back("marathon.shared_paths");
  return features;
}

bool HasNoInstances(const Catalog::Specs& services) {
  return std::ranges::all_of(
      services, [](const auto& each) { return each.second->instances == 0; });
}

}  // namespace quorate::marathon
