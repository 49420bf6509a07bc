#include "scenarios/runner/runner.h"

#include <glog/logging.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <map>
#include <sstream>
#include <thread>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "scenarios/runner/agenda.h"
#include "scenarios/runner/hunt_file.h"
#include "scenarios/runner/hunt_report.h"
#include "scenarios/runner/job.h"
#include "scenarios/runner/kept_seeds.h"
#include "scenarios/runner/options.h"
#include "scenarios/runner/progress.h"
#include "scenarios/runner/shrinking.h"
#include "scenarios/runner/totals.h"
#include "scenarios/runner/variation.h"
#include "scenarios/runner/workers.h"
#include "scenarios/scenario.h"
#include "sim/report/event_log.h"
#include "sim/world/machine.h"

namespace quorate::scenarios {
namespace {

using RealClock = std::chrono::steady_clock;

constexpr uint32_t kShrinkSeconds = 60;

// Log lines with virtual time and the name of the simulated process.
class VirtualLog final : public google::LogSink {
 public:
  void send(google::LogSeverity severity, const char*, const char* file,
            int line, const google::LogMessageTime&, const char* message,
            size_t size) override {
    std::string origin = "sim";
    if (const sim::Process* process = sim::RunningProcess()) {
      origin = absl::StrFormat(
          "%.6f %s",
          std::chrono::duration<double>(process->world().elapsed()).count(),
          process->name());
    }
    std::fprintf(stderr, "%c %s %s:%d] %.*s\n",
                 google::GetLogSeverityName(severity)[0], origin.c_str(), file,
                 line, static_cast<int>(size), message);
  }
};

// Discards the logs of the simulated processes unless `verbose` is set.
void InitLogging(bool verbose) {
  // Without TZ, every log line looks up the time zone, even a discarded one.
  setenv("TZ", "UTC0", 1);
  google::InitGoogleLogging("sim");
  for (auto severity : {google::INFO, google::WARNING, google::ERROR}) {
    google::SetLogDestination(severity, "");
  }
  FLAGS_stderrthreshold = google::FATAL;
  FLAGS_minloglevel = verbose ? google::INFO : google::FATAL;
  static VirtualLog& log = *new VirtualLog;
  if (verbose) google::AddLogSink(&log);
}

// After Ctrl-C, the current runs finish and the result is printed. A second
// Ctrl-C ends the program.
volatile std::sig_atomic_t interrupted = 0;
void OnInterrupt(int) {
  interrupted = 1;
  std::signal(SIGINT, SIG_DFL);
}

// `hash` is the trace's hash, and the number of events.
std::string HashLine(const std::string& scenario, uint64_t seed,
                     const std::string& extra_fault,
                     std::pair<uint64_t, uint64_t> hash) {
  return absl::StrFormat("%s\t%d%s%s\t%016x\t%d\n", scenario, seed,
                         extra_fault.empty() ? "" : "/", extra_fault,
                         hash.first, hash.second);
}

bool Write(const std::string& path, const std::string& text) {
  std::ofstream out(path);
  out << text;
  out.close();
  if (!out) std::perror(path.c_str());
  return !out.fail();
}

class Runner {
 public:
  // `hunt` is null without --hunt.
  Runner(const Options& options, std::vector<size_t> scenarios,
         uint64_t first_seed, HuntFile* hunt = nullptr)
      : options_(options),
        hunt_(hunt),
        first_seed_(first_seed),
        agenda_(scenarios, options, first_seed),
        scenarios_(std::move(scenarios)),
        progress_(stderr, [this] { return totals_.Line(Elapsed()); }) {}

  int Run() {
    std::signal(SIGINT, &OnInterrupt);
    if (options_.seed) PrintPlans();
    if (options_.jobs == 0u) {
      while (const std::optional<Job> job = Next()) {
        Done(RunJob(*job, options_, options_.one_run() && options_.shows()));
        progress_.Tick();
      }
    } else {
      Workers workers(static_cast<int>(Jobs()), options_);
      workers.Run([this] { return Next(); },
                  [this](const Result& result) { Done(result); },
                  [this] { progress_.Tick(); });
    }
    progress_.Clear();
    if (options_.shows() && !options_.one_run()) ShowFirstFailure();
    const bool written = !options_.hashes || WriteHashes();
    if (!recorded_.ok()) absl::FPrintF(stderr, "%s\n", recorded_.message());
    ShrinkFirstFailure();
    PrintResult();
    const int code = ExitCodeOf(totals_.worst());
    // A hunt is judged by its file, which may lack the failure.
    return (code == 0 && !written) || !recorded_.ok() ? kExitUsage : code;
  }

