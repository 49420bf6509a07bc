#include "core/cli/commands/hosts/units.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cli/setup/addresses.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kNetworkRemoval[] = "/var/run/mesos/cluster-network/remove.sh";
constexpr char kContainersUnit[] = "mesos-containers";

io::Units::Names UnitNames(hosts::Role role) {
  io::Units::Names names;
  for (const HostService& service : ServicesOf(role))
    names.push_back(service.unit);
  return names;
}

// systemctl fails if a task's cgroup disappears while it walks the tree, so the
// signal is repeated.
absl::Status SignalContainers(Session& session, bool kills) {
  constexpr int kAttempts = 5;
  for (int attempt = 1;; ++attempt) {
    absl::Status sent = session.host().units().Signal(kContainersUnit, kills);
    if (sent.ok() || attempt == kAttempts) return sent;
    session.Sleep(std::chrono::milliseconds(200));
  }
}

// systemd would wait for 90 s for a task that ignores SIGTERM, and the next
// agent of this host with it.
absl::Status EndContainers(Session& session) {
  io::Units& units = session.host().units();
  ASSIGN_OR_RETURN(auto states, units.States({kContainersUnit}));
  if (!states.front().is_running) return absl::OkStatus();
  RETURN_IF_ERROR(SignalContainers(session, /*kills=*/false));
  const io::Instant deadline = session.clock().Now() + std::chrono::seconds(10);
  while (session.clock().Now() < deadline) {
    session.Sleep(std::chrono::milliseconds(200));
    ASSIGN_OR_RETURN(states, units.States({kContainersUnit}));
    if (!states.front().is_stopping) return absl::OkStatus();
  }
  return SignalContainers(session, /*kills=*/true);
}

// The namespaces of tasks outlast their processes. A device may also vanish by
// itself meanwhile.
absl::Status RemoveTaskDevices(Session& session) {
  ASSIGN_OR_RETURN(const auto addresses, session.host().Addresses());
  for (const std::string& device : TaskDevices(addresses)) {
    const auto removed = RunHostTool(session, {"ip", "link", "delete", device});
    if (removed.ok()) continue;
    ASSIGN_OR_RETURN(const auto left, session.host().Addresses());
    if (std::ranges::count(left, device, &io::InterfaceAddress::device) > 0)
      return removed.status();
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> RunHostTool(Session& session,
                                        std::vector<std::string> command) {
  const io::Programs::Result result =
      session.host().programs().Run({std::move(command)});
  RETURN_IF_ERROR(result.status);
  return result.output;
}

absl::StatusOr<std::vector<UnitState>> ReadUnits(Session& session,
                                                 hosts::Role role) {
  ASSIGN_OR_RETURN(const auto states,
                   session.host().units().States(UnitNames(role)));
  std::vector<UnitState> units;
  for (const HostService& service : ServicesOn(session.host(), role)) {
    const io::Units::State& state = states[units.size()];
    units.push_back({service, state.is_installed, state.is_running});
  }
  return units;
}

absl::Status StartUnits(Session& session, hosts::Role role) {
  RETURN_IF_ERROR(session.host().units().Enable(UnitNames(role)));
  absl::Status started = session.host().units().Start(UnitNames(role));
  if (started.ok()) return started;
  const auto units = ReadUnits(session, role);
  RETURN_IF_ERROR(units.status());
  for (const UnitState& unit : *units) {
    if (unit.running) continue;
    return WithJournal(
        session, absl::UnknownError(unit.service.unit + " does not start"),
        unit.service.unit);
  }
  return started;
}

absl::Status StopUnits(Session& session, hosts::Role role) {
  RETURN_IF_ERROR(session.host().units().Disable(UnitNames(role)));
  RETURN_IF_ERROR(session.host().units().Stop(UnitNames(role)));
  RETURN_IF_ERROR(EndContainers(session));
  if (!session.host().Exists(kNetworkRemoval)) return absl::OkStatus();
  RETURN_IF_ERROR(RemoveTaskDevices(session));
  return RunHostTool(session, {"sh", kNetworkRemoval}).status();
}

absl::Status WithJournal(Session& session, const absl::Status& status,
                         const std::string& unit) {
  if (status.ok()) return status;
  const absl::StatusOr<std::string> journal =
      session.host().units().Journal(unit);
  if (!journal.ok()) return status;
  return {status.code(),
          absl::StrCat(status.message(), "; 'journalctl -u ", unit,
                       "' ends with:\n", absl::StripAsciiWhitespace(*journal))};
}

}  // namespace quorate::cli::commands
