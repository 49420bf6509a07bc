// The administrator restores, moves, clones and replaces the masters' hosts,
// and tries a backup out. The cluster that people use goes on with all its
// changes.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/cli/restore/old_masters.h"
#include "core/cli/restore/restored_parts.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/log/hosts/replica_change.h"
#include "core/log/storage/superblock.h"
#include "io/status_macros.h"
#include "sim/user/model/master_host.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// Two histories dial each other and decide within this time.
constexpr io::Duration kTimeToMeet = 12s;

// These steps work on the logs of Marathon and Chronos too.
bool HasLogs(const Model& m) { return !m.stack.product.has_zookeeper(); }

void RequireTool(Model& m, const absl::Status& status) {
  m.checks.Always("a tool for the masters' hosts succeeds", status.ok(),
                  status.message());
}

http::Response CallServer(Model& m, const LogServer& server,
                          const std::string& target,
                          const std::string& body = "") {
  m.client.set_authorization(LoginOf("admin"));
  return m.client.Call(server.address, body.empty() ? "GET" : "PUT", target,
                       body);
}

absl::StatusOr<backup::Parts> ReadBackup(Model& m, cli::RestoreKind kind) {
  m.Note("the cluster is backed up");
  backup::Parts parts;
  for (const LogServer& server : MasterHostOf(m.stack.product, 0)) {
    parts[server.part] =
        server.part == backup::kMastersPart
            ? m.stack.mesos.Master({.target = backup::kBackupRoute})
                  .value_or("")
            : CallServer(m, server, backup::kBackupRoute).body;
  }
  RETURN_IF_ERROR(backup::EncodeCluster(parts).status());
  return cli::PartsToRestore(std::move(parts), kind, m.stack.world.wall_now(),
                             m.random());
}

// No time passes, so no fault can start a server on an empty disk.
void StartRestored(Model& m, bool with_masters) {
  Product& product = m.stack.product;
  if (with_masters) {
    product.cluster.checks().MastersRestored();
    // The backup lacks the alerts that have begun since.
    product.webhook.left_to_expire.merge(std::set(product.webhook.firing));
  }
  for (size_t i = 0; i < product.cluster.masters().size(); ++i) {
    for (const LogServer& server : MasterHostOf(product, i)) {
      if (server.part == backup::kMastersPart && !with_masters) continue;
      RequireTool(m, ReplaceLog(server, /*is_unpacked=*/i == 0));
      if (server.node->up()) server.node->Restart();
    }
  }
  // Each restored log has one member until the others have joined.
  if (product.cluster.masters().size() > 1) m.stack.world.RunFor(1min);
}

bool SetFloatingAddress(Model& m) {
  return CallServer(
             m, MasterHostOf(m.stack.product, 0)[1],
             "/v2/quorate/floating-address",
             absl::StrCat(R"({"address": ")", OtherBalancer::kAddress, "\"}"))
             .status == 200;
}

void StartOriginalsBalancer(Model& m) {
  m.Note("the original's load balancer still has the floating address");
  if (!m.other_balancer)
    m.other_balancer = std::make_unique<OtherBalancer>(m.stack);
  m.other_balancer->Start();
}

void AwaitReportOfOriginal(Model& m) {
  const auto deviation = [&](bool is_expected) {
    const std::string all =
        json::ToText(m.AskMaster("/ui/problems?fresh=true"));
    return absl::StrContains(all, "second_copy:cluster:floating") == is_expected
               ? ""
               : all;
  };
  constexpr char kInvariant[] =
      "another copy at the floating address is a problem while it runs";
  Recover(m);
  m.checks.Await(kInvariant, 2min, [&] { return deviation(true); });
  m.other_balancer->Stop();
  m.checks.Await(kInvariant, 2min, [&] { return deviation(false); });
  // The simulated load balancers cannot hold an address.
  m.Run("balancer --floating-address=none");
}

void MayMoveVolume(Model& m) {
  Volume* const volume = m.AnyVolume([](const Volume& each) {
    return each.replica == 0 && !each.is_persistent;
  });
  if (volume != nullptr && m.Chance(50)) {
    m.Disturb(volume->app);
    m.Run("volume move " + volume->name);
  }
}

