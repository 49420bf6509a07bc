#include "sim/user/model/clients.h"

#include <algorithm>
#include <utility>

namespace quorate::sim::stack::model {
namespace {

// A port that has opened late counts as steady after this time.
constexpr io::Duration kTimeToBeSteady = 2min;

bool IsOnlyCalledByName(const Release& release) {
  return !release.is_published() && !release.has_metrics &&
         release.host_port == 0 && release.storage == Storage::kNone;
}

}  // namespace

void Clients::BeginDeployment(const Project& project, const State& file) {
  began_ = stack_.world.now();
  const auto is_steady = [this](const Instance* each) {
    const Programs::Process& process = programs_.running.at(each->spec.id);
    return process.works() && (process.since == each->started ||
                               began_ > process.since + kTimeToBeSteady);
  };
  for (const auto& [name, service] : project.state) {
    const std::string app = project.IdOf(name);
    if (project.is_group || IsOptional(name) || !file.contains(name) ||
        !project.steady.contains(name) ||
        !std::ranges::all_of(programs_.Live(app), is_steady))
      continue;
    const Release &old = project.ReleaseOf(service),
                  &next = project.ReleaseOf(file.at(name));
    // The replicas elect their primary only after they have started.
    if (old.has_primary || next.has_primary) continue;
    const bool allows_outage =
        old.container != next.container &&
        !(next.is_misrouted && next.order == "start-first") &&
        project.Remaining(service, file.at(name)) <= 0;
    if (next.port != 0) clients_.push_back({app, allows_outage, next.port});
    if (!next.host_name.empty())
      clients_.push_back({app, allows_outage, 0, next.host_name});
    // Marathon sees only the sockets of such a service.
    const Defect defect = project.ContainerOf(file.at(name)).defect;
    if (IsOnlyCalledByName(old) && IsOnlyCalledByName(next) &&
        defect <= Defect::kNeverListens)
      clients_.push_back({app, allows_outage});
  }
  std::erase_if(clients_,
                [this](const auto& each) { return !IsAnswered(each); });
}

void Clients::Tick() {
  for (const Client& each : clients_) {
    if (!each.allows_outage)
      Require("what has answered keeps answering in a deployment", each);
  }
}

void Clients::EndDeployment(bool has_succeeded) {
  for (const Client& each : std::exchange(clients_, {})) {
    if (has_succeeded)
      Require("after exit status 0, what has answered still answers", each);
  }
}

// A load balancer tries another server if one refuses the connection.
bool Clients::IsAnswered(const Client& client) const {
  if (client.port == 0 && client.host_name.empty())
    return std::ranges::any_of(programs_.Live(client.app), [&](auto* each) {
      return programs_.running.at(each->spec.id).Answers(kMainPort);
    });
  return std::ranges::any_of(stack_.product.balancers, [&](auto* balancer) {
    return balancer->up() && !stack_.faults.IsLost(*balancer) &&
           std::ranges::any_of(client.port != 0
                                   ? balancer->Servers()[client.port]
                                   : balancer->ServersOfHost(client.host_name),
                               balancer->reaches);
  });
}

void Clients::Require(const char* invariant, const Client& client) {
  if (checks_.IsCalmSince(began_))
    checks_.Always(invariant, IsAnswered(client), client.app, ", port ",
                   client.port, ", host name '", client.host_name, "'");
}

}  // namespace quorate::sim::stack::model
