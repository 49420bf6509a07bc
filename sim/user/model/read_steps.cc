// The user reads the output, the state or the usage of a service. Each process
// has printed the number of its release, and nothing else.

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/cli/workloads/task_selection.h"
#include "sim/user/model/files.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

std::string TaskOf(const Instance& process) {
  return process.Variable("MESOS_TASK_ID");
}

// One command, and the processes of one service that it must show.
class Reading {
 public:
  Reading(Model& m, const Instance& process, bool cuts_power)
      : m_(m),
        app_(process.app),
        project_(m.ProjectOf(process.app)),
        victim_(cuts_power ? process.host : nullptr) {
    if (m.stack.faults.lasting() || project_.open_commands > 0 ||
        !project_.steady.contains(NameOf(app_)))
      return;
    for (const Instance* each : m.programs.Live(app_)) {
      if (each->started < m.now() - 2s && m.IsInTouch(*each->host) &&
          !m.checks.HasFaultAt(each->host->ip()) &&
          !m.programs.Of(*each).may_lack_output)
        settled_.push_back(each);
    }
  }

  void Logs(int revision) {
    const auto [flags, has_lines] = m_.OneOf<std::pair<std::string, bool>>(
        {{"", true},
         {"--tail=1", true},
         {"--tail=0", false},
         {"--follow", true},
         {"--timestamps", true},
         {"--since=2000-01-01", true},
         {"--since=2100-01-01", false},
         {absl::StrCat("--search=", revision), true},
         {"--search=absent", false}});
    Run("logs --json " + flags, /*follows=*/flags == "--follow");
    std::map<std::string, int> shown;  // By task.
    for (const absl::string_view text :
         absl::StrSplit(exit_.standard_output, '\n', absl::SkipEmpty())) {
      const json::Value entry = json::Parse(text).value_or(json::Value());
      const std::string task(entry["task"].AsString());
      const absl::string_view line = entry["line"].AsString();
      Check("`mesos logs --json` prints objects", entry.is_object());
      if (line.empty() || !std::ranges::all_of(line, absl::ascii_isdigit))
        continue;
      // A process that restarts in place prints its line again.
      const auto printed = std::ranges::count_if(
          m_.stack.instances.history(), [&](const Instance& each) {
            return TaskOf(each) == task && absl::StrCat(each.revision) == line;
          });
      Check("the logs have no line that was not printed",
            ++shown[task] <= printed);
      Check("the logs have no line that a flag rules out",
            has_lines || flags == "--tail=0");
    }
    for (const Instance* each : Expected()) {
      if (has_lines &&
          (each->revision == revision || !flags.starts_with("--search")))
        Check("the logs have each line, or the command fails",
              shown.contains(TaskOf(*each)) || MayMiss(*each));
      if (!has_lines)
        Check("the logs skip the lines before their start",
              !shown.contains(TaskOf(*each)));
    }
  }

  void Containers() {
    Run("ps");
    std::vector<std::string> up;
    for (const absl::string_view row :
         absl::StrSplit(exit_.standard_output, '\n')) {
      const std::vector<std::string> cells =
          absl::StrSplit(row, ' ', absl::SkipEmpty());
      if (cells.size() < 5 || cells[0] != app_) continue;
      const auto is_named = [&](const Instance& each) {
        return each.app == app_ &&
               cli::OriginOf(TaskOf(each)).instance == cells[1] &&
               each.host->ip() == cells[3] && HasImage(each, cells[2]);
      };
      if (cells[4] == "up")
        Check("a container that is up runs its image on its host",
              std::ranges::any_of(m_.stack.instances.history(), is_named));
      // Marathon may already miss the host.
      if (cells[4] == "up" || (cut_at_ && cells[3] == victim_->ip()))
        up.push_back(cells[1]);
    }
    for (const Instance* each : Expected())
      Check("`mesos ps` lists each container that runs",
            std::ranges::count(up, cli::OriginOf(TaskOf(*each)).instance) == 1);
  }

