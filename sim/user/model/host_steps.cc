// The administrator drains, shuts down and replaces hosts, and restarts the
// servers.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/protocol/client/causes.h"
#include "sim/cluster/agent_disks.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/user/model/causes.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

void CheckEmpty(Model& m, const Host& host, const char* occasion) {
  for (const auto& [id, process] : m.programs.running)
    m.checks.Always("a host that was emptied has no process",
                    process.instance->host != &host, occasion, ": ",
                    process.instance->ToString());
}

// `host` is null for any hosts. Returns whether nothing holds up the moves.
bool PermitMoves(Model& m, const Host* host, bool is_gentle) {
  const bool is_free =
      !IsExplained(m, CommandLine(m, "drain"), {client::kUnfinishedCode},
                   m.now()) &&
      std::ranges::all_of(
          m.projects, [&](const Project& each) { return IsSound(m, each); });
  if (!m.is_authorized()) return is_free;
  for (Project& project : m.projects) {
    if (is_gentle && is_free)
      m.traffic.Plan(project, project.state, /*is_move=*/true);
    project.steady.clear();
    // Replicas with volumes stay down while their host is drained.
    for (const char* name : kServices)
      m.traffic.Disturb(project.IdOf(name),
                        is_gentle && host == nullptr ? 2 : 1000,
                        /*is_planned=*/true);
  }
  return is_free && std::ranges::all_of(m.projects, [](const Project& each) {
           return each.written_uploads.empty();
         });
}

// A process on the host crashes a few times, and works again.
void ShakeProcess(Model& m, const Host& host) {
  for (const auto& [id, process] : m.programs.running) {
    const Instance* each = process.instance;
    const std::string app = each->app, container = id;
    Project& project = m.ProjectOf(app);
    if (each->host != &host || process.release->is_app ||
        process.release->storage != Storage::kNone || IsOptional(NameOf(app)) ||
        !project.steady.contains(NameOf(app)) ||
        project.ReleaseOf(project.state.at(NameOf(app))).restart ==
            "on-failure:3")
      continue;
    m.Note(each->ToString() + " crashes three times");
    m.Disturb(app);
    for (int i = 0;
         i < 3 && m.checks.is_calm() && m.programs.running.contains(container);
         ++i) {
      Kiosk::Crash(*m.programs.running.at(container).instance);
      m.stack.world.RunFor(3s);
    }
    m.stack.world.RunFor(15s);
    Observe(m, project);
    return;
  }
}

// Returns the run of a new job on the host, or null.
const Instance* StartRun(Model& m, const Host& host) {
  const std::string name = absl::StrCat("errand", m.Draw(0, 999999));
  m.stack.mesos.files["/errand.json"] =
      absl::Substitute(R"({"name": "$0", "command": "sleep 25", "retries": 0, )"
                       R"("constraints": [["hostname", "EQUALS", "$1"]]})",
                       name, host.ip());
  m.Note("the job " + name + " is deployed");
  m.stack.mesos.Run("deploy /errand.json");
  const auto runs = [&] { return m.stack.instances.Running(name); };
  m.stack.world.RunUntil([&] { return !runs().empty(); }, 3s);
  m.AtCheckpoint([&m, name] { m.stack.mesos.Run("delete job:" + name); });
  return runs().empty() ? nullptr : runs()[0];
}

void CheckEndOfRun(Model& m, const Instance& run) {
  m.stack.world.RunUntil([&] { return run.ended.has_value(); }, 30s);
  if (m.checks.IsSoundSince(run.started))
    m.checks.Always("a gentle drain lets a run end", run.wait_status == 0,
                    run.ToString());
}

// The user cancels a drain that goes on, or awaits its end.
void FollowDrain(Model& m, const Host& host, io::Instant began, bool is_free,
                 bool is_impatient, bool is_at_once) {
  const std::string report = "/maintenance/drains?agent_id=" + host.ip();
  const json::Value operations = m.AskMaster(report)["operations"];
  for (const json::Value& each : operations.items()) {
    if (each["state"].AsString() != "running" || !m.is_authorized() ||
        m.overlaps())
      continue;
    const std::string id(each["id"].AsString());
    if (is_impatient && m.Chance(75)) {
      // The user's own deactivation outlasts the drain.
      if (m.Succeeds("operations cancel " + id) && !is_at_once)
        m.checks.Always("a cancelled drain leaves its host active",
                        m.AskMaster(report)["agents"][0]["state"].AsString(
                            "ACTIVE") == "ACTIVE",
                        id);
    } else if (is_free && m.checks.is_calm()) {
      const Exit followed = m.stack.mesos.Run("operations follow " + id);
      if (followed.status.ok()) CheckEmpty(m, host, "a drain has ended");
      m.checks.WhenCalm(
          "a drain ends", began,
          followed.status.ok() ||
              (followed.codes == std::set<std::string>{client::kNoRoomCode}),
          followed.output);
    }
  }
}

bool Rebalance(Model& m) {
  const Project& project = m.AnyProject();
  RunRebalance(m, "rebalance /" + project.name);
  return true;
}

