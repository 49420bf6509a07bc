#include "core/network/haproxy/lint.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/network/haproxy/claims.h"
#include "core/network/haproxy/port_request.h"
#include "core/network/haproxy/problems.h"
#include "core/network/haproxy/settings.h"

namespace quorate::haproxy {
namespace {

// Each group repeats the claims of its ports. The conflicts in the groups
// beyond this number are left to the reports of their load balancers.
constexpr size_t kMaxComparedClaims = 250'000;

size_t CountClaims(const PortRequest& port) {
  return 1 + port.exposure.hosts.size() *
                 std::max<size_t>(port.exposure.paths.size(), 1);
}

// The problems that depend on flags which few load balancers have.
void NoteUnusualNeeds(const PortRequest& port, Problems& problems) {
  if (port.groups.empty()) {
    problems[port.id].insert(absl::StrCat(
        "not serving ", Escaped(port.id), " unless it runs with --group=*; ",
        "add the label HAPROXY_GROUP, such as 'external'"));
  }
  if (!port.exposure.templates.empty()) {
    problems[port.id].insert(TemplateProblem(port));
  }
}

void NoteUnserved(const std::vector<const PortRequest*>& ports,
                  const std::vector<Grant>& grants,
                  std::set<std::string>& unserved) {
  std::set<std::pair<std::string, size_t>> served;
  for (const auto& [members, granted] : grants) {
    const uint16_t asked = members.front()->exposure.bind.port;
    // On the HTTPS port, the host names still lead to the app.
    const bool has_port =
        granted.bind.port == asked ||
        (!granted.hosts.empty() && asked == Settings().https_port);
    if (!has_port || !granted.lost_routes.empty()) continue;
    for (const PortRequest* port : members)
      served.emplace(port->id, port->index);
  }
  for (const PortRequest* port : ports) {
    if (!served.contains({port->id, port->index})) unserved.insert(port->id);
  }
}

}  // namespace

std::map<std::string, std::vector<std::string>> Lint(
    const discovery::Services& services) {
  std::set<std::string> unserved;
  return Lint(services, unserved);
}

std::map<std::string, std::vector<std::string>> Lint(
    const discovery::Services& services, std::set<std::string>& unserved) {
  Problems problems;
  std::vector<PortRequest> ports;
  for (const auto& [id, service] : services) {
    const auto label = service.labels.lower_bound("HAPROXY_");
    if (label == service.labels.end() || !label->first.starts_with("HAPROXY_"))
      continue;
    AppRequest app = ReadLabels(id, service);
    problems[id] = std::move(app.problems);
    bool has_group = false;
    for (const PortRequest& port : app.ports) has_group |= !port.groups.empty();
    for (PortRequest& port : app.ports) {
      // An app may put only some of its ports into a group.
      if (has_group && port.groups.empty()) continue;
      problems[id].merge(port.problems);
      NoteUnusualNeeds(port, problems);
      if (port.refused) unserved.insert(id);
      ports.push_back(std::move(port));
    }
  }
  std::map<std::string, std::vector<const PortRequest*>> groups;
  for (const PortRequest& port : ports) {
    if (port.groups.contains("*")) {
      groups["*"].push_back(&port);
      continue;
    }
    for (const std::string& group : port.groups) groups[group].push_back(&port);
  }
  const std::vector<const PortRequest*> everywhere = groups["*"];
  size_t compared = 0;
  for (auto& [name, members] : groups) {
    if (compared > kMaxComparedClaims) break;
    if (name != "*") {
      members.insert(members.end(), everywhere.begin(), everywhere.end());
    }
    for (const PortRequest* port : members) compared += CountClaims(*port);
    Holders holders;
    NoteUnserved(members, GrantClaims(members, Settings{}, holders, problems),
                 unserved);
  }
  return WorstProblems(services, problems);
}

std::map<std::string, std::vector<std::string>> WorstProblems(
    const discovery::Services& services, const Problems& problems) {
  std::map<std::string, std::vector<std::string>> sentences;
  for (const auto& [id, of_app] : problems) {
    std::set<std::string> ignored;
    if (of_app.size() > 1 && services.contains(id))
      ReadLabels(id, services.at(id), ignored);
    std::vector<std::string> lines(of_app.begin(), of_app.end());
    std::ranges::stable_partition(
        lines, [&](const auto& line) { return !ignored.contains(line); });
    lines.resize(std::min(lines.size(), kMaxProblemsPerApp));
    for (const std::string& line : lines)
      sentences[id].push_back(AsSentence(line));
  }
  return sentences;
}

std::set<std::string> ClaimsOf(const discovery::Service& service) {
  std::set<std::string> claims;
  for (const PortRequest& port : ReadLabels("", service).ports) {
    claims.merge(ClaimsOf(port.exposure));
  }
  return claims;
}

}  // namespace quorate::haproxy