// The frameworks, and perhaps the masters, lose all their disks. They return to
// a backup, which may name the former copy of a volume.
bool RestoreCluster(Model& m) {
  if (!MayGoBack(m)) return false;
  const io::Instant began = m.now();
  const Moment moment = MomentOf(m);
  const bool is_deployed =
      !moment.commits.empty() && !m.followed.unsettled_since;
  const bool meets_original = !m.stack.faults.active() && m.checks.is_calm() &&
                              !m.stack.faults.lasting() &&
                              m.HasVariant("floating address", 30) &&
                              SetFloatingAddress(m);
  const auto parts = ReadBackup(m, cli::RestoreKind::kAgentsAlive);
  m.WorkAlone();  // The model cannot take back what the restore would lose.
  MayMoveVolume(m);
  ReleaseLastingFault(m);
  const bool had_faults = m.stack.faults.active();
  m.stack.faults.End();
  // A restored registry would bring back a host that has been retired since.
  const bool with_masters = m.Has("masters", 60) && !m.on_tick;
  absl::Status status = parts.status();
  for (const LogServer& server : MasterHostOf(m.stack.product, 0)) {
    if (status.ok() && (with_masters || server.part != backup::kMastersPart))
      status = Unpack(*parts, server, m.random());
  }
  m.checks.WhenCalm("a backup of the cluster can be restored", began,
                    status.ok(), status.message());
  if (!status.ok()) return true;
  m.Note(with_masters ? "all three logs are restored"
                      : "Marathon and Chronos are restored");
  GoBackTo(m, moment);
  if (is_deployed && m.HasVariant("later commit", 60)) PushAfterBackup(m);
  if (meets_original) StartOriginalsBalancer(m);
  StartRestored(m, with_masters);
  if (meets_original) AwaitReportOfOriginal(m);
  if (had_faults) m.stack.faults.Begin();
  return true;
}

SpareHost& NewSpare(Model& m) {
  const int number = static_cast<int>(m.spares.size()) + 1;
  return *m.spares.emplace_back(
      std::make_shared<SpareHost>(m.stack.world, m.stack.product, number));
}

SpareHost& CopyOf(Model& m, const MasterHost& host) {
  SpareHost& copy = NewSpare(m);
  for (size_t i = 0; i < host.size(); ++i)
    copy.servers()[i].node->files().Replace(
        FileSystem::Copy(*host[i].node->files().root()));
  return copy;
}

void AwaitLeaders(Model& m, const char* invariant, const MasterHost& host) {
  m.checks.Await(invariant, 30s, [&] {
    const auto idle = std::ranges::find(host, false, &LogServer::leads);
    return idle == host.end() ? "" : idle->node->name() + " does not lead";
  });
}

// As `mesos hosts readdress` does.
void Readdress(Model& m, const MasterHost& host, bool is_copy) {
  m.Note(absl::StrCat("the ", is_copy ? "copy at " : "move to ",
                      host[0].address.ip, " is recorded"));
  for (const LogServer& server : host) {
    RequireTool(
        m,
        RunTool(*server.node, [&](io::Environment& own, const ToolDone& done) {
          auto client = std::make_shared<log_tool::Client>(
              own, log_tool::Client::Options{.servers = {server.address}});
          log::AdminRequest request;
          is_copy ? request.set_record_copy(true)
                  : request.set_record_move(true);
          client->Ask(request,
                      [done](const auto& reply) { done(reply.status()); });
          return client;
        }));
  }
}

// A user changes one log of the host, and leaves the others quiet.
void UseHost(Model& m, const MasterHost& host, int changes) {
  const bool is_masters = m.Chance(50);
  const LogServer& server = host[is_masters ? 0 : 1];
  if (changes > 0)
    m.Note(absl::StrCat(server.node->name(), " gets ", changes, " changes"));
  for (; changes > 0; --changes) {
    const std::string name = absl::StrCat("note", m.Draw(0, 999999));
    const http::Response answer =
        is_masters ? CallServer(m, server, "/weights",
                                absl::StrCat(R"([{"weight": 2, "role": ")",
                                             name, "\"}]"))
                   : CallServer(m, server, "/v2/groups/" + name, "{}");
    m.checks.Always("a host that leads takes a change",
                    answer.status / 100 == 2, answer.body);
  }
}

