// What goes wrong with processes, hosts and outside servers. A fault lasts
// while the next steps run. It disturbs only the services that it names, and
// all others must keep their processes and routes, also without any leader.

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/containers/script.h"
#include "sim/stack/kiosk.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

std::string For(io::Duration time) {
  return absl::StrCat(" for ", time / 1s, " s");
}

io::Duration ShortOrLong(Model& m) {
  return m.Chance(50) ? m.Seconds(1, 10) : m.Seconds(10, 120);
}

// Returns a leader or an agent.
Node& AnyProgram(Model& m) {
  Product& product = m.stack.product;
  std::vector<Node*> all = {product.cluster.Leader(), product.marathon.Leader(),
                            product.marathon.Leader(), product.chronos.Leader(),
                            &m.AnyHost()};
  std::erase(all, nullptr);
  return *m.OneOf(all);
}

void RestartProgram(Model& m, Node& node) {
  if (!node.running() || node.paused()) return;
  m.Note(node.name() + " restarts");
  node.Kill();
  node.Restart();
}

bool CrashProcess(Model& m) {
  const Instance* const process = m.AnyProcess();
  if (process == nullptr || !Kiosk::AgentOf(*process).running()) return false;
  const Project& project = m.ProjectOf(process->app);
  const bool was_steady = project.steady.contains(NameOf(process->app));
  const io::Instant began = m.now();
  m.Note(process->ToString() + " crashes");
  m.Disturb(process->app);
  Kiosk::Crash(*process);
  if (!was_steady || project.is_group) return true;
  // The pause of a backup holds a restart up.
  const auto may_be_paused = [&](const auto& each) {
    return each.second.app == process->app &&
           (each.second.unfinished ||
            m.data.backed_up_at.contains(process->app));
  };
  Kiosk kiosk(m.stack);
  const bool is_back = kiosk.ComesBack(*process, 5s) ||
                       (std::ranges::any_of(m.data.volumes, may_be_paused) &&
                        kiosk.ComesBack(*process, 25s));
  if (m.stack.Breaks(
          "a crashed process restarts in place, even without leaders",
          Path().Program(*process->host), began,
          !is_back && began > process->started + 10s))
    m.Fail("a crashed process is not restarted in place\n",
           process->ToString());
  if (!is_back || !m.Has("show", 50)) return true;
  m.stack.world.RunFor(2s);
  const bool is_shown = kiosk.Says("show " + process->app, " restart");
  if (m.stack.Breaks("a restart is shown", Path::Command().App(process->app),
                     began, !is_shown))
    m.Fail("the restart of a process is not shown\n", process->ToString());
  return true;
}

// The service fails its health checks on one host until the next checkpoint.
bool SickenProcess(Model& m) {
  const Instance* const process = m.AnyProcess();
  if (process == nullptr) return false;
  const Project& project = m.ProjectOf(process->app);
  if (!project.releases.at(process->revision).has_health_check) return false;
  const std::string file = project.SickFileOf(NameOf(process->app));
  m.Note(process->ToString() + " becomes unhealthy");
  m.Disturb(process->app);
  FileSystem& files = process->host->files();
  AppendToFile(files, file, "");
  m.Obstruct([&m, &files, file] {
    files.Link(*files.root(), file.substr(1), nullptr);
    if (!files.SyncDirectory(*files.root()).ok()) m.Fail("a disk stays broken");
  });
  m.stack.world.RunFor(m.Seconds(0, 40));
  return true;
}

// The former primary notices that at the next tick.
bool SwitchPrimary(Model& m) {
  const Project& project = m.AnyProject();
  const Instances::List all = m.stack.instances.Running(project.IdOf("db"));
  if (!project.has_primary || all.empty()) return false;
  const Instance& next = *m.OneOf(all);
  m.Note(next.ToString() + " becomes the primary");
  m.traffic.Promote(next);
  return true;
}

bool RestartAProgram(Model& m) {
  RestartProgram(m, AnyProgram(m));
  return true;
}

bool CutPower(Model& m) {
  const AgentNode& host = m.AnyHost();
  const io::Duration time = ShortOrLong(m);
  m.Note(host.name() + " has no power" + For(time));
  m.Disturb(host);
  // An agent may notice the loss of its master only after the next one has
  // suspected it.
  if (m.stack.product.hosts.Beside(host).size() > 1) m.DisturbAll();
  m.stack.faults.PowerOff(host, time);
  return true;
}

bool Isolate(Model& m) {
  AgentNode& host = m.AnyHost();
  const io::Duration time = ShortOrLong(m);
  m.Note(host.name() + " is cut off" + For(time));
  m.DisturbAll();
  m.stack.faults.Isolate(host, time);
  return true;
}

// Connections to a stalled program are accepted, and never answered.
bool Stall(Model& m) {
  Node& node = AnyProgram(m);
  const io::Duration time = ShortOrLong(m);
  m.Note(node.name() + " answers nothing" + For(time));
  m.DisturbAll();
  m.stack.faults.Stall(node, time);
  return true;
}

// One program is held back, with all that it knows and has yet to send. It
// returns just after another one has restarted.
bool ReturnOutdated(Model& m) {
  Node& outdated = AnyProgram(m);
  const io::Duration time = ShortOrLong(m);
  m.Note(outdated.name() + " is held back" + For(time));
  m.DisturbAll();
  m.stack.faults.Stall(outdated, time);
  const int choice = m.Draw(0, 2);
  m.stack.world.After(
      time - m.Draw(0, 1000) * 1ms, "a restart", [&m, &outdated, choice] {
        // The end of the random faults has released it early.
        if (!outdated.paused()) return;
        Product& product = m.stack.product;
        Node* const node = choice == 0
                               ? product.cluster.Leader()
                               : static_cast<Node*>(product.marathon.Leader());
        if (node != nullptr) RestartProgram(m, *node);
      });
  return true;
}

bool JumpClock(Model& m) {
  const Node& node = AnyProgram(m);
  const int hours = m.OneOf<int>({8, 8, -8, 72, -72});
  const io::Duration time = m.Seconds(10, 90);
  m.Note(absl::StrCat("the clock of ", node.name(), " is off by ", hours, " h",
                      For(time)));
  m.stack.faults.ShiftClock(node, hours * 60min, time);
  return true;
}

bool SilenceRegistry(Model& m) {
  const io::Duration time = ShortOrLong(m);
  m.Note("the registry answers nothing" + For(time));
  m.stack.faults.SilenceRegistry(time);
  return true;
}

bool RefuseAlerts(Model& m) {
  m.Note("the webhook refuses all alerts");
  m.stack.product.webhook.refuses = true;
  m.RepairLater([&m] { m.stack.product.webhook.refuses = false; });
  return true;
}

}  // namespace

std::vector<Step> FaultSteps() {
  return {{"step-crash", 3, CrashProcess},
          {"step-sicken", 3, SickenProcess},
          {"step-switch-primary", 3, SwitchPrimary},
          {"step-restart-program", 4, RestartAProgram},
          {"step-power-off", 2, CutPower},
          {"step-cut-off", 1, Isolate},
          {"step-stall", 1, Stall},
          {"step-outdated", 1, ReturnOutdated},
          {"step-clock", 3, JumpClock},
          {"step-silent-registry", 1, SilenceRegistry},
          {"step-refused-alerts", 1, RefuseAlerts}};
}

}  // namespace quorate::sim::stack::model
