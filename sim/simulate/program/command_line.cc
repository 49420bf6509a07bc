#include "sim/simulate/program/command_line.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/flags/flags.h"
#include "io/status_macros.h"

namespace quorate::whatif {

const char kUsage[] = R"(usage: mesos simulate FILE [events] [flags]

example: mesos simulate cluster.jsonl --lose=host2
         mesos simulate cluster.jsonl --each=hostname

Rehearses events on a copy of the cluster in FILE, which 'mesos export' writes.
The real master, Marathon and Chronos run in virtual time; no server is asked.

events, which happen in the given order and may be repeated
  --lose=HOSTS        HOSTS is a list such as node7,rack:3,@zone:eu-1
  --drain=HOSTS       as 'mesos drain' does
  --lose-masters=N    the leader first
  --add=HOST=N        N empty copies of a host; node7=2,rack:9 changes rack
  --deploy=FILES      as 'mesos deploy' does, with any --var=NAME=VALUE
  --scale=SERVICE=N
  --quota=ROLE=LIMITS such as dev=cpus:10,mem:4096 or dev=none
  --wait=TIME         lets time pass, such as 10mins, or 1days for jobs
  --events=FILE       a YAML or JSON list of the above: "- lose: rack:3"

flags
  --each=FIELD        after the events, tries the loss of each value of an
                      attribute, of hostname or of @zone; a last --wait follows
                      each loss
  --minimum=RULES     the healthy instances to keep: 50%,/shop/db=2 (1)
  --start-time=TIME   for an instance to start (as in the export, or 5secs)
  --health-time=TIME  from then until it is healthy (as in the export, or
                      10secs)
  --run-time=TIME     for a run of a job (as in the export, or 1mins)
  --limit=TIME        for the cluster to come to rest after the events (2hrs)
  --seeds=N           runs that give the ranges (3, or 1 with --each); status 0
                      takes up to 20
  --seed=N            the first of them (1)
  --parallel=N        simulations at a time (one for each processor)
  --json              prints the report as JSON
  --html=FILE         also writes a page with timelines

exit status
  0  every service keeps its minimum, and everything recovers
  1  a file or an event cannot be used
  2  a wrong command line
  3  a service falls below its minimum
  4  every service keeps its minimum, but something does not recover
  5  unknown: a part was not simulated, or the result depends on a guess
)";

namespace {

constexpr int kMaxSeeds = 1000;

absl::Status CheckCount(const int& count) {
  if (count >= 1 && count <= kMaxSeeds) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("must be 1 to ", kMaxSeeds));
}

absl::Status CheckTime(const io::Duration& time) {
  if (time >= io::Duration::zero() && time <= kMaxWait) return absl::OkStatus();
  return absl::InvalidArgumentError("must be at most 31days");
}

// Takes the words and the flags that may be repeated, and returns the others.
absl::StatusOr<std::vector<std::string>> TakeOrdered(
    const std::vector<std::string>& arguments, CommandLine& line) {
  std::vector<std::string> rest;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (!argument.starts_with("-")) {
      if (std::exchange(line.export_file, argument).empty()) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("unexpected '", argument, "' after FILE"));
    }
    if (!argument.starts_with("--")) {
      rest.push_back(argument == "-h" ? "--help" : argument);
      continue;
    }
    std::pair<std::string, std::string> flag =
        absl::StrSplit(argument.substr(2), absl::MaxSplits('=', 1));
    auto& [name, value] = flag;
    absl::StrReplaceAll({{"-", "_"}}, &name);
    if (name == "json" || name == "help" || name == "version") {
      rest.push_back(argument);
      continue;
    }
    if (argument.find('=') == std::string::npos && i + 1 < arguments.size() &&
        !arguments[i + 1].starts_with("-")) {
      value = arguments[++i];
    }
    if (name == "events" ||
        std::ranges::count(EventReader::Names(), name) > 0) {
      line.events.push_back(flag);
    } else if (name != "var") {
      rest.push_back(absl::StrCat("--", name, "=", value));
    } else if (const size_t equals = value.find('='); equals != value.npos) {
      line.variables.values[value.substr(0, equals)] = value.substr(equals + 1);
    } else {
      return absl::InvalidArgumentError("--var needs NAME=VALUE");
    }
  }
  return rest;
}

}  // namespace

absl::StatusOr<CommandLine> ParseCommandLine(
    const std::vector<std::string>& arguments) {
  CommandLine line;
  const auto rest = TakeOrdered(arguments, line);
  RETURN_IF_ERROR(rest.status());
  flags::FlagSet flags({.name = "mesos simulate", .environment_prefix = ""});
  // The events are listed so that a misspelled one gets a suggestion.
  std::string taken;
  for (const auto& name : EventReader::Names()) flags.Add(&taken, name, "");
  flags.Add(&taken, "events", "");
  std::string minimum;
  std::optional<int> seeds;
  flags.Add(&line.each, "each", "");
  flags.Add(&minimum, "minimum", "");
  flags.Add(&line.options.times.start, "start_time", "").Check(CheckTime);
  flags.Add(&line.options.times.health, "health_time", "").Check(CheckTime);
  flags.Add(&line.options.times.run, "run_time", "").Check(CheckTime);
  flags.Add(&line.options.limit, "limit", "").Check(CheckTime);
  flags.Add(&seeds, "seeds", "").Check(CheckCount);
  flags.Add(&line.first_seed, "seed", "");
  flags.Add(&line.parallel, "parallel", "").Check(CheckCount);
  flags.Add(&line.json, "json", "");
  flags.Add(&line.html, "html", "");
  RETURN_IF_ERROR(flags.Load({.arguments = *rest}));
  line.help = flags.help_requested();
  line.version = flags.version_requested();
  if (line.help || line.version) return line;
  if (line.export_file.empty()) {
    return absl::InvalidArgumentError("FILE is missing");
  }
  if (line.events.empty() && !line.each) {
    return absl::InvalidArgumentError(
        "name an event such as --lose=HOST, or use --each=hostname");
  }
  absl::StatusOr<Minimum> rules = Minimum::Parse(minimum);
  RETURN_IF_ERROR(rules.status());
  line.options.minimum = *std::move(rules);
  line.seeds = seeds.value_or(line.each ? 1 : 3);
  return line;
}

}  // namespace quorate::whatif
