#include "sim/user/hosts/model_units.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/session.h"
#include "io/status_macros.h"

namespace quorate::sim {
namespace {

std::optional<JoinedHost::Unit> UnitNamed(const std::string& name) {
  const auto& names = JoinedHost::kUnitNames;
  const auto found = std::ranges::find(names, name);
  if (found == names.end()) return std::nullopt;
  return static_cast<JoinedHost::Unit>(found - names.begin());
}

bool IsUnitInstalled(const std::string& name) {
  return UnitNamed(name) || name == "marathon-haproxy" ||
         name == "marathon-dns" || name == "mesos-backup.timer";
}

std::string LinkOfUnit(const std::string& name) {
  return absl::StrCat(kWantedUnits, "/", name,
                      name.ends_with(".timer") ? "" : ".service");
}

}  // namespace

absl::Status ModelUnits::Check(const Names& names) {
  for (const std::string& name : names) {
    if (!IsUnitInstalled(name)) return absl::NotFoundError("no unit " + name);
  }
  return shell_.host().disk().Stat(kWantedUnits).status();
}

void ModelUnits::Apply() {
  const auto is_done = std::make_shared<bool>(false);
  host_.world().After(
      io::Duration::zero(), "systemctl", [&host = host_, is_done] {
        *is_done = true;
        if (!host.has_power()) return;
        for (const char* name : JoinedHost::kUnitNames) {
          Process* const process = host.process(*UnitNamed(name));
          if (process != nullptr && UnitNamed(name) != JoinedHost::kIdle &&
              !host.active_units.contains(name))
            process->Terminate();
        }
        host.StartUnits();
      });
  shell_.RunLoopUntil([&is_done] { return *is_done; });
}

absl::StatusOr<std::vector<io::Units::State>> ModelUnits::States(
    const Names& names) {
  std::vector<State> states;
  for (const std::string& name : names) {
    const auto unit = UnitNamed(name);
    const bool has_ended =
        unit == JoinedHost::kRenewer && host_.knows_its_removal();
    states.push_back(
        {.is_installed = IsUnitInstalled(name),
         .is_running = host_.active_units.contains(name) &&
                       (!unit || host_.process(*unit) != nullptr),
         .exit_status = has_ended ? cli::commands::Session::kFailed : 0});
  }
  return states;
}

absl::Status ModelUnits::Start(const Names& names) {
  RETURN_IF_ERROR(Check(names));
  host_.active_units.insert(names.begin(), names.end());
  Apply();
  ASSIGN_OR_RETURN(const auto states, States(names));
  return std::ranges::all_of(states, &State::is_running)
             ? absl::OkStatus()
             : absl::UnknownError("a unit has failed");
}

absl::Status ModelUnits::Stop(const Names& names) {
  RETURN_IF_ERROR(Check(names));
  for (const std::string& name : names) host_.active_units.erase(name);
  Apply();
  return absl::OkStatus();
}

absl::Status ModelUnits::Enable(const Names& names) {
  RETURN_IF_ERROR(Check(names));
  io::Disk& disk = shell_.host().disk();
  for (const std::string& name : names)
    RETURN_IF_ERROR(disk.Symlink(name, LinkOfUnit(name)));
  return disk.SyncDirectory(kWantedUnits);
}

absl::Status ModelUnits::Disable(const Names& names) {
  RETURN_IF_ERROR(Check(names));
  io::Disk& disk = shell_.host().disk();
  for (const std::string& name : names) {
    if (disk.Stat(LinkOfUnit(name)).ok())
      RETURN_IF_ERROR(disk.Remove(LinkOfUnit(name)));
  }
  return disk.SyncDirectory(kWantedUnits);
}

absl::Status ModelUnits::Signal(const std::string& name, bool) {
  return absl::UnimplementedError(name + " has no tasks in the model");
}

// Only the last words of its processes.
absl::StatusOr<std::string> ModelUnits::Journal(const std::string& name) {
  std::string line;
  for (const auto& process : host_.processes()) {
    if (process->name().ends_with("/" + name) && process->ended())
      line = process->ended()->message;
  }
  return line;
}

}  // namespace quorate::sim