// The log that is stopped has changes from before the fork.
void MeetWithoutOneLog(Model& m, const MasterHost& production,
                       SpareHost& copy) {
  Node& stopped = *production[m.Draw(1, 2)].node;
  m.Note(stopped.name() + " is down while the two hosts reach each other");
  m.checks.OnFault();
  copy.Connect(true);
  // Its supervisor starts it again.
  for (const io::Instant end = m.now() + kTimeToMeet;
       m.now() < end && !m.stack.world.failure();) {
    stopped.Kill();
    m.stack.world.RunUntil([&] { return stopped.running(); }, end - m.now());
  }
  m.checks.Always("production goes on while one of its logs is down",
                  production[0].leads());
  stopped.Restart();
}

// A client still has the address of the former server, and retries there.
void BootBesideSuccessor(Model& m, SpareHost& old) {
  old.Connect(true);
  old.Boot();
  for (const io::Instant end = m.now() + 4s;
       m.now() < end && !m.stack.world.failure();) {
    m.stack.world.RunFor(100ms);
    const http::Response answer =
        CallServer(m, old.servers()[0], "/weights",
                   R"([{"weight": 2, "role": "misdirected"}])");
    m.checks.Always("a former server takes no change beside its successor",
                    answer.status / 100 != 2);
  }
}

// All three logs of the copy must stay stopped when it is alone again. A
// declared copy may only have waited.
void Meet(Model& m, const MasterHost& production, SpareHost& copy,
          bool is_copy_used, bool is_declared = false) {
  m.Note("the two hosts reach each other");
  copy.Connect(true);
  copy.Boot();
  if (m.Has("one log is down", 30)) {
    copy.servers()[m.Draw(1, 2)].node->LosePower();
    m.stack.world.RunFor(kTimeToMeet);
    m.checks.Always("a copy waits while one of its logs is down",
                    !m.stack.world.RunUntil(
                        [&] {
                          return std::ranges::any_of(copy.servers(),
                                                     &LogServer::leads);
                        },
                        5s));
    copy.Boot();
  }
  m.stack.world.RunFor(kTimeToMeet);
  // A log that has lost by its own use waits for the host's decision.
  m.checks.OnFault();
  AwaitLeaders(m, "production goes on beside its copy", production);
  const std::string report = CallServer(m, copy.servers()[0], "/quorum").body;
  m.checks.Always(
      "a history that gives way names its changes",
      absl::StrContains(report, is_copy_used ? "(PUT /" : "no user's change"),
      report);
  copy.PowerOff();
  if (is_declared) return;
  copy.Connect(false);
  copy.Boot();
  m.stack.world.RunFor(5s);
  m.checks.Always("the logs of a host give way together",
                  std::ranges::none_of(copy.servers(), &LogServer::leads));
  copy.PowerOff();
}

// A running host is copied, as for staging.
bool CloneMasterHost(Model& m) {
  if (m.Knob("master-hosts") != 1 || !m.is_authorized()) return false;
  const OnWorkingHosts working(m);
  m.Note("the master's host is cloned");
  const MasterHost production = MasterHostOf(m.stack.product, 0);
  SpareHost& copy = CopyOf(m, production);
  copy.Connect(false);
  copy.Boot();
  AwaitLeaders(m, "a copy starts", copy.servers());
  const int changes = m.OneOf<int>({0, 1, 60});
  const bool is_declared = m.Has("declared copy", 50);
  if (is_declared || (changes == 0 && m.Chance(50)))
    Readdress(m, copy.servers(), is_declared);
  UseHost(m, copy.servers(), changes);
  // An undeclared clone that is in use rightly outranks an idle original, or
  // one that has stopped meanwhile.
  if (is_declared && m.Chance(50)) {
    m.stack.faults.PowerOff(*production[0].node, 1s);
    Recover(m);
  }
  UseHost(m, production, changes > 0 && !is_declared ? 1 : m.Draw(0, 1));
  if (m.Has("production lacks a log", 40))
    MeetWithoutOneLog(m, production, copy);
  Meet(m, production, copy, changes > 0, is_declared);
  return true;
}

// Makes the log believe that it last ran at `ip`.
absl::Status SetRecordedAddress(const LogServer& server,
                                const std::string& ip) {
  ProcessDisk disk = server.Disk();
  ASSIGN_OR_RETURN(
      auto file,
      log::Superblock::Open(disk, server.log_directory() + "/superblock"));
  log::SuperblockProto content = file->content();
  content.set_address(io::Endpoint{ip, server.address.port}.ToString());
  content.clear_former_address();
  return file->Update(content);
}

