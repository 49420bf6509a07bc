#include "core/definitions/catalog/draft.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/catalog/dependencies.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/service_policies.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// Hands out the lowest ports that neither the catalog nor the change uses.
class PortAllocator {
 public:
  PortAllocator(const Catalog& catalog, const Change& change,
                const SpecRules& rules)
      : index_(catalog.service_ports()),
        next_(rules.local_port_min),
        end_(std::min(rules.local_port_max, ServicePortIndex::kPorts)) {
    for (const auto& [id, entry] : change.specs) {
      if (!entry.after) continue;
      named_.merge(ClaimedPorts(*entry.after));
    }
  }

  std::optional<int> Take() {
    while ((next_ = index_.LowestUnused(next_)) < end_) {
      const int port = next_++;
      if (!named_.contains(port)) return port;
    }
    return std::nullopt;
  }

 private:
  const ServicePortIndex& index_;
  std::set<int> named_;
  int next_;
  int end_;
};

// The assignable ports that an app had before and does not name now.
std::deque<int> ReusablePorts(const SpecChange& entry, const SpecRules& rules) {
  std::deque<int> ports;
  if (!entry.before) return ports;
  const std::vector<int> named = ServicePorts(*entry.after);
  for (int port : ServicePorts(*entry.before)) {
    if (port >= rules.local_port_min && port < rules.local_port_max &&
        std::ranges::count(named, port) == 0) {
      ports.push_back(port);
    }
  }
  return ports;
}

std::vector<int*> UnassignedPorts(App& app) {
  std::vector<int*> ports;
  for (PortDefinition& port : app.port_definitions) ports.push_back(&port.port);
  if (app.container) {
    for (PortMapping& mapping : app.container->port_mappings) {
      ports.push_back(&mapping.service_port);
    }
  }
  std::erase_if(ports, [](const int* port) { return *port != 0; });
  return ports;
}

bool SameSettings(const GroupChange& entry) {
  if (!entry.before || !entry.after) return !entry.before && !entry.after;
  return entry.before->dependencies == entry.after->dependencies &&
         entry.before->enforce_role == entry.after->enforce_role;
}

absl::Status IdTaken(absl::string_view id, const RunSpec& owner) {
  return InvalidField("/id", absl::StrCat("'", id, "' is the id of ",
                                          owner.app() ? "an app" : "a pod",
                                          "; delete it or choose another id"));
}

}  // namespace

Draft::Draft(const Catalog& catalog, Version version) : catalog_(catalog) {
  change_.version = version;
}

SpecChange& Draft::SpecEntry(const std::string& id) {
  const RunSpecPtr stored = catalog_.FindSpec(id);
  return change_.specs.try_emplace(id, SpecChange{stored, stored})
      .first->second;
}

GroupChange& Draft::GroupEntry(const std::string& id) {
  const auto [it, inserted] = change_.groups.try_emplace(id);
  if (const GroupSpec* stored = catalog_.FindGroup(id); stored && inserted) {
    it->second = {*stored, *stored};
  }
  return it->second;
}

absl::Status Draft::EnsureGroup(absl::string_view id) {
  for (; view().FindGroup(id) == nullptr; id = ParentId(id)) {
    if (const RunSpecPtr spec = view().FindSpec(id)) return IdTaken(id, *spec);
    GroupEntry(std::string(id)).after.emplace().id = std::string(id);
  }
  return absl::OkStatus();
}

absl::Status Draft::Put(RunSpec spec) {
  // The stored kind counts even if this draft removed it: an app's instances
  // cannot be upgraded to a pod's.
  for (const RunSpecPtr& other :
       {catalog_.FindSpec(spec.id), view().FindSpec(spec.id)}) {
    if (other && other->body.index() != spec.body.index()) {
      return IdTaken(spec.id, *other);
    }
  }
  if (view().FindGroup(spec.id) != nullptr) {
    if (spec.id == kRootId || !view().SpecsBelow(spec.id).empty()) {
      return InvalidField(
          "/id", absl::StrCat("'", spec.id,
                              "' is the id of a group that holds apps or pods; "
                              "delete it or choose another id"));
    }
    RemoveGroup(spec.id);
  }
  RETURN_IF_ERROR(EnsureGroup(ParentId(spec.id)));
  restored_.erase(spec.id);
  SpecChange& entry = SpecEntry(spec.id);
  entry.after = std::make_shared<const RunSpec>(std::move(spec));
  return absl::OkStatus();
}

