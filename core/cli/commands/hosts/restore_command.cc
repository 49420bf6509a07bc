#include "core/cli/commands/hosts/restore_command.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/commands/hosts/backup_command.h"
#include "core/cli/commands/hosts/backup_repository.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/join_commands.h"
#include "core/cli/commands/hosts/units.h"
#include "core/cli/restore/old_masters.h"
#include "core/cli/restore/restored_parts.h"
#include "core/cli/restore/trial_keys.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/backup/trial.h"
#include "core/coordination/registry/records.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/coordination/registry/stored_settings.h"
#include "core/coordination/store/backup_file.h"
#include "core/protocol/problems/problems.pb.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kRestoreUsage[] =
    R"(usage: mesos restore --agents=lost|alive [flags] FILE
       mesos restore --agents=lost|alive --repository=URL --password-file=PATH
       mesos restore --trial [flags] FILE|--repository=URL
example: sudo mesos restore --agents=lost /root/cluster.backup

Makes this host the first master of the cluster that 'mesos backup' has saved.
Except for a trial, it refuses while an old master answers. It never overwrites
a cluster. If it is interrupted, run it again.

  --agents=lost     all old hosts are gone for good; their services start
                    elsewhere
  --agents=alive    some old hosts will return, with their instances and volumes
  --trial           make a separate cluster, which leaves the original alone and
                    only reads its repositories; everything in it is paused

instead of FILE
  --repository=URL  that of 'mesos backup'; restic reads its keys, such as
                    AWS_ACCESS_KEY_ID, from the environment
  --password-file=PATH
                    a file with the repository's password
  --backup=ID       an earlier backup than the latest; a wrong ID lists them
  --no-with-images  leave out the built images, if they are damaged

for a cluster from 'mesos init', which this command starts
  --ip=ADDRESS, --name=NAME, --no-check-kernel  as for 'mesos init'
  --cluster-network=CIDR
                    with --trial: other addresses for its containers

for a cluster that was set up by hand
  --work-dir=PATH   that of this host's master, which must exist
)";

constexpr uint64_t kMaxBackupBytes = 1 << 30;
constexpr char kDownloadDirectory[] = "/run/mesos-restore";
constexpr char kOldSettingsFile[] = "host/old-settings";

struct OpenedBackup {
  std::string path;
  RestoreKind kind = RestoreKind::kAgentsAlive;
  std::string hash;
  // These two are as they are to be written.
  backup::Parts parts;
  backup::RegistryBackup registry;
  std::vector<std::string> former_hosts;
  std::function<void(const std::string&)> download_images = {};
};

OpenedBackup OpenBackup(Session& session, const std::string& word,
                        RestoreKind kind, const std::string& repository) {
  if (word.empty()) session.FailUsage("the name of the file is empty");
  OpenedBackup opened{session.Check(session.host().AbsolutePath(word)), kind};
  io::Disk& disk = session.host().disk();
  if (session.Check(disk.Stat(opened.path)).size > kMaxBackupBytes) {
    session.Fail(word + " is larger than a backup can be (1 GiB)");
  }
  const std::string bytes = session.Check(disk.ReadFile(opened.path));
  constexpr const char* kNameOfKind[] = {" alive", " lost", " trial"};
  opened.hash = hosts::HexHash(bytes) + kNameOfKind[static_cast<int>(kind)];
  const auto masters = [&] {
    return session.Check(
        backup::RegistryBackup::Decode(opened.parts[backup::kMastersPart]));
  };
  opened.parts = session.Check(backup::DecodeCluster(bytes));
  opened.former_hosts = FormerHostLines(masters().state);
  opened.parts = session.Check(
      PartsToRestore(std::move(opened.parts), kind, session.clock().WallNow(),
                     session.environment().random(), repository));
  opened.registry = masters();
  return opened;
}