// The host's disk goes to a new server, and the old server boots at the next
// checkpoint. A simulated host keeps its address, so the old server gets the
// other one.
bool MoveMasterHost(Model& m) {
  if (m.Knob("master-hosts") != 1 || !m.is_authorized() || m.has_former_server)
    return false;
  const OnWorkingHosts working(m);
  m.Note("the master's host moves to a new server");
  const MasterHost production = MasterHostOf(m.stack.product, 0);
  m.stack.faults.PowerOff(*production[0].node, 1s);
  SpareHost& old = CopyOf(m, production);
  for (const MasterHost* host : {&production, &old.servers()}) {
    for (const LogServer& server : *host)
      RequireTool(m, SetRecordedAddress(server, old.ip()));
  }
  Recover(m);
  const bool is_recorded = m.Chance(60);
  const int old_changes = is_recorded ? m.OneOf<int>({0, 0, 3}) : 0;
  if (is_recorded) Readdress(m, production, /*is_copy=*/false);
  UseHost(m, production, is_recorded && old_changes == 0 ? m.Draw(0, 1) : 1);
  m.has_former_server = true;
  m.AtCheckpoint([&m, &old, production, old_changes] {
    Recover(m);
    if (old_changes > 0) {
      old.Connect(false);
      old.Boot();
      AwaitLeaders(m, "a copy starts", old.servers());
      UseHost(m, old.servers(), old_changes);
    }
    if (m.Chance(60)) {
      m.stack.faults.PowerOff(*production[0].node, 1s);
    } else if (old_changes == 0) {
      BootBesideSuccessor(m, old);
    }
    Meet(m, production, old, old_changes > 0);
    m.has_former_server = false;
    Recover(m);
  });
  return true;
}

void CheckPaused(Model& m, const SpareHost& trial) {
  const auto read = [&](size_t server, const char* target) {
    return json::Parse(CallServer(m, trial.servers()[server], target).body)
        .value_or(json::Value());
  };
  const json::Value queue = read(1, "/v2/queue")["queue"];
  m.checks.Always("a trial starts no service",
                  queue.is_array() && queue.items().empty(),
                  json::ToText(queue));
  const json::Value jobs = read(2, "/v1/scheduler/jobs");
  for (const json::Value& job : jobs.items())
    m.checks.Always("a trial runs no job", job["disabled"].AsBool(),
                    json::ToText(job));
  const json::Value transfers = read(1, "/v2/quorate/transfers");
  for (const json::Value& each : transfers["transfers"].items())
    m.checks.Always("a trial copies no volume", !each["finishedAt"].is_null(),
                    json::ToText(each));
  m.checks.Always("a trial calls no webhook",
                  trial.webhook.news + trial.webhook.heartbeats +
                          trial.webhook.chat_beginnings ==
                      0);
}

// As `mesos restore` does on `host`, before it writes anything.
absl::Status AskOldMasters(Host& host, const backup::Parts& parts,
                           cli::RestoreKind kind) {
  ASSIGN_OR_RETURN(const auto masters, backup::RegistryBackup::Decode(
                                           parts.at(backup::kMastersPart)));
  return RunTool(host, [&](io::Environment& own, const ToolDone& done) {
    return std::make_shared<cli::OldMasterSurvey>(
        own.clock(), own.network(), masters,
        cli::OldMasterSurvey::Options{.kind = kind,
                                      .authorization = LoginOf("admin")},
        [done](const auto& found) { done(found.refusal); });
  });
}

