#include "sim/user/hosts/joined_host.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/chronos/chronos.h"
#include "core/cli/table/command_table.h"
#include "core/marathon/marathon.h"
#include "io/status_macros.h"
#include "sim/user/hosts/model_daemons.h"
#include "sim/user/hosts/root_shell.h"
#include "sim/user/hosts/unit_flags.h"
#include "sim/user/shell/model_tls.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {
namespace {

struct OwningProgram final : Program {
  std::shared_ptr<void> object;
};

absl::Status WriteWithParents(io::Disk& disk, std::string path,
                              const std::string& text) {
  RETURN_IF_ERROR(disk.MakeDirectories(path.substr(0, path.rfind('/'))));
  RETURN_IF_ERROR(disk.WriteFileDurably(path, text));
  while (!path.empty()) {
    path.resize(path.rfind('/'));
    RETURN_IF_ERROR(disk.SyncDirectory(path + "/"));
  }
  return absl::OkStatus();
}

// A program whose flags are wrong ends at once.
template <typename Role, typename Options, typename... Arguments>
std::shared_ptr<Role> StartRole(Process& process, absl::StatusOr<Options> flags,
                                const Arguments&... arguments) {
  std::shared_ptr<Role> role;
  absl::Status started = flags.status();
  if (started.ok()) {
    const std::shared_ptr<io::Environment> environment = WithModelTls(process);
    role = MakeWith<Role>(environment, *environment, *std::move(flags));
    started = role->Start(arguments...);
  }
  if (!started.ok()) process.Exit(io::kExitFailure, started.message());
  return role;
}

template <typename T>
std::shared_ptr<T> Remembered(std::weak_ptr<T>& handle,
                              std::shared_ptr<T> object) {
  handle = object;
  return object;
}

}  // namespace

JoinedHost::JoinedHost(World& world, Network& network, std::string name,
                       std::string ip)
    : Host(world, network, std::move(name), std::move(ip)) {
  files().commits_moves = true;
  InstallPackages();
}

JoinedHost::~JoinedHost() {
  for (const auto& each : processes()) each->on_ended = nullptr;
  TurnOff();
}

void JoinedHost::InstallPackages() {
  for (const char* directory : {"/run", "/var/lib", kWantedUnits})
    Write(absl::StrCat(directory, "/.keep"), "");
  Write("/usr/lib/cni/ptp", "");
  Write("/sys/fs/cgroup/cgroup.controllers", "cpu memory");
  Write("/proc/filesystems", "overlay");
}

std::string JoinedHost::Read(const std::string& path) {
  const auto file = files().Find(path, /*follow_last=*/true);
  return file.ok() ? (*file)->content : "";
}

void JoinedHost::Write(const std::string& path, const std::string& text) {
  ProcessDisk disk(
      files(), [](io::Duration) { return absl::OkStatus(); },
      [this] { return world().wall_now(); });
  const absl::Status written = WriteWithParents(disk, path, text);
  if (!written.ok()) world().Fail(written.ToString());
}

Process* JoinedHost::process(Unit unit) {
  return units_[unit] != nullptr && units_[unit]->alive() ? units_[unit]
                                                          : nullptr;
}

Process& JoinedHost::Launch(
    const std::string& unit,
    std::function<std::shared_ptr<void>(Process&)> start) {
  return Start(absl::StrCat(name(), "/", unit),
               [start = std::move(start)](io::Environment& environment) {
                 auto program = std::make_unique<OwningProgram>();
                 program->object = start(static_cast<Process&>(environment));
                 return program;
               });
}

void JoinedHost::StartUnits() {
  if (!has_power()) {
    Boot();
    active_units.clear();
    for (const auto& [link, node] :
         (*files().Find(kWantedUnits, true))->children)
      active_units.emplace(absl::StripSuffix(link, ".service"));
  }
  for (const Unit unit :
       {kIdle, kRenewer, kAgent, kMaster, kMarathon, kChronos}) {
    if (!has_power() || process(unit) != nullptr ||
        (unit != kIdle && !active_units.contains(kUnitNames[unit])))
      continue;
    // A process may end within its first turn.
    units_[unit] = &Launch(kUnitNames[unit], [this, unit](Process& own) {
      own.on_ended = [this](const Process::Ended&) { StartUnitsSoon(); };
      return StartUnit(unit, own);
    });
  }
}