// The directory lasts as long as the command.
void MakeDownloadDirectory(Session& session) {
  RequireStep(session,
              MakePrivateDirectory(session.host(), kDownloadDirectory));
  session.set_cleanup([&disk = session.host().disk()] {
    disk.RemoveTree(kDownloadDirectory).IgnoreError();  // /run is in memory.
  });
}

// The frameworks restore themselves from `opened.path`, which must then have
// their paused states.
void WriteFileOfTrial(Session& session, OpenedBackup& opened,
                      const std::string& directory) {
  opened.path = directory + "/trial.backup";
  const std::string bytes = session.Check(backup::EncodeCluster(opened.parts));
  const uint32_t mask = session.host().SetFileMask(077);
  const absl::Status written =
      session.host().disk().WriteFileDurably(opened.path, bytes);
  session.host().SetFileMask(mask);
  if (!written.ok()) session.Fail(written.message());
}

void ShowPauses(Session& session, const OpenedBackup& opened) {
  if (opened.kind != RestoreKind::kTrial) {
    for (const std::string& line : session.Check(FollowerLines(opened.parts)))
      session.Progress(line);
  }
  const auto trial = registry::ReadRecord<backup::Trial>(opened.registry.state,
                                                         backup::kTrialKey);
  if (!trial) return;
  session.Progress(
      "This cluster is a trial. What you start in it has the original's "
      "secrets, and can reach the same outside services and shared file "
      "systems.");
  if (!trial->pauses().empty() || !trial->stopped().empty())
    session.Progress("What is paused, and how to start it:");
  for (const auto& each : trial->stopped())
    session.Progress("  " + each.text());
  for (const std::string& each : trial->pauses()) session.Progress("  " + each);
}

void RequireOldMastersOff(Session& session, const OpenedBackup& opened,
                          io::Environment& environment) {
  OldMasterSurvey::Options options{.kind = opened.kind};
  // Another server may have the old address, so only --credential is sent.
  if (std::ranges::any_of(session.arguments(), [](const std::string& word) {
        return word.starts_with("--credential");
      }))
    options.authorization = session.authorization();
  for (const io::InterfaceAddress& each :
       session.Check(session.host().Addresses()))
    options.own_addresses.insert(each.ip);
  std::optional<OldMasterSurvey> survey;
  const auto found = session.Await<OldMasterSurvey::Findings>([&](auto done) {
    survey.emplace(environment.clock(), environment.network(), opened.registry,
                   options, done);
  });
  for (const std::string& each : found.warnings) session.Note(each);
  if (!found.refusal.ok()) session.Fail(found.refusal.message());
}

// The log appears whole or not at all, and belongs to the owner of `work_dir`.
absl::Status WriteMastersLog(Session& session, OpenedBackup& opened,
                             const std::string& work_dir) {
  io::Environment& environment = session.environment();
  io::Disk& disk = environment.disk();
  const io::WallTime now = environment.clock().WallNow();
  const std::string draft = work_dir + "/replicated_log.draft";
  if (session.host().Exists(draft)) RETURN_IF_ERROR(disk.RemoveTree(draft));
  RETURN_IF_ERROR(
      log_tool::Create(disk, opened.registry.LogContents(), draft,
                       environment.random(), {},
                       {.preferred = log_tool::GenerationAt(now, "")})
          .status());
  ASSIGN_OR_RETURN(const std::string real, disk.RealPath(work_dir));
  ASSIGN_OR_RETURN(const io::FileInfo owner, disk.Stat(real));
  RETURN_IF_ERROR(
      session.host().SetOwnerOfTree(draft, owner.user, owner.group));
  RETURN_IF_ERROR(disk.Rename(draft, work_dir + "/replicated_log"));
  return disk.SyncDirectory(work_dir);
}

