#include "core/definitions/compose/selection.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/definitions/compose/names.h"

namespace quorate::cli::compose {
namespace {

bool HasActiveProfile(const Node& service,
                      const std::set<std::string>& active) {
  const std::vector<Node>& own = service["profiles"].items;
  return own.empty() || active.contains("*") ||
         std::ranges::any_of(own, [&](const Node& profile) {
           return active.contains(profile.text);
         });
}

std::set<std::string> ActiveProfiles(const Project& project,
                                     const LoadOptions& options,
                                     Report& report) {
  const std::string* variable = LookupIn(project.variables)("COMPOSE_PROFILES");
  const std::string list = options.profiles.empty() && variable != nullptr
                               ? *variable
                               : absl::StrJoin(options.profiles, ",");
  std::set<std::string> active =
      absl::StrSplit(list, absl::ByAnyChar(", "), absl::SkipEmpty());
  std::set<std::string> known = {"*"};
  for (const auto& [name, service] : project.root["services"].members) {
    for (const Node& profile : service["profiles"].items) {
      known.insert(profile.text);
      if (std::ranges::count(options.services, name) > 0)
        active.insert(profile.text);
    }
  }
  for (const std::string& profile : active) {
    if (known.contains(profile)) continue;
    report.Warn(project.root["services"],
                absl::StrCat("no service has the profile '", profile,
                             "'; check its spelling"));
  }
  return active;
}

// `finished` is false for the services on the way to `name`.
void CheckForCycle(const Node& services, const std::string& name,
                   std::map<std::string, bool>& finished, Report& report) {
  if (!finished.emplace(name, false).second) {
    if (!finished[name])
      report.Refuse(services[name], "the dependencies of " + name +
                                        " form a cycle; remove one");
    return;
  }
  for (const auto& [other, entry] : DependenciesOf(services[name]))
    CheckForCycle(services, other, finished, report);
  finished[name] = true;
}

}  // namespace

std::map<std::string, const Node*> DependenciesOf(const Node& service) {
  std::map<std::string, const Node*> names;
  for (const Node& donor : service["volumes_from"].items) {
    if (!donor.text.starts_with("container:"))
      names[Cut(donor.text, ":").first] = &donor;
  }
  for (const Node& link : service["links"].items)
    names[Cut(link.text, ":").first] = &link;
  if (const Node& mode = service["network_mode"];
      mode.text.starts_with("service:"))
    names[Cut(mode.text, ":").second] = &mode;
  for (const auto& [name, entry] : service["depends_on"].members)
    names[name] = &entry;
  return names;
}

std::set<std::string> SelectServices(const Project& project,
                                     const LoadOptions& options,
                                     Report& report) {
  const Node& services = project.root["services"];
  const std::set<std::string> profiles =
      ActiveProfiles(project, options, report);
  std::vector<std::string> waiting = options.services;
  for (const auto& [name, service] : services.members) {
    if (options.services.empty() && HasActiveProfile(service, profiles))
      waiting.push_back(name);
  }
  std::set<std::string> selected;
  while (!waiting.empty()) {
    const std::string name = waiting.back();
    waiting.pop_back();
    if (!services.members.contains(name)) {
      report.Refuse(services, absl::StrCat("there is no service '", name,
                                           "'; correct --service"));
      continue;
    }
    if (!selected.insert(name).second) continue;
    for (const auto& [other, entry] : DependenciesOf(services[name])) {
      if (services.members.contains(other) &&
          HasActiveProfile(services[other], profiles)) {
        if (options.with_dependencies) waiting.push_back(other);
      } else if ((*entry)["required"].text != "false") {
        report.Refuse(
            *entry,
            absl::StrCat(name, " depends on '", other,
                         "', which is not a service of the active profiles; "
                         "define it, or add its --compose-profile"));
      }
    }
  }
  std::map<std::string, bool> finished;
  for (const std::string& name : selected)
    CheckForCycle(services, name, finished, report);
  return selected;
}

}  // namespace quorate::cli::compose
