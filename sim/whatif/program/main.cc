// mesos-simulate, the program behind `mesos simulate`.

#include <glog/logging.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/api/json.h"
#include "core/base/version.h"
#include "core/flags/flags.h"
#include "core/text/text.h"
#include "io/status_macros.h"
#include "sim/whatif/program/command_line.h"
#include "sim/whatif/program/forks.h"
#include "sim/whatif/rehearsal.h"
#include "sim/whatif/report/verdicts.h"
#include "sim/whatif/report/views.h"

namespace quorate::whatif {
namespace {

constexpr int kExitError = 1;
constexpr int kExitUsage = 2;

int ExitStatusOf(Verdict verdict) {
  constexpr int kStatus[Verdict_ARRAYSIZE] = {0, 4, 5, 3};
  return kStatus[verdict];
}

absl::Status FileError(const char* action, const std::string& path) {
  return absl::InvalidArgumentError(
      absl::StrCat("cannot ", action, " ", path, ": ", std::strerror(errno)));
}

// The host's memory, or the limit of the address space if that is lower.
size_t UsableMemory() {
  rlimit limit{};
  if (getrlimit(RLIMIT_AS, &limit) != 0) limit.rlim_cur = RLIM_INFINITY;
  return std::min<size_t>(limit.rlim_cur,
                          sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
}

absl::StatusOr<std::string> ReadFile(const std::string& path) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(
      std::fopen(path.c_str(), "r"), std::fclose);
  if (file == nullptr) return FileError("read", path);
  std::string bytes;
  char buffer[1 << 16];
  while (const size_t size =
             std::fread(buffer, 1, sizeof(buffer), file.get())) {
    if (bytes.size() + size > migration::kMaxExportBytes) {
      return absl::InvalidArgumentError(path + " is larger than 1 GiB");
    }
    bytes.append(buffer, size);
  }
  if (std::ferror(file.get())) return FileError("read", path);
  return bytes;
}

absl::Status WriteAndClose(FILE* file, const std::string& name,
                           const std::string& bytes) {
  if (file == nullptr) return FileError("write", name);
  const bool written =
      std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size();
  if (std::fclose(file) != 0 || !written) return FileError("write", name);
  return absl::OkStatus();
}

// Draws on standard error if that is a terminal.
class ProgressBar {
 public:
  ~ProgressBar() { Draw(""); }

  void Show(size_t done, size_t total) {
    constexpr size_t kWidth = 40;
    const size_t filled = kWidth * done / total;
    Draw(absl::StrCat("[", std::string(filled, '#'),
                      std::string(kWidth - filled, '.'), "] ", done, " of ",
                      total, " simulations"));
  }

 private:
  static void Draw(const std::string& line) {
    if (isatty(STDERR_FILENO)) std::fprintf(stderr, "\r\x1b[K%s", line.c_str());
  }
};

// The outcomes of all seeds, by the value that --each has lost.
using Trials = std::map<std::string, std::vector<Outcome>>;

class Study {
 public:
  Study(const CommandLine& line, const Snapshot& snapshot,
        const std::vector<Event>& events)
      : line_(line), snapshot_(snapshot), events_(events) {}

  absl::StatusOr<Report> Run() {
    Trials trials;
    RETURN_IF_ERROR(line_.each ? TryEach(trials) : TryEvents(trials));
    Report report = NewReport(snapshot_, line_.options, events_);
    report.set_seeds(line_.seeds);
    if (line_.each) {
      report.set_each(*line_.each);
      report.add_assumptions(absl::StrCat(
          "One ", *line_.each, " is lost at a time; agents without one stay"));
    }
    for (const auto& [name, seeds] : trials) {
      *report.add_outcomes() = MergeSeeds(seeds);
      if (line_.each) report.mutable_outcomes()->rbegin()->set_name(name);
    }
    JudgeReport(report);
    return report;
  }

 private:
  using Bytes = absl::StatusOr<std::string>;

  static Bytes Finish(Rehearsal& rehearsal, const std::vector<Event>& events) {
    RETURN_IF_ERROR(rehearsal.Play(events));
    const absl::StatusOr<Outcome> outcome = rehearsal.Judge();
    RETURN_IF_ERROR(outcome.status());
    return outcome->SerializeAsString();
  }

  absl::Status TryEvents(Trials& trials) {
    // A child exits without the cost of destroying its cluster.
    std::optional<Rehearsal> rehearsal;
    return Collect(std::vector<std::string>(line_.seeds), line_.seeds, trials,
                   [&](size_t index) -> Bytes {
                     rehearsal.emplace(snapshot_, line_.options,
                                       line_.first_seed + index);
                     RETURN_IF_ERROR(rehearsal->Start());
                     return Finish(*rehearsal, events_);
                   });
  }

