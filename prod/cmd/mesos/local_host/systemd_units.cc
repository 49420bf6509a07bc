#include "prod/cmd/mesos/local_host/systemd_units.h"

#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"

namespace quorate::prod {

bool SystemdUnits::IsAvailable() { return host_.Exists("/run/systemd/system"); }

io::Programs::Result SystemdUnits::Systemctl(Names words, const Names& names) {
  words.insert(words.begin(), "systemctl");
  words.insert(words.end(), names.begin(), names.end());
  return host_.programs().Run({std::move(words)});
}

absl::StatusOr<std::vector<io::Units::State>> SystemdUnits::States(
    const Names& names) {
  const io::Programs::Result shown = Systemctl(
      {"show", "--property=LoadState,ActiveState,ExecMainStatus"}, names);
  RETURN_IF_ERROR(shown.status);
  std::vector<State> states;
  for (const absl::string_view record : absl::StrSplit(shown.output, "\n\n")) {
    std::map<std::string, std::string> of =
        absl::StrSplit(record, absl::ByAnyChar("=\n"));
    State& state = states.emplace_back();
    state.is_installed = of["LoadState"] == "loaded";
    state.is_running = of["ActiveState"] == "active";
    state.is_stopping = of["ActiveState"] == "deactivating";
    if (!absl::SimpleAtoi(of["ExecMainStatus"], &state.exit_status))
      state.exit_status = 0;  // A timer has no process.
  }
  if (states.size() == names.size()) return states;
  return absl::UnknownError("'systemctl show' has answered: " + shown.output);
}

absl::Status SystemdUnits::Start(const Names& names) {
  return Systemctl({"start"}, names).status;
}

absl::Status SystemdUnits::Stop(const Names& names) {
  return Systemctl({"stop"}, names).status;
}

absl::Status SystemdUnits::Enable(const Names& names) {
  return ChangeLinks("enable", names);
}

absl::Status SystemdUnits::Disable(const Names& names) {
  return ChangeLinks("disable", names);
}

// systemctl does not sync the links that it makes or removes.
absl::Status SystemdUnits::ChangeLinks(const char* verb, const Names& names) {
  constexpr char kLinks[] = "/etc/systemd/system";
  RETURN_IF_ERROR(Systemctl({verb, "--quiet"}, names).status);
  io::Disk& disk = host_.disk();
  for (const char* target :
       {"/multi-user.target.wants", "/timers.target.wants"}) {
    if (const std::string path = absl::StrCat(kLinks, target);
        host_.Exists(path))
      RETURN_IF_ERROR(disk.SyncDirectory(path));
  }
  return disk.SyncDirectory(kLinks);
}

absl::Status SystemdUnits::Signal(const std::string& name, bool kills) {
  return Systemctl({"kill", kills ? "--signal=KILL" : "--signal=TERM"}, {name})
      .status;
}

absl::StatusOr<std::string> SystemdUnits::Journal(const std::string& name) {
  const io::Programs::Result journal = host_.programs().Run(
      {{"journalctl", "--lines=10", "--output=cat", "--unit=" + name}});
  RETURN_IF_ERROR(journal.status);
  return journal.output;
}

}  // namespace quorate::prod