  void Usage() {
    const size_t before = m_.programs.Live(app_).size();
    Run(m_.Chance(50) ? "stats --json" : "stats --json --since=10m");
    const Instances::List expected = Expected();
    if (expected.empty()) return;
    const json::Value answer =
        json::Parse(exit_.standard_output).value_or(json::Value());
    int64_t count = 0;
    for (const json::Value& service : answer["services"].items()) {
      if (service["name"].AsString() == app_)
        count = service["now"]["instances"].AsInt();
    }
    const auto missed = std::ranges::count_if(
        expected, [this](auto* each) { return MayMiss(*each); });
    Check("the usage counts each instance, or the command fails",
          count >= std::ssize(expected) - missed);
    if (m_.checks.IsCalmSince(exit_.began))
      Check("the usage counts no instance twice",
            count <= before || expected.size() != before);
  }

 private:
  bool HasImage(const Instance& process, const std::string& image) const {
    const Release& release = project_.releases.at(process.revision);
    return release.is_built ||
           image == ImageOf(project_, NameOf(app_), release);
  }

  void Run(const std::string& command, bool follows = false) {
    const std::string line =
        absl::StrCat(command, " ",
                     project_.is_group || m_.Chance(70) ? app_ : project_.name);
    m_.Note("mesos " + line);
    const auto is_running = std::make_shared<bool>();
    if (victim_ == nullptr) {
      m_.ambush.Prepare(/*is_masters_work=*/false, m_.Knob("steps-ambush"));
    } else {
      CutPowerWhile(is_running);
    }
    RunOptions options;
    if (follows || (m_.is_short() && !m_.checks.is_calm()))
      options.interrupt_after = 15s;
    exit_ = m_.stack.mesos.Run(line, options);
    // It may have been waiting for another host.
    if (exit_.was_interrupted() && !follows) settled_.clear();
  }

  // The cut may fall between any two requests of the command.
  void CutPowerWhile(const std::weak_ptr<bool>& is_running) {
    const io::Duration outage = m_.AnyOutage();
    const io::Duration latest = m_.OneOf<io::Duration>({5ms, 20ms, 80ms});
    m_.stack.world.After(
        m_.random().Between(0ms, latest), "a power cut",
        [this, is_running, outage] {
          if (is_running.expired()) return;
          m_.Note(victim_->name() + " loses its power during the command");
          cut_at_ = m_.now();
          m_.stack.faults.PowerOff(*victim_, outage);
        });
  }

  // Those that the servers have known all along, and that no fault has hit
  // except the power cut.
  Instances::List Expected() const {
    Instances::List all = settled_;
    std::erase_if(all, [this](const Instance* each) {
      if (cut_at_ && each->host == victim_)
        return m_.checks.HasFaultAt("") || each->ended != cut_at_;
      return each->ended || m_.checks.HasFaultAt(each->host->ip());
    });
    return all;
  }

  bool MayMiss(const Instance& process) const {
    return cut_at_ && process.host == victim_ && !exit_.status.ok();
  }

  void Check(const char* invariant, bool holds) {
    m_.checks.Always(invariant, holds, exit_.command, ": exit ", exit_.code,
                     "\n", exit_.output);
  }

  Model& m_;
  const std::string app_;
  Project& project_;
  const Host* const victim_;  // Null without a power cut.
  Instances::List settled_;   // On hosts without a fault, before the command.
  std::optional<io::Instant> cut_at_;
  Exit exit_;
};

}  // namespace

void ReadContainers(Model& m, const Instance& process) {
  Reading(m, process, /*cuts_power=*/false).Containers();
}

bool ReadFromProcess(Model& m, bool cuts_power) {
  const Instance* const process = m.AnyProcess();
  if (process == nullptr || !m.is_authorized()) return false;
  Reading reading(m, *process, cuts_power);
  const int choice = m.Draw(0, 9);
  if (choice < 2) {
    reading.Usage();
  } else if (choice < 5 && !m.ProjectOf(process->app).is_group) {
    reading.Containers();
  } else {
    reading.Logs(process->revision);
  }
  return true;
}

}  // namespace quorate::sim::stack::model