  absl::Status TryEach(Trials& trials) {
    const std::string& field = *line_.each;
    // The time of the last waits passes after the loss, so that jobs meet it.
    auto waits = events_.end();
    while (waits != events_.begin() &&
           std::holds_alternative<Event::Wait>(std::prev(waits)->action)) {
      --waits;
    }
    for (int i = 0; i < line_.seeds; ++i) {
      Rehearsal rehearsal(snapshot_, line_.options,
                          uint64_t{line_.first_seed} + i);
      RETURN_IF_ERROR(rehearsal.Start());
      RETURN_IF_ERROR(rehearsal.Play({events_.begin(), waits}));
      const std::vector<std::string> values = rehearsal.ValuesOf(field);
      if (values.empty()) {
        return absl::InvalidArgumentError(
            absl::StrCat("--each: no agent has '", field,
                         "'; use an attribute, hostname, @zone or @region"));
      }
      std::vector<std::string> names;
      for (const std::string& value : values) {
        names.push_back(field == "hostname" ? value : field + ":" + value);
      }
      RETURN_IF_ERROR(
          Collect(names, names.size() * line_.seeds, trials, [&](size_t index) {
            std::vector<Event> trial = {
                {"lose " + names[index],
                 Event::Lose{{{field, values[index]}}}}};
            trial.insert(trial.end(), waits, events_.end());
            return Finish(rehearsal, trial);
          }));
    }
    return absl::OkStatus();
  }

  // Runs `job` for each of `names`. `total` counts the jobs of all calls.
  absl::Status Collect(const std::vector<std::string>& names, size_t total,
                       Trials& trials,
                       const std::function<Bytes(size_t)>& job) {
    cpu_set_t cpus;
    const int processors =
        sched_getaffinity(0, sizeof(cpus), &cpus) == 0 ? CPU_COUNT(&cpus) : 1;
    bar_.Show(done_, total);
    const auto results =
        RunInForks(names.size(), line_.parallel.value_or(processors), job,
                   [&] { bar_.Show(++done_, total); });
    RETURN_IF_ERROR(results.status());
    for (size_t i = 0; i < names.size(); ++i) {
      CHECK(trials[names[i]].emplace_back().ParseFromString((*results)[i]));
    }
    return absl::OkStatus();
  }

  const CommandLine& line_;
  const Snapshot& snapshot_;
  const std::vector<Event>& events_;
  ProgressBar bar_;
  size_t done_ = 0;
};

absl::StatusOr<Snapshot> LoadSnapshot(const std::string& path) {
  const absl::StatusOr<std::string> bytes = ReadFile(path);
  RETURN_IF_ERROR(bytes.status());
  const absl::StatusOr<migration::Export> file =
      migration::ParseExport(*bytes, UsableMemory());
  if (file.ok()) return ReadSnapshot(*file);
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": ", file.status().message()));
}

absl::StatusOr<Verdict> Simulate(CommandLine line) {
  EventReader reader(ReadFile, line.variables);
  for (const auto& [name, value] : line.events) {
    RETURN_IF_ERROR(name == "events" ? reader.AddFile(value)
                                     : reader.Add(name, value));
  }
  line.options.all_masters =
      std::ranges::any_of(reader.events(), [](const Event& event) {
        return std::holds_alternative<Event::LoseMasters>(event.action);
      });
  const absl::StatusOr<Snapshot> snapshot = LoadSnapshot(line.export_file);
  RETURN_IF_ERROR(snapshot.status());
  const absl::StatusOr<Report> report =
      Study(line, *snapshot, reader.events()).Run();
  RETURN_IF_ERROR(report.status());
  RETURN_IF_ERROR(WriteAndClose(
      stdout, "the report",
      line.json ? api::MessageToJson(*report) + "\n" : ReportText(*report)));
  if (line.html) {
    RETURN_IF_ERROR(WriteAndClose(std::fopen(line.html->c_str(), "w"),
                                  *line.html, ReportPage(*report)));
  }
  return report->verdict();
}

int Fail(absl::string_view message, int status) {
  std::fprintf(stderr, "mesos: %s\n", text::Escaped(message, "\n").c_str());
  return status;
}

int Main(const std::vector<std::string>& arguments) {
  const absl::StatusOr<CommandLine> line = ParseCommandLine(arguments);
  if (!line.ok()) {
    return Fail(
        absl::StrCat(line.status().message(), "\nTry 'mesos simulate --help'."),
        kExitUsage);
  }
  if (line->help || line->version) {
    const absl::Status written = WriteAndClose(
        stdout, "the text",
        line->help
            ? kUsage
            : flags::FlagSet({.name = "mesos-simulate", .version = kVersion})
                  .VersionText());
    return written.ok() ? 0 : Fail(written.message(), kExitError);
  }
  const absl::StatusOr<Verdict> verdict = Simulate(*line);
  return verdict.ok() ? ExitStatusOf(*verdict)
                      : Fail(verdict.status().message(), kExitError);
}

}  // namespace
}  // namespace quorate::whatif

int main(int argc, char** argv) {
  // The logs of the simulated programs appear with GLOG_v=1.
  if (FLAGS_minloglevel == 0 && FLAGS_v == 0)
    FLAGS_minloglevel = google::GLOG_FATAL;
  FLAGS_logtostderr = true;
  google::InitGoogleLogging("mesos-simulate");
  return quorate::whatif::Main({argv + std::min(argc, 1), argv + argc});
}
