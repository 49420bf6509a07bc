#include "prod/cmd/mesos/hosts/units.h"

#include <net/if.h>

#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/hosts/host_checks.h"
#include "prod/cmd/mesos/hosts/host_files.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {
namespace {

constexpr char kNetworkRemoval[] = "/var/run/mesos/cluster-network/remove.sh";
constexpr char kContainersUnit[] = "mesos-containers";

absl::StatusOr<std::string> Systemctl(Session& session,
                                      std::vector<std::string> words,
                                      hosts::Role role) {
  words.insert(words.begin(), "systemctl");
  for (const HostService& service : ServicesOf(role)) {
    words.push_back(service.unit);
  }
  return RunHostTool(session, std::move(words));
}

// systemctl fails if a task's cgroup disappears while it walks the tree, so the
// signal is repeated.
absl::Status SignalContainers(Session& session, const std::string& signal) {
  constexpr int kAttempts = 5;
  for (int attempt = 1;; ++attempt) {
    const auto sent = RunHostTool(
        session, {"systemctl", "kill", "--signal=" + signal, kContainersUnit});
    if (sent.ok() || attempt == kAttempts) return sent.status();
    session.Sleep(std::chrono::milliseconds(200));
  }
}

// systemd would wait for 90 s for a task that ignores SIGTERM, and the next
// agent of this host with it.
absl::Status EndContainers(Session& session) {
  RETURN_IF_ERROR(SignalContainers(session, "TERM"));
  const io::Instant deadline = session.loop().Now() + std::chrono::seconds(10);
  while (session.loop().Now() < deadline) {
    session.Sleep(std::chrono::milliseconds(200));
    const auto state = RunHostTool(
        session,
        {"systemctl", "show", "--property=ActiveState", kContainersUnit});
    RETURN_IF_ERROR(state.status());
    if (!absl::StrContains(*state, "deactivating")) return absl::OkStatus();
  }
  return SignalContainers(session, "KILL");
}

// The namespaces of tasks outlast their processes.
absl::Status RemoveTaskDevices(Session& session) {
  const auto addresses = LocalAddresses();
  RETURN_IF_ERROR(addresses.status());
  for (const std::string& device : cli::TaskDevices(*addresses)) {
    const auto removed = RunHostTool(session, {"ip", "link", "delete", device});
    if (if_nametoindex(device.c_str()) != 0) RETURN_IF_ERROR(removed.status());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> RunHostTool(Session& session,
                                        std::vector<std::string> command) {
  const auto path = FindTool(command.front());
  RETURN_IF_ERROR(path.status());
  command.front() = *path;
  ToolRunner runner(&session.loop());
  std::unique_ptr<io::Job> job;
  const auto result = session.Await<ToolResult>(
      [&](auto done) { job = runner.Run({.arguments = command}, done); });
  RETURN_IF_ERROR(result.status);
  return result.output;
}

absl::StatusOr<std::vector<UnitState>> ReadUnits(Session& session,
                                                 hosts::Role role) {
  const auto output =
      Systemctl(session, {"show", "--property=LoadState,ActiveState"}, role);
  RETURN_IF_ERROR(output.status());
  const std::vector<std::string> records = absl::StrSplit(*output, "\n\n");
  const std::vector<HostService> services = ServicesOf(role);
  if (records.size() != services.size()) {
    return absl::UnknownError("'systemctl show' has answered: " + *output);
  }
  std::vector<UnitState> units(services.size());
  for (size_t i = 0; i < units.size(); ++i) {
    units[i] = {services[i], absl::StrContains(records[i], "LoadState=loaded"),
                absl::StrContains(records[i], "ActiveState=active")};
  }
  return units;
}

absl::Status StartUnits(Session& session, hosts::Role role) {
  absl::Status started =
      Systemctl(session, {"enable", "--now", "--quiet"}, role).status();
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
  RETURN_IF_ERROR(
      Systemctl(session, {"disable", "--now", "--quiet"}, role).status());
  if (RunHostTool(session, {"systemctl", "is-active", kContainersUnit}).ok()) {
    RETURN_IF_ERROR(EndContainers(session));
  }
  if (!PathExists(kNetworkRemoval)) return absl::OkStatus();
  RETURN_IF_ERROR(RemoveTaskDevices(session));
  return RunHostTool(session, {"sh", kNetworkRemoval}).status();
}

absl::Status WithJournal(Session& session, const absl::Status& status,
                         const std::string& unit) {
  if (status.ok()) return status;
  const absl::StatusOr<std::string> journal = RunHostTool(
      session, {"journalctl", "--lines=10", "--output=cat", "--unit=" + unit});
  if (!journal.ok()) return status;
  return {status.code(),
          absl::StrCat(status.message(), "; 'journalctl -u ", unit,
                       "' ends with:\n", absl::StripAsciiWhitespace(*journal))};
}

}  // namespace quorate::prod