void RestoreByHand(Session& session, OpenedBackup& opened,
                   const std::string& work_dir) {
  if (!session.host().Exists(work_dir))
    session.Fail(work_dir + " does not exist; create it for the master's user");
  if (session.host().Exists(work_dir + "/replicated_log")) {
    session.Fail(work_dir +
                 " already has a log; stop all masters, and move the "
                 "replicated_log of each aside");
  }
  if (opened.kind == RestoreKind::kTrial) {
    WriteFileOfTrial(session, opened, work_dir);
    session.Note(
        "give the trial's programs their own --zk, --master and peers, and "
        "none of the original's");
  }
  RequireOldMastersOff(
      session, opened,
      *session.Check(session.shell().NewEnvironment(/*force_tls=*/false, "")));
  const absl::Status written = WriteMastersLog(session, opened, work_dir);
  if (!written.ok()) session.Fail(written.message());
  std::vector<std::string> lines = {"restored the masters' registry to " +
                                    work_dir};
  for (const auto& [name, bytes] : opened.parts) {
    if (name == backup::kMastersPart) continue;
    lines.push_back(
        absl::StrCat("Before you start ", name,
                     ", run this with its --work_dir or ZooKeeper: ",
                     absl::AsciiStrToLower(name), " restore ", opened.path));
  }
  session.Show(
      json::Value(json::Value::Object{{"work_dir", json::Value(work_dir)}}),
      lines);
  ShowPauses(session, opened);
}

// Records this host in place of the lost ones. Old join tokens may have been
// revoked since the backup.
absl::Status EnrollFounder(OpenedBackup& opened,
                           const hosts::Enrollment& founder) {
  registry::RegistryState& state = opened.registry.state;
  std::vector<registry::Operation> changes;
  for (const auto& [id, token] : state.join_tokens())
    changes.emplace_back().set_revoke_join_token(id);
  for (const auto& [name, host] : state.hosts()) {
    if (opened.kind != RestoreKind::kAgentsAlive || name == founder.name ||
        host.ip() == founder.ip)
      changes.emplace_back().set_forget_host(name);
  }
  // A schedule for a directory was a file of the lost host of this name.
  const std::string key = backup::kHostSchedulePrefix + founder.name;
  if (auto lost = registry::ReadRecord<problems::BackupSchedule>(state, key)) {
    lost->set_last_success(0);
    registry::PutRecord(key, *lost, changes.emplace_back());
  }
  registry::Registry::Host& host = *changes.emplace_back().mutable_put_host();
  host.set_name(founder.name);
  host.set_ip(founder.ip);
  host.set_master(true);
  host.set_signing_request(founder.signing_request);
  host.set_verifier(founder.verifier);
  host.set_password_hash(founder.password_hash);
  for (const registry::Operation& change : changes)
    RETURN_IF_ERROR(state.Apply(change));
  return absl::OkStatus();
}

// Any log that is there is from an interrupted attempt, and has never served.
absl::Status WriteAllLogs(Session& session, OpenedBackup& opened,
                          const hosts::Enrollment& founder) {
  RETURN_IF_ERROR(EnrollFounder(opened, founder));
  if (opened.kind == RestoreKind::kTrial) {
    MakeDownloadDirectory(session);
    WriteFileOfTrial(session, opened, kDownloadDirectory);
  }
  for (const HostService& service : ServicesOf(hosts::Role::kMaster)) {
    if (service.log.empty()) continue;
    RETURN_IF_ERROR(MakePrivateDirectory(session.host(), service.state));
    for (const char* name : {"/replicated_log", "/built_images"})
      RETURN_IF_ERROR(RemoveDurably(session.host(), service.state + name));
    if (service.port == hosts::kMasterPort && opened.download_images) {
      session.Note("restoring the built images; --no-with-images skips them");
      opened.download_images(service.state);
    }
    RETURN_IF_ERROR(
        service.port == hosts::kMasterPort
            ? WriteMastersLog(session, opened, service.state)
            : RunHostTool(session, {service.unit, "restore", opened.path,
                                    "--work_dir=" + service.state,
                                    "--http_address=" + founder.ip})
                  .status());
    RETURN_IF_ERROR(session.host().SetOwnerOfTree(service.state, service.group,
                                                  service.group));
  }
  return InstallKeys(session.host(), {{kFormedFile, ""}});
}