 private:
  double Elapsed() const {
    return std::chrono::duration<double>(RealClock::now() - began_).count();
  }

  void PrintPlans() const {
    for (const size_t i : scenarios_) {
      const Scenario& scenario = All()[i];
      if (!scenario.draw) continue;
      const auto plan = PlanOf(scenario, *options_.seed, options_);
      if (!plan.ok()) continue;  // Already reported.
      absl::FPrintF(stderr, "The plan of %s with seed %d: %s\n", scenario.name,
                    *options_.seed, plan->ToString());
    }
  }

  size_t Jobs() const {
    if (options_.one_run()) return std::min<size_t>(scenarios_.size(), Cores());
    return options_.jobs.value_or(static_cast<uint32_t>(Cores()));
  }

  static size_t Cores() {
    return std::max(1u, std::thread::hardware_concurrency());
  }

  std::optional<Job> Next() {
    const bool over = options_.minutes && Elapsed() >= *options_.minutes * 60.0;
    if (interrupted != 0 || over || !recorded_.ok()) agenda_.Stop();
    std::optional<Job> job = agenda_.Next();
    while (job && hunt_ != nullptr && hunt_->Has(*job)) job = agenda_.Next();
    if (job) ++under_way_[job->scenario];
    PrintFinished();
    return job;
  }

  void Done(const Result& result) {
    --under_way_[result.job.scenario];
    totals_.Add(result);
    if (hunt_ != nullptr && recorded_.ok()) recorded_ = hunt_->Append(result);
    if (options_.hashes) {
      const Job& job = result.job;
      hashes_[{job.scenario, job.seed, job.extra_fault}] = {result.trace_hash,
                                                            result.events};
    }
    if (result.ending != Ending::kPassed) {
      progress_.Clear();
      PrintFailure(result);
      if (!options_.keep_going) agenda_.Drop(result.job.scenario);
    } else {
      agenda_.Passed(result);
    }
    PrintFinished();
  }

  uint32_t ShrinkSeconds() const {
    return options_.shrink_seconds.value_or(options_.seed ? 0 : kShrinkSeconds);
  }

  // The failure that will be shrunk gets its whole report only then.
  void PrintFailure(const Result& result) {
    const Scenario& scenario = All()[result.job.scenario];
    if (to_shrink_ || !scenario.draw || ShrinkSeconds() == 0) {
      absl::FPrintF(stderr, "%s\n", result.report);
      return;
    }
    to_shrink_ = result;
    absl::FPrintF(stderr, "%s failed with seed %d, and will be shrunk: %s\n",
                  scenario.name, result.job.seed,
                  result.cause.substr(0, result.cause.find('\n')));
  }

  // Prints a line for each finished scenario, in order.
  void PrintFinished() {
    while (printed_ < scenarios_.size()) {
      const size_t scenario = scenarios_[printed_];
      if (!agenda_.Past(scenario) || under_way_[scenario] > 0) return;
      ++printed_;
      if (options_.json || totals_.by_scenario().count(scenario) == 0) continue;
      progress_.Clear();
      std::printf("%s\n", totals_.ScenarioLine(scenario).c_str());
      std::fflush(stdout);
    }
  }

  void ShrinkFirstFailure() {
    if (!to_shrink_) return;
    const uint32_t seconds = ShrinkSeconds();
    std::fprintf(stderr, "Shrinking the failure for at most %u s\n", seconds);
    std::fprintf(
        stderr, "%s\n",
        ShrinkFailure(
            *to_shrink_, options_, std::chrono::seconds(seconds),
            [this] { progress_.Tick(); }, [] { return interrupted == 0; })
            .c_str());
  }