bool ShutDown(Model& m) {
  AgentNode& host = m.AnyHost();
  if (!host.up() || !host.running() || host.paused() || !m.is_authorized())
    return false;
  m.Note(host.name() + " shuts down");
  const io::Instant began = m.now();
  PermitMoves(m, &host, /*is_gentle=*/true);
  m.evidence.Note(Condition::kDrain);
  host.process()->Later(0s, "SIGPWR",
                        [&host] { host.role()->PrepareForPowerOff(); });
  const bool has_ended =
      m.stack.world.RunUntil([&] { return !host.running(); }, 4min);
  m.checks.WhenCalm("a shutdown ends", began, has_ended, host.name());
  if (has_ended && host.ended()->message.ends_with("shut down now"))
    CheckEmpty(m, host, "an agent lets its host shut down");
  m.stack.faults.PowerOff(host, m.AnyOutage());
  m.checks.OnFault();
  return true;
}

// The new host has the address of the retired one, and only the packages'
// files.
void Exchange(Model& m, AgentNode& host) {
  CheckEmpty(m, host, "an agent has left");
  m.stack.transcript.Add(host.name(), " is exchanged for a new host");
  m.stack.faults.PowerOff(host, 20s);
  for (const Row row : Data::RowsOn(host)) {
    for (auto& [name, volume] : m.data.volumes) volume.replaced.erase(row);
  }
  const FileSystem::NodePtr disk = FileSystem::Copy(*host.files().root());
  std::erase_if(disk->children, [](const auto& each) {
    return each.first != "usr" && each.first != "held";
  });
  disk->children.at("held")->children.clear();
  RestoreDisk(m.stack.product.cluster, host, disk);
  m.checks.OnFault();
}

void GiveUpData(Model& m, Host& host) {
  m.stack.faults.PowerOff(host, 20s);
  const Rows lost = Data::RowsOn(host);
  const auto is_lost = [&](Row row) { return lost.contains(row); };
  for (auto& [name, volume] : m.data.volumes) {
    if (volume.writer->host != &host &&
        std::ranges::none_of(volume.rows, is_lost) &&
        std::ranges::none_of(volume.requested, is_lost))
      continue;
    PermitRestoreOfLost(m, volume);
    volume.may_be_missing = true;
    volume.rows.insert(0);
  }
}

// What has no backup starts empty.
void ReplaceLostVolumes(Model& m) {
  m.stack.world.RunFor(15s);  // Marathon reads the list of agents.
  for (const Project& project : m.projects)
    m.Run("volume cancel /" + project.name);
  m.Run("volume restore --lost");
  m.checks.Await("a lost volume can be given up", 15min, [&]() -> std::string {
    std::string left;
    const json::Value all = m.Ask("/v2/quorate/volumes");
    for (const json::Value& copy : all["volumes"].items()) {
      if (!copy["hostRemoved"].AsBool() && !copy["agentGone"].AsBool())
        continue;
      left = std::string(copy["name"].AsString());
      if (m.data.volumes.contains(left))
        m.data.volumes.at(left).is_scheduled = false;
      DoubtEntry(m, left);
      m.Run("volume delete --force " + left);
    }
    return left;
  });
}

// Whether a steady service has changed its uploaded file on the host.
bool HasChangedUpload(Model& m, const Host& host) {
  return std::ranges::any_of(m.programs.running, [&](const auto& entry) {
    const Instance& each = *entry.second.instance;
    const Project& project = m.ProjectOf(each.app);
    const std::string name = NameOf(each.app);
    return each.host == &host && !IsOptional(name) &&
           project.steady.contains(name) &&
           project.HasWritten(*entry.second.release) &&
           each.ReadOnHost(m.stack.SourceOfMount(each, "/app.conf"))
               .ends_with(" ");
  });
}

