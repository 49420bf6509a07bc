#include "sim/cluster/hosts/joined_host.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/hosts/renewer.h"
#include "core/master/hosts/join_settings.h"
#include "io/status_macros.h"
#include "sim/cluster/hosts/model_daemons.h"
#include "sim/cluster/hosts/model_tls.h"
#include "sim/models/crypto/hash_cipher.h"

namespace quorate::sim {
namespace {

struct OwningProgram final : Program {
  std::shared_ptr<void> object;
};

absl::Status WriteAll(io::Disk& disk, const hosts::Files& files) {
  for (const auto& [relative, text] : files) {
    const std::string path = absl::StrCat(kHostDirectory, "/", relative);
    RETURN_IF_ERROR(disk.MakeDirectories(path.substr(0, path.rfind('/'))));
    RETURN_IF_ERROR(disk.WriteFileDurably(path, text));
  }
  RETURN_IF_ERROR(disk.SyncDirectory(kHostDirectory));
  return disk.SyncDirectory("/");
}

template <typename Role, typename Options>
std::shared_ptr<Role> StartRole(Process& process, Options options,
                                std::weak_ptr<Role>& handle) {
  const std::shared_ptr<io::Environment> environment = WithModelTls(process);
  auto role = MakeWith<Role>(environment, *environment, std::move(options));
  const absl::Status started = role->Start();
  if (!started.ok()) process.Exit(io::kExitFailure, started.message());
  handle = role;
  return role;
}

}  // namespace

JoinedHost::~JoinedHost() {
  for (const auto& each : processes()) each->on_ended = nullptr;
  TurnOff();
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
  constexpr const char* kNames[] = {"idle", "renewer", "agent", "master"};
  if (!has_power()) Boot();
  const Unit last = !role                         ? kIdle
                    : role == hosts::Role::kAgent ? kAgent
                                                  : kMaster;
  for (const Unit unit : {kIdle, kRenewer, kAgent, kMaster}) {
    if (unit > last || process(unit) != nullptr) continue;
    if (unit == kMaster && master_is_stopped) continue;
    units_[unit] = &Launch(kNames[unit], [this, unit](Process& own) {
      return StartUnit(unit, own);
    });
    units_[unit]->on_ended = [this](const Process::Ended&) {
      world().After(std::chrono::seconds(1), "supervisor", [this] {
        if (has_power()) StartUnits();
      });
    };
  }
}

void JoinedHost::WipeAgent() {
  LosePower();
  ++wipes_;
  StartUnits();
}

std::shared_ptr<void> JoinedHost::StartUnit(Unit unit, Process& process) {
  if (unit >= kAgent && !LoadSettings(*this, unit)) return nullptr;
  if (unit == kMaster) return StartRole(process, MasterFlags(), master_);
  if (unit == kAgent) return StartRole(process, AgentFlags(), agent_);
  if (unit == kIdle) return nullptr;
  const std::shared_ptr<io::Network> tls =
      NewModelTls(process, kOwnAuthorities, /*mutual=*/false);
  auto renewer = MakeWith<hosts::Renewer>(
      tls, process, *tls, process.network(), ModelPki(), kHostDirectory,
      [&process](const std::string& path, const std::string& text) {
        return process.disk().WriteFileDurably(path, text);
      });
  renewer_ = renewer;
  return WithUpdater(*this, process, renewer);
}

master::MasterOptions JoinedHost::MasterFlags() {
  const auto watched = [this](const char* path) {
    return auth::Source{HostFile(*this, path),
                        absl::StrCat(kHostDirectory, "/", path)};
  };
  master::MasterOptions flags;
  flags.bind = flags.advertise = {ip(), hosts::kMasterPort};
  flags.work_dir = "/var/lib/mesos-master";
  flags.masters = first_masters;
  flags.quorum = 0;
  flags.log_auto_initialize = first_masters.size() == 1;
  flags.log_segment_bytes = 256 << 10;
  flags.log_reserve_bytes = 16 << 10;
  flags.registry_snapshot_bytes = 1024;
  flags.security = std::make_shared<auth::Config>(auth::Config{
      .credentials = watched("users/credentials.json"),
      .acls = auth::Source{HostFile(*this, "master/acls.json")},
      .replica_credential = watched("master/replica_credential.json"),
      .http_readonly = true,
      .http_readwrite = true,
      .frameworks = true,
      .agents = true,
      .replicas = true,
      .secrets_key = watched("master/secrets.key"),
      .cipher = std::make_shared<HashCipher>()});
  flags.joining = std::make_shared<master::JoinSettings>(master::JoinSettings{
      {HostFile(*this, hosts::kSharedFile),
       absl::StrCat(kHostDirectory, "/", hosts::kSharedFile)},
      &ModelPki()});
  return flags;
}

agent::AgentOptions JoinedHost::AgentFlags() {
  agent::AgentOptions flags;
  flags.bind = flags.advertise = {ip(), 5051};
  flags.hostname = ip();
  flags.work_dir = absl::StrCat("/var/lib/mesos-agent", wipes_);
  flags.runtime_dir = "/run/mesos";
  flags.resources = "cpus:4;mem:4096;disk:4096";
  flags.boot_id = absl::StrCat(name(), "-", outages());
  flags.master.masters =
      hosts::ParseEndpoints(HostFile(*this, hosts::kMastersFile)).value();
  flags.master.file = absl::StrCat(kHostDirectory, "/", hosts::kMastersFile);
  flags.security = std::make_shared<auth::Config>(auth::Config{
      .credential = auth::Source{HostFile(*this, "agent/credential.json")}});
  return flags;
}

absl::Status JoinedHost::Run(const Command& start) {
  if (!up() || world().failure())
    return absl::UnavailableError(name() + " is down");
  std::optional<absl::Status> result;
  Process& command = Launch("command", [&](Process& own) {
    return start(own,
                 [&result](const absl::Status& status) { result = status; });
  });
  world().RunUntil([&] { return result || !command.alive(); },
                   std::chrono::minutes(5));
  if (command.alive()) command.Terminate();
  return result.value_or(absl::UnavailableError("the command was interrupted"));
}

absl::Status JoinedHost::Install(const hosts::Files& files) {
  absl::Status written;
  return Run([&](Process& own, const Done& done) {
    std::shared_ptr<io::WorkQueue> queue = own.NewWorkQueue("install");
    queue->Run([&] { written = WriteAll(own.disk(), files); },
               [&written, done] { done(written); });
    return queue;
  });
}

io::Duration JoinedHost::CertificateRemaining() {
  const auto validity =
      ModelPki().ValidityOf(HostFile(*this, hosts::kCertificateFile));
  return validity.ok() ? validity->end - world().wall_now() : io::Duration();
}

}  // namespace quorate::sim