// The trial is on the cluster's own network, and is no fault of the cluster.
// With a mistyped flag, a restore that is not refused must be as harmless.
bool TryBackup(Model& m) {
  using enum cli::RestoreKind;
  if (!HasLogs(m) || !m.is_authorized()) return false;
  const cli::RestoreKind kind =
      m.Has("mistyped flag", 40)
          ? m.OneOf<cli::RestoreKind>({kAgentsLost, kAgentsAlive})
          : kTrial;
  const auto parts = ReadBackup(m, kind);
  m.checks.WhenCalm("a backup of the cluster can be tried", m.step_began(),
                    parts.ok() || m.stack.faults.lasting(),
                    parts.status().message());
  if (!parts.ok()) return true;
  const OnWorkingHosts working(m);
  m.Note(kind == kTrial ? "the backup is restored as a trial"
                        : "the backup is restored with --agents by mistake");
  SpareHost& trial = NewSpare(m);
  trial.servers()[0].node->Boot();
  const absl::Status allowed =
      AskOldMasters(*trial.servers()[0].node, *parts, kind);
  trial.PowerOff();
  if (!allowed.ok()) {
    m.checks.Always(
        "only a real restore is refused, and the refusal names --trial",
        kind != kTrial && absl::StrContains(allowed.message(), "--trial"),
        allowed.message());
    return true;
  }
  for (const LogServer& server : trial.servers()) {
    server.node->Boot();
    RequireTool(m, Unpack(*parts, server, m.random()));
    RequireTool(m, ReplaceLog(server, /*is_unpacked=*/true));
  }
  Network& network = m.stack.product.cluster.network();
  network.loses_segment = [&](Process& from, Process& to, absl::string_view) {
    if (from.host().ip() == trial.ip())
      m.checks.Always(
          "a trial contacts no host of its original",
          std::ranges::count(m.stack.product.nodes, &to.host()) == 0,
          from.name(), " calls ", to.name());
    return false;
  };
  trial.Boot();
  AwaitLeaders(m, "a trial starts", trial.servers());
  m.stack.world.RunFor(kPeriod + 5s);
  CheckPaused(m, trial);
  trial.PowerOff();
  network.loses_segment = nullptr;
  return true;
}

// One of several masters loses its three logs, and joins them as `mesos join`
// does.
bool ReplaceMaster(Model& m) {
  Cluster& cluster = m.stack.product.cluster;
  if (!HasLogs(m) || cluster.masters().size() < 3 || !m.is_authorized())
    return false;
  const OnWorkingHosts working(m);
  const int index = m.Draw(0, 2);
  const MasterHost host = MasterHostOf(m.stack.product, index);
  const MasterHost peer = MasterHostOf(m.stack.product, (index + 1) % 3);
  m.Note(host[0].node->name() + " is replaced");
  m.snapshots.clear();
  for (const LogServer& server : host)
    RequireTool(m, ReplaceLog(server, /*is_unpacked=*/false));
  cluster.master_disks().Wipe(index);
  for (const LogServer& server : host) server.node->Restart();
  for (size_t i = 0; i < host.size(); ++i) {
    RequireTool(
        m,
        RunTool(*host[i].node, [&](io::Environment& own, const ToolDone& done) {
          return std::make_shared<log_tool::ReplicaChange>(
              own, log_tool::HostLog{host[i].part, host[i].address.port},
              log_tool::ReplicaChange::Options{
                  .ip = host[i].address.ip, .master_ips = {peer[i].address.ip}},
              done);
        }));
  }
  return true;
}

}  // namespace

bool MayGoBack(Model& m) {
  // A restored cluster would ask which copy's backups it continues.
  if (!HasLogs(m) || !m.is_authorized() || m.has_former_server ||
      m.data.has_rival)
    return false;
  // A persistent volume that is newer than the backup needs `mesos migrate`,
  // which the terminal lacks.
  return !m.projects.back().is_group ||
         (m.checks.is_calm() && !m.evidence.Now({Condition::kTransfer},
                                                m.projects.back().IdOf(""))) ||
         !m.has_transfers;
}

Moment MomentOf(Model& m) {
  const auto is_sound = [&](const Project& each) { return IsSound(m, each); };
  return {
      std::ranges::all_of(m.projects, is_sound) && !m.followed.unsettled_since,
      m.followed.releases};
}

void GoBackTo(Model& m, const Moment& moment) {
  // Chronos knows no run that has started since.
  m.stack.product.cluster.checks().one_writer().subject_of = nullptr;
  for (Project& project : m.projects) {
    if (!moment.is_sound) m.Disturb(project);
  }
  for (const auto& [number, former] : moment.commits) {
    Followed::Release& release = m.followed.releases.at(number);
    release.requests += release.migrations.size() - former.migrations.size();
  }
  m.commits.AllowReturn();
  m.shown_events.clear();
  m.snapshots.clear();
  m.went_back_at = m.now();
  m.awaits_volume_lists = true;
  m.data.has_former_copy = true;
}

std::vector<Step> MasterHostSteps() {
  return {{"step-restore-cluster", 1, RestoreCluster},
          {"step-move-master", 1, MoveMasterHost},
          {"step-clone-master", 1, CloneMasterHost},
          {"step-trial", 1, TryBackup},
          {"step-replace-master", 1, ReplaceMaster}};
}

}  // namespace quorate::sim::stack::model