// A host without a master leaves with its volumes. That may happen long after
// the command has ended.
bool ReplaceHost(Model& m, bool is_dead) {
  AgentNode& host = m.AnyHost();
  if (m.IsObstructed({Condition::kDrain}) || !m.is_authorized() ||
      m.stack.product.hosts.Beside(host).size() > 1 ||
      (is_dead && m.projects.back().is_group))
    return false;
  const bool has_changed_file = m.checks.is_calm() && HasChangedUpload(m, host);
  PermitMoves(m, &host, /*is_gentle=*/true);
  const std::string id = host.id();
  const bool has_data = std::ranges::any_of(m.data.volumes, [&](auto& each) {
    return !each.second.writer->ended && each.second.writer->host == &host;
  });

  const auto is_exchanged = std::make_shared<bool>(false);
  m.on_tick = [&m, &host, is_exchanged, is_dead] {
    if (*is_exchanged || !m.stack.product.cluster.checks().IsGone(host)) return;
    *is_exchanged = true;
    if (is_dead) GiveUpData(m, host);
    Exchange(m, host);
  };
  m.Obstruct(Condition::kDrain, [&m, &host, id, is_exchanged, is_dead] {
    m.checks.Await(
        "a host is active again, or a new one has joined", 5min, [&] {
          if (!*is_exchanged) m.Run("drain --reactivate " + host.ip());
          const json::Value agent = m.AskMaster(
              "/maintenance/drains?agent_id=" + host.ip())["agents"][size_t{0}];
          return agent["state"].AsString() == "ACTIVE" &&
                         agent["connected"].AsBool() &&
                         (agent["agent_id"].AsString() != id) == *is_exchanged
                     ? ""
                     : host.name();
        });
    m.on_tick = nullptr;
    if (is_dead && *is_exchanged) ReplaceLostVolumes(m);
    m.dead_hosts.erase(host.ip());
  });
  if (is_dead) {
    m.Note(host.name() + " dies with its disk");
    m.dead_hosts.insert(host.ip());
    m.stack.faults.PowerOff(host, 10min);
    m.Run("drain --mark_gone --now --leave_volumes " + host.ip());
    return true;
  }
  if (has_changed_file) {
    const io::Instant began = m.now();
    const bool retires = m.Succeeds("drain --mark_gone " + host.ip());
    m.checks.WhenCalm("no host is retired with a changed file", began, !retires,
                      host.name());
    return true;
  }
  if (has_data && m.checks.is_calm() && !m.evidence.Now({Condition::kTransfer}))
    m.checks.Always("no host is retired with the only copy of a volume",
                    !m.Succeeds("drain --mark_gone " + host.ip()), host.name());
  m.Run("drain --mark_gone --move_volumes " + host.ip());
  return true;
}

bool HandOver(Model& m) {
  m.checks.OnFault();
  m.Ask("/v2/leader", "DELETE");
  return true;
}

bool RestartALeader(Model& m) {
  Product& product = m.stack.product;
  Node* const leader =
      m.OneOf<Node*>({product.cluster.Leader(), product.marathon.Leader(),
                      product.chronos.Leader()});
  if (leader != nullptr) m.Restart(*leader);
  return leader != nullptr;
}

}  // namespace

// The host stays drained until the next checkpoint, unless the user cancels.
bool DrainAnyHost(Model& m) {
  if (m.IsObstructed({Condition::kDrain})) return false;
  const AgentNode& host = m.AnyHost();
  const bool is_at_once = m.Has("now", 25);
  const bool is_quiet = !is_at_once && m.is_authorized() &&
                        m.checks.is_calm() && !m.stack.faults.lasting();
  if (is_quiet && m.HasVariant("shaken", 50)) ShakeProcess(m, host);
  const bool was_still = m.stack.instances.last_change() < m.now() - 12s;
  const Instance* const run =
      is_quiet && m.HasVariant("run", 50) ? StartRun(m, host) : nullptr;
  const bool is_free = PermitMoves(m, &host, !is_at_once);
  if (m.is_authorized())
    m.Obstruct(Condition::kDrain, [&m, &host] {
      // A drain with --now must first have stopped all tasks.
      m.checks.Await("a drained host can be reactivated", 2min, [&] {
        const Exit exit = m.Run("drain --reactivate " + host.ip());
        return exit.codes.contains(client::kDrainingCode) ? exit.message : "";
      });
    });
  if (is_at_once) m.Run("drain --deactivate " + host.ip());
  const bool is_impatient = m.Knob("interrupt-drain") != 0 && m.Chance(50);
  const std::string flags =
      is_at_once
          ? " --now"
          : absl::StrCat(is_impatient ? " --wait=100ms" : " --wait=60secs",
                         m.Chance(40) ? " --move_volumes" : "");
  if (run != nullptr)
    m.ambush.Prepare(/*is_masters_work=*/true, 2 * m.Knob("steps-ambush"));
  const Exit exit = m.Run("drain " + host.ip() + flags);
  if (was_still && !m.evidence.Since(exit.began, {Condition::kDefect}))
    m.checks.WhenCalm(
        "a drain takes no working service for a crashing one", exit.began,
        !absl::StrContains(exit.output, "keeps crashing"), exit.output);
  if (run != nullptr) CheckEndOfRun(m, *run);
  if (exit.status.ok()) CheckEmpty(m, host, "a drain exits with 0");
  FollowDrain(m, host, exit.began, is_free, is_impatient, is_at_once);
  return true;
}

void RunRebalance(Model& m, const std::string& line) {
  PermitMoves(m, nullptr, /*is_gentle=*/true);
  if (m.Succeeds(line) || !m.is_authorized()) return;
  m.Obstruct(Condition::kDrain,
             [&m] { m.Ask("/v2/quorate/rebalance", "DELETE"); });
}

std::vector<Step> HostSteps() {
  return {{"step-drain", 2, DrainAnyHost},
          {"step-shut-down", 2, ShutDown},
          {"step-replace-host", 1,
           [](Model& m) { return ReplaceHost(m, /*is_dead=*/false); }},
          {"step-lose-host", 1,
           [](Model& m) { return ReplaceHost(m, /*is_dead=*/true); }},
          {"step-hand-over", 1, HandOver},
          {"step-fail-over", 1, RestartALeader},
          {"step-rebalance", 1, Rebalance}};
}

}  // namespace quorate::sim::stack::model