const char* StepsAfter(RestoreKind kind) {
  if (kind == RestoreKind::kTrial)
    return "run 'mesos volume restore --lost' before you start a project; "
           "'mesos leave --trial' ends the trial";
  return kind == RestoreKind::kAgentsLost
             ? "apps with volumes wait; join the other hosts, and then run "
               "'mesos volume restore --lost' and 'mesos rebalance'"
             : "repeat 'mesos join' on each surviving agent, run 'mesos leave "
               "HOST --dead' for each lost host, and then 'mesos rebalance'";
}

// The keys of a trial mark each host that joins it. Those of a real restore are
// the original's, whose masters must therefore be off.
hosts::SharedFiles KeysToRestore(Session& session, const OpenedBackup& opened,
                                 const std::string& stored) {
  auto shared = session.Check(hosts::SharedFiles::Parse(stored));
  if (opened.kind == RestoreKind::kTrial) {
    shared = session.Check(KeysOfTrial(session.shell().pki(), shared,
                                       session.environment().random()));
    shared.files[kTrialFile] = "This host belongs to a trial.\n";
    return shared;
  }
  shared.files.erase(kTrialFile);
  MakeDownloadDirectory(session);
  const std::string authority = absl::StrCat(kDownloadDirectory, "/ca.pem");
  RequireStep(session, session.host().WriteFile(
                           authority, shared.authority.certificate, 0644));
  RequireOldMastersOff(
      session, opened,
      *session.shell().NewTlsEnvironment(Shell::TlsFiles{authority}));
  return shared;
}

// An empty `network` stands for that of the backup.
void RestoreFounded(Session& session, OpenedBackup& opened, NewHostFlags flags,
                    std::string network) {
  flags.settings = registry::StoredSettings(opened.registry.state);
  store::State keys =
      session.Check(store::DecodeBackup(kKeysPart, opened.parts[kKeysPart]));
  const auto lock = session.Check(LockHost(session.host()));
  const auto shared = KeysToRestore(session, opened, keys[kSharedFilesKey]);
  opened.hash += network;
  if (network.empty()) network = keys[kClusterNetworkKey];
  const auto old_keys = [&](const hosts::Identity& identity) {
    hosts::Files files = session.Check(hosts::FounderFiles(
        session.shell().pki(), shared.authority, identity, shared.files,
        shared.lifetime, session.clock().WallNow()));
    files[kRestoringFile] = opened.hash;
    files[kOldSettingsFile] = keys[kAddedSettingsKey];
    return files;
  };
  const LocalMember member = PrepareFounder(
      session, flags, network.empty() ? "none" : network, old_keys);
  const std::string marker = KeyPath(kRestoringFile);
  if (!HasKeyFile(session, kRestoringFile) ||
      session.Check(session.host().ReadFile(marker)) != opened.hash) {
    if (opened.kind == RestoreKind::kTrial &&
        !HasKeyFile(session, kRestoringFile))
      session.Fail("this host already has a cluster; use a spare host");
    session.Fail(
        "this host already has a cluster, or has begun another restore; use a "
        "new host, or first run 'mesos leave'");
  }
  if (!HasKeyFile(session, kFormedFile))
    RequireStep(session,
                WriteAllLogs(session, opened, member.identity.enrollment));
  StartFounder(session, member);
  RequireStep(session, RemoveDurably(session.host(), marker));
  if (!keys[kAddedSettingsKey].empty()) {
    session.Note("the old host had more flags, which are not applied; see " +
                 KeyPath(kOldSettingsFile));
  }
  if (!registry::ReadRecords<problems::BackupSchedule>(
           opened.registry.state, backup::kHostSchedulePrefix)
           .empty()) {
    session.Note(
        "a schedule of backups to a directory ends with its host; set it again "
        "with 'mesos backup --every'");
  }
  for (const std::string& line : opened.former_hosts) session.Progress(line);
  ShowPauses(session, opened);
  session.Note(StepsAfter(opened.kind));
}