  // Reruns the first failure to write the requested files.
  void ShowFirstFailure() {
    if (totals_.failures().empty()) {
      std::fprintf(stderr, "nothing has failed: there is nothing to show\n");
      return;
    }
    const Job job = totals_.LowestFailure();
    Options again = options_;
    again.seed = job.seed;
    again.extra_fault = job.extra_fault;
    std::optional<Job> next = job;
    Workers worker(1, again);
    worker.Run([&] { return std::exchange(next, std::nullopt); },
               [](const Result&) {}, [] {});
  }

  bool WriteHashes() const {
    std::string lines;
    for (const auto& [run, hash] : hashes_) {
      const auto& [scenario, seed, fault] = run;
      lines += HashLine(All()[scenario].name, seed, fault, hash);
    }
    return Write(*options_.hashes, lines);
  }

  void PrintResult() const {
    if (options_.json) {
      std::printf("%s", totals_.Json(Elapsed(), first_seed_, options_).c_str());
      return;
    }
    std::printf("%s", totals_.ToleratedTable().c_str());
    std::printf("%s", totals_.StepsLine().c_str());
    if (!options_.one_run()) {
      std::printf("%s\n", totals_.Line(Elapsed()).c_str());
    }
    std::printf("%s\n", totals_.Verdict().c_str());
  }