absl::Status Draft::Restore(RunSpec spec) {
  std::string id = spec.id;
  absl::Status status = Put(std::move(spec));
  restored_.insert(std::move(id));
  return status;
}

absl::Status Draft::PutGroup(GroupSpec group) {
  RETURN_IF_ERROR(EnsureGroup(group.id));
  GroupChange& entry = GroupEntry(group.id);
  entry.after = std::move(group);
  return absl::OkStatus();
}

void Draft::RemoveSpec(const std::string& id) { SpecEntry(id).after = nullptr; }

void Draft::RemoveGroup(const std::string& id) {
  for (const RunSpecPtr& spec : view().SpecsBelow(id)) RemoveSpec(spec->id);
  std::vector<std::string> groups = {id};
  for (const GroupSpec* group : view().GroupsBelow(id)) {
    groups.push_back(group->id);
  }
  for (const std::string& group : groups) GroupEntry(group).after.reset();
  if (id == kRootId) GroupEntry(id).after.emplace().id = id;
}

absl::Status Draft::AssignServicePorts(const SpecRules& rules) {
  PortAllocator allocator(catalog_, change_, rules);
  for (auto& [id, entry] : change_.specs) {
    if (!entry.after || restored_.contains(id) ||
        std::ranges::count(ServicePorts(*entry.after), 0) == 0) {
      continue;
    }
    std::deque<int> reusable = ReusablePorts(entry, rules);
    RunSpec spec = *entry.after;
    for (int* port : UnassignedPorts(std::get<App>(spec.body))) {
      if (!reusable.empty()) {
        *port = reusable.front();
        reusable.pop_front();
      } else if (const std::optional<int> unused = allocator.Take()) {
        *port = *unused;
      } else {
        return InvalidField(
            "/",
            absl::StrCat("no service port from ", rules.local_port_min, " to ",
                         rules.local_port_max, " is left for '", id,
                         "'; name a port, set portDefinitions to [], or "
                         "raise --local_port_max"));
      }
    }
    entry.after = std::make_shared<const RunSpec>(std::move(spec));
  }
  return absl::OkStatus();
}

void Draft::SetSpecVersions() {
  for (auto& [id, entry] : change_.specs) {
    if (!entry.after) continue;
    RunSpec spec = *entry.after;
    if (!restored_.contains(id)) spec.config = change_.version;
    const bool same_config =
        entry.before &&
        (restored_.contains(id) ? spec.config == entry.before->config
                                : !NeedsNewInstances(*entry.before, spec));
    if (same_config) spec.config = entry.before->config;
    if (same_config && !(PoliciesOf(spec).adopts_settings &&
                         ConfigDiffers(spec, *entry.before))) {
      if (spec.instances == entry.before->instances) {
        entry.after = entry.before;
        continue;
      }
      spec = *entry.before;
      spec.instances = entry.after->instances;
    }
    spec.version = spec.last_scaling_at = change_.version;
    catalog_.claims().DateClaims(entry.before.get(), spec);
    entry.after = std::make_shared<const RunSpec>(std::move(spec));
  }
  std::erase_if(change_.specs, [](const auto& item) {
    return item.second.before == item.second.after;
  });
}

void Draft::SetGroupVersions() {
  std::erase_if(change_.groups,
                [](const auto& item) { return SameSettings(item.second); });
  std::set<std::string> touched;
  const auto touch = [&](absl::string_view id) {
    while (touched.emplace(id).second) id = ParentId(id);
  };
  for (const auto& [id, entry] : change_.specs) touch(ParentId(id));
  for (const auto& [id, entry] : change_.groups) touch(id);
  for (const std::string& id : touched) {
    if (GroupChange& entry = GroupEntry(id); entry.after) {
      entry.after->version = change_.version;
    }
  }
}

absl::StatusOr<Change> Draft::Finish(const SpecRules& rules) && {
  // Ports are assigned before the comparison, so that sending a definition
  // again with port 0 changes nothing.
  RETURN_IF_ERROR(AssignServicePorts(rules));
  SetSpecVersions();
  SetGroupVersions();
  const std::vector<std::string> cycle = FindDependencyCycle(catalog_, change_);
  if (!cycle.empty()) {
    return InvalidField(
        "/dependencies",
        absl::StrCat("Dependency graph has cyclic dependencies: ",
                     absl::StrJoin(cycle, " -> "), " -> ", cycle.front()));
  }
  return std::move(change_);
}

}  // namespace quorate::marathon