struct BackupSource {
  void AddTo(Session& session) {
    session.AddFlag(&repository, "repository");
    session.AddFlag(&password_file, "password_file");
    session.AddFlag(&id, "backup");
    session.AddFlag(&with_images, "with_images");
  }

  // A download lasts as long as the command.
  DownloadedBackup Fetch(Session& session,
                         const std::vector<std::string>& words) {
    if (words.size() + repository.has_value() != 1 ||
        repository.has_value() != password_file.has_value() ||
        ((id || !with_images) && !repository))
      session.FailUsage("give FILE, or else --repository and --password-file");
    if (!repository) return {words.front()};
    MakeDownloadDirectory(session);
    const auto absolute = [&session](const std::string& path) {
      return session.Check(session.host().AbsolutePath(path));
    };
    if (repository->empty() || password_file->empty())
      session.FailUsage("--repository and --password-file must not be empty");
    if (!absl::StrContains(*repository, ':'))
      repository = absolute(*repository);
    return DownloadBackup(session, *repository, absolute(*password_file),
                          id.value_or("latest"), kDownloadDirectory);
  }

  std::optional<std::string> repository;
  std::optional<std::string> password_file;
  std::optional<std::string> id;
  bool with_images = true;
};

RestoreKind KindOfRestore(Session& session, bool trial,
                          const std::string& agents) {
  if (trial && !agents.empty())
    session.FailUsage("a trial has none of the old agents; omit --agents");
  if (trial) return RestoreKind::kTrial;
  if (agents == "lost") return RestoreKind::kAgentsLost;
  if (agents == "alive") return RestoreKind::kAgentsAlive;
  session.FailUsage(
      "add --agents=alive if any old agent may return, and otherwise "
      "--agents=lost; if the cluster still runs, add --trial instead");
}

}  // namespace

void RestoreCluster(Session& session) {
  NewHostFlags flags;
  std::string agents;
  std::string work_dir;
  std::string network;
  bool trial = false;
  flags.AddTo(session);
  session.AddFlag(&trial, "trial");
  session.AddFlag(&network, "cluster_network");
  session.AddFlag(&agents, "agents");
  session.AddFlag(&work_dir, "work_dir");
  BackupSource source;
  source.AddTo(session);
  const std::vector<std::string> words = session.Parse({kRestoreUsage, 0, 1});
  const RestoreKind kind = KindOfRestore(session, trial, agents);
  if (!network.empty() && (!trial || !work_dir.empty() || network == "none"))
    session.FailUsage(
        "--cluster_network takes a range, for a --trial without --work_dir");
  const DownloadedBackup fetched = source.Fetch(session, words);
  OpenedBackup opened =
      OpenBackup(session, fetched.path, kind, source.repository.value_or(""));
  if (source.with_images) opened.download_images = fetched.download_images;
  session.Note(
      "a restore brings back the tokens, logins and hosts that were revoked "
      "after the backup; revoke them again");
  if (opened.parts.contains(kKeysPart)) {
    if (!work_dir.empty())
      session.FailUsage("this cluster is from 'mesos init'; omit --work_dir");
    return RestoreFounded(session, opened, flags, network);
  }
  if (work_dir.empty() || !flags.ip.empty() || !flags.name.empty()) {
    session.FailUsage(
        "this cluster was set up by hand; give the master's --work_dir, and "
        "neither --ip nor --name");
  }
  RestoreByHand(session, opened,
                session.Check(session.host().AbsolutePath(work_dir)));
}

}  // namespace quorate::cli::commands