  const Options& options_;
  HuntFile* const hunt_;
  absl::Status recorded_;  // Whether the hunt's file has every finished run.
  const uint64_t first_seed_;
  const RealClock::time_point began_ = RealClock::now();
  Agenda agenda_;
  const std::vector<size_t> scenarios_;
  Totals totals_;
  std::optional<Result> to_shrink_;
  Progress progress_;
  std::map<size_t, int> under_way_;
  size_t printed_ = 0;
  // By scenario, seed and extra fault: the trace's hash, and events.
  std::map<std::tuple<size_t, uint64_t, std::string>,
           std::pair<uint64_t, uint64_t>>
      hashes_;
};

std::optional<std::string> Read(const std::string& path) {
  std::ifstream in(path);
  std::ostringstream text;
  text << in.rdbuf();
  if (in) return text.str();
  std::fprintf(stderr, "cannot read %s\n", path.c_str());
  return std::nullopt;
}

int Diff(const std::string& files) {
  const std::pair<std::string, std::string> both = absl::StrSplit(files, ',');
  const auto first = Read(both.first);
  const auto second = Read(both.second);
  if (!first || !second) return kExitUsage;
  const auto difference = sim::FirstDifference(*first, *second);
  std::printf("%s", difference.value_or("no difference\n").c_str());
  return ExitCodeOf(difference ? Ending::kNotDeterministic : Ending::kPassed);
}

// Checked up front, so that hours of runs do not end in a write error.
bool CanWrite(const std::string& path) {
  if (std::FILE* fresh = std::fopen(path.c_str(), "wx")) {
    return std::fclose(fresh) == 0 && std::remove(path.c_str()) == 0;
  }
  std::FILE* file = std::fopen(path.c_str(), "a");
  if (file != nullptr) return std::fclose(file) == 0;
  std::fprintf(stderr, "cannot write %s: %s\n", path.c_str(),
               std::strerror(errno));
  return false;
}

int RunKeptSeeds(const Options& options) {
  const std::string& path = options.seeds_file;
  if (options.hashes && !CanWrite(*options.hashes)) return kExitUsage;
  const auto text = Read(path);
  if (!text) return kExitUsage;
  const auto kept = ParseKeptSeeds(*text);
  if (!kept.ok()) {
    std::fprintf(stderr, "%s: %s\n", path.c_str(),
                 std::string(kept.status().message()).c_str());
    return kExitUsage;
  }
  int failed = 0;
  Ending worst = Ending::kPassed;
  std::string hashes;
  for (const KeptSeed& one : *kept) {
    const Outcome outcome = RunKeptSeed(one);
    hashes += HashLine(one.scenario, one.seed,
                       one.extra_fault ? ToString(*one.extra_fault) : "",
                       {outcome.trace_hash, outcome.events});
    if (!outcome.failure) continue;
    ++failed;
    worst = std::max(worst, EndingOf(outcome));
    std::fprintf(stderr, "%sIt was kept because: %s\n",
                 outcome.failure->c_str(), one.why.c_str());
  }
  std::printf("%d passed, %d failed\n", static_cast<int>(kept->size()) - failed,
              failed);
  const bool written = !options.hashes || Write(*options.hashes, hashes);
  return written || failed > 0 ? ExitCodeOf(worst) : kExitUsage;
}

// Returns the time in milliseconds, so that each invocation gets new seeds.
uint64_t FreshSeed() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

std::vector<size_t> ScenariosOf(const Options& options) {
  std::string wanted = options.scenario;
  if (wanted.empty()) {
    const bool scripted = options.list || !options.extra_fault.empty();
    wanted = scripted ? "all" : "Swarm.";
  }
  std::vector<size_t> scenarios;
  for (size_t i = 0; i < All().size(); ++i) {
    const bool fits = options.extra_fault.empty() || All()[i].script;
    if (fits && Chosen(All()[i].name, wanted)) scenarios.push_back(i);
  }
  return scenarios;
}

// Names a scenario that contains `wanted` in any case, or returns "".
std::string Suggestion(const std::string& wanted) {
  for (const Scenario& scenario : All()) {
    const size_t at = absl::AsciiStrToLower(scenario.name)
                          .find(absl::AsciiStrToLower(wanted));
    if (at == std::string::npos) continue;
    return absl::StrCat(
        "try '",
        at == 0 ? scenario.name.substr(0, wanted.size()) : scenario.name,
        "'; ");
  }
  return "";
}

// The first sentence of the comment above the scenario, or else of the one that
// opens its file. Empty unless the working directory is the source tree.
std::string DescriptionOf(const Scenario& scenario) {
  std::ifstream source(scenario.file);
  std::string opening, comment, line;
  bool is_opening = true;
  for (int number = 1; number < scenario.line && std::getline(source, line);
       ++number) {
    if (absl::StartsWith(line, "//")) {
      (is_opening ? opening : comment) += line.substr(2);
      continue;
    }
    is_opening = false;
    // The definition itself may have several lines.
    if (line.empty() || line.back() == ';' || line == "}") comment.clear();
  }
  const std::string text = (comment.empty() ? opening : comment) + " ";
  const size_t end = text.find(". ");
  return std::string(absl::StripAsciiWhitespace(
      text.substr(0, end == std::string::npos ? end : end + 1)));
}

void PrintName(const Scenario& scenario, bool describes) {
  const std::string text = describes ? DescriptionOf(scenario) : "";
  std::printf("%s%s%s\n", scenario.name.c_str(), text.empty() ? "" : "\n    ",
              text.c_str());
}

absl::Status CheckHuntFlags(const Options& options) {
  const auto refuse = absl::InvalidArgumentError;
  if (options.shard && (!options.hunt || options.first_seed))
    return refuse("--shard needs --hunt, and excludes --first_seed");
  if (options.shard > kMaxShard)
    return refuse(absl::StrCat("--shard is at most ", kMaxShard));
  if (!options.hunt && !options.report) return absl::OkStatus();
  if (options.hunt && options.report)
    return refuse("give --hunt and --report in separate commands");
  if (options.seed || !options.set.empty() || !options.extra_fault.empty() ||
      !options.seeds_file.empty() || options.check_determinism) {
    return refuse(
        "a hunt's runs must replay from their seeds alone; use ./dev sim for "
        "--seed, --set, --extra_fault, --seeds_file or --check_determinism");
  }
  if (options.report &&
      (!options.scenario.empty() || options.json || options.list ||
       options.shows() || options.hashes || options.minutes ||
       options.first_seed || options.seeds != Options().seeds)) {
    return refuse(
        "--report chooses no runs and writes no files; give such flags to the "
        "replay commands that it prints");
  }
  if (options.hunt &&
      (options.commit.empty() ||
       options.commit.find_first_of("\t\n") != std::string::npos))
    return refuse("--hunt needs --commit with one word; ./dev hunt gives it");
  return absl::OkStatus();
}

int Hunt(Options options, const std::vector<size_t>& scenarios) {
  absl::StatusOr<HuntFile> file = HuntFile::Open(*options.hunt, options.commit);
  if (!file.ok()) {
    absl::FPrintF(stderr, "%s\n", file.status().message());
    return kExitUsage;
  }
  options.keep_going = true;
  options.shrink_seconds = options.shrink_seconds.value_or(0);
  const uint64_t first_seed = options.first_seed.value_or(
      FirstSeedOfShard(options.commit, options.shard.value_or(0)));
  absl::FPrintF(
      stderr, "Hunting from seed %d. %s already has %d runs of commit %s.\n",
      first_seed, *options.hunt, file->earlier_runs(), options.commit);
  const int code = Runner(options, scenarios, first_seed, &*file).Run();
  if (file->worst_earlier() == Ending::kPassed) return code;
  absl::FPrintF(stderr,
                "Earlier runs of this commit have failed; see them with:\n"
                "  ./dev hunt --report %s\n",
                *options.hunt);
  return code != 0 ? code : ExitCodeOf(file->worst_earlier());
}

int Main(const Options& options) {
  if (options.diff) return Diff(*options.diff);
  if (options.report) {
    return ReportHunts(
        options,
        std::chrono::seconds(options.shrink_seconds.value_or(kShrinkSeconds)));
  }
  if (!options.seeds_file.empty()) return RunKeptSeeds(options);
  const std::vector<size_t> scenarios = ScenariosOf(options);
  if (scenarios.empty()) {
    std::fprintf(stderr,
                 "no scenario is called '%s'; %s--list shows them all\n"
                 "A new file's name must end with _scenarios.cc.\n",
                 options.scenario.c_str(),
                 Suggestion(options.scenario).c_str());
    return kExitUsage;
  }
  if (options.seeds == 0) {
    std::fprintf(stderr, "--seeds=0 would run nothing\n");
    return kExitUsage;
  }
  if (options.one_run() && options.shows() && scenarios.size() > 1) {
    std::fprintf(stderr, "a file shows one run: name one scenario\n");
    return kExitUsage;
  }
  if (const absl::Status fits = CheckVariation(options, scenarios);
      !fits.ok()) {
    std::fprintf(stderr, "%s\n", std::string(fits.message()).c_str());
    return kExitUsage;
  }
  if (options.list) {
    // Programs that read the list get only the names.
    const bool describes = options.verbose || isatty(STDOUT_FILENO) != 0;
    for (size_t i : scenarios) PrintName(All()[i], describes);
    return 0;
  }
  for (const auto& path :
       {options.trace, options.html, options.events, options.hashes}) {
    if (path && !CanWrite(*path)) return kExitUsage;
  }
  if (options.hunt) return Hunt(options, scenarios);
  const uint64_t first_seed =
      options.first_seed.value_or(options.minutes ? FreshSeed() : 1);
  if (options.minutes && !options.seed) {
    std::fprintf(stderr, "the first seed is %llu\n",
                 static_cast<unsigned long long>(first_seed));
  }
  return Runner(options, scenarios, first_seed).Run();
}

// "--seed 7" as "--seed=7": the runner takes nothing but flags.
std::vector<std::string> Joined(const std::vector<std::string>& arguments) {
  std::vector<std::string> joined;
  for (const std::string& argument : arguments) {
    const bool value = !joined.empty() && !absl::StartsWith(argument, "-") &&
                       !absl::StrContains(joined.back(), '=');
    if (value) {
      absl::StrAppend(&joined.back(), "=", argument);
    } else {
      joined.push_back(argument);
    }
  }
  return joined;
}

}  // namespace

int RunnerMain(const std::vector<std::string>& arguments) {
  Options options;
  flags::FlagSet flags(SimProgram());
  AddFlags(options, flags);
  absl::Status loaded = flags.Load({.arguments = Joined(arguments)});
  if (loaded.ok()) loaded = CheckHuntFlags(options);
  if (!loaded.ok()) {
    std::fprintf(stderr, "%s\nTry --help.\n",
                 std::string(loaded.message()).c_str());
    return kExitUsage;
  }
  if (flags.help_requested()) {
    std::printf("%s", flags.HelpText().c_str());
    return 0;
  }
  options.narrates =
      options.one_run() && !options.json && ScenariosOf(options).size() == 1;
  InitLogging(options.verbose);
  return Main(options);
}

}  // namespace quorate::scenarios