void JoinedHost::StartUnitsSoon() {
  if (std::exchange(starts_soon_, true)) return;
  world().After(std::chrono::seconds(1), "supervisor", [this] {
    starts_soon_ = false;
    if (has_power()) StartUnits();
  });
}

void JoinedHost::WipeAgent() {
  LosePower();
  const FileSystem::NodePtr root = FileSystem::Copy(*files().root());
  root->children["var"]->children["lib"]->children.erase("mesos-agent");
  files().Replace(root);
  StartUnits();
}

void JoinedHost::Reinstall() {
  LosePower();
  files().Replace(FileSystem().root());
  InstallPackages();
  role.reset();
  StartUnits();
}

std::shared_ptr<void> JoinedHost::StartUnit(Unit unit, Process& process) {
  using framework_host::FrameworkHost;
  if (unit == kIdle || (unit >= kAgent && !LoadSettings(*this, unit)))
    return nullptr;
  if (unit == kMaster)
    return Remembered(master_,
                      StartRole<master::Master>(process, MasterFlags(*this)));
  if (unit == kAgent)
    return Remembered(agent_,
                      StartRole<agent::Agent>(process, AgentFlags(*this)));
  if (unit == kMarathon)
    return StartRole<FrameworkHost>(process, FrameworkFlags(*this, "marathon"),
                                    marathon::NewFactory({}));
  if (unit == kChronos)
    return StartRole<FrameworkHost>(process, FrameworkFlags(*this, "chronos"),
                                    chronos::NewFactory({}));
  const std::shared_ptr<io::Network> tls =
      NewModelTls(process, kOwnAuthorities, /*mutual=*/false);
  auto renewer = MakeWith<hosts::Renewer>(
      tls, process, *tls, process.network(), ModelPki(),
      hosts::kDefaultDirectory,
      [&process](const std::string& path, const std::string& text) {
        return process.disk().WriteFileDurably(path, text);
      });
  return WithUpdater(*this, process, Remembered(renewer_, renewer));
}

absl::Status JoinedHost::Run(const Command& start, const Interruption& end) {
  if (!up() || world().failure())
    return absl::UnavailableError(name() + " is down");
  std::optional<absl::Status> result;
  Process& command = Launch("command", [&](Process& own) {
    own.DieAtDiskCall(end.at_disk_call, end.cuts_power);
    return start(own,
                 [&result](const absl::Status& status) { result = status; });
  });
  world().RunUntil([&] { return result || !command.alive(); }, end.after);
  // What a command says while it dies at a disk call reaches nobody.
  if (!command.alive()) result.reset();
  if (command.alive() && !result && end.cuts_power) LosePower();
  command.Terminate();
  return result.value_or(absl::AbortedError("the command was interrupted"));
}

CommandExit JoinedHost::Mesos(const std::string& line,
                              const Interruption& end) {
  CommandExit exit;
  world().Note(name(), "runs mesos", "", line);
  exit.status = Run(
      [&](Process& own, Done done) {
        return StartAsRoot(
            *this, own,
            [&line](SimulatedShell& shell) {
              cli::commands::RunCommandLine(shell, absl::StrSplit(line, ' '));
            },
            exit.output, std::move(done));
      },
      end);
  if (absl::IsAborted(exit.status)) exit.output.clear();
  if (exit.status.ok())
    world().Note("mesos", "succeeds with", "", line.substr(0, line.find(' ')));
  // A command line that has become outdated must not pass for a refusal.
  if (absl::IsInvalidArgument(exit.status)) world().Fail(exit.output);
  return exit;
}

absl::Status JoinedHost::Install(const hosts::Files& files) {
  if (!up()) return absl::UnavailableError(name() + " is down");
  for (const auto& [path, text] : files)
    Write(absl::StrCat(hosts::kDefaultDirectory, "/", path), text);
  return absl::OkStatus();
}

io::Duration JoinedHost::CertificateRemaining() {
  const auto validity =
      ModelPki().ValidityOf(HostFile(*this, hosts::kCertificateFile));
  return validity.ok() ? validity->end - world().wall_now() : io::Duration();
}

}  // namespace quorate::sim
