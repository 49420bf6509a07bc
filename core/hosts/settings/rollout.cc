#include "core/hosts/settings/rollout.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::settings {
namespace {

constexpr int kMaxKeptChanges = 20;
// A host that has lost the leader has ended its trial by then.
constexpr io::Duration kMaxSilentTurn = std::chrono::minutes(3);
// The masters notice a power cut at most this much later than a silence of
// mesos-renew.
constexpr io::Duration kMaxPingDelay = std::chrono::seconds(20);
constexpr io::Duration kFirstRetry = std::chrono::seconds(30);
constexpr uint32_t kMaxDoublings = 7;

bool IsIn(const Stored& stored, Change::State state) {
  const Change* change = RunningChange(stored);
  return change != nullptr && change->state() == state;
}

const std::string& WantedText(const Stored& stored) {
  return IsIn(stored, Change::APPLYING) ? RunningChange(stored)->values()
                                        : stored.values();
}

Stored WithState(Stored stored, Change::State state,
                 const std::string& error = "") {
  Change& change = *stored.mutable_changes()->rbegin();
  change.set_state(state);
  if (!error.empty()) change.set_error(error);
  if (state == Change::DONE) stored.set_values(change.values());
  if (state == Change::DONE || state == Change::FAILED) change.clear_values();
  if (state == Change::APPLYING) stored.clear_failures();
  return stored;
}

// Returns why the host must not restart now, or an empty string. One or two
// masters have no quorum to spare at any time, and accept the pause.
std::string RestartObstacle(const Survey& survey, const HostState& host,
                            const Values& wanted) {
  for (const std::string& program :
       ChangedPrograms(ParseValues(host.report.values()), wanted)) {
    if (!FindProgram(program)->has_log || !host.Runs(program)) continue;
    size_t masters = 0;
    std::vector<std::string> down;
    for (const auto& [name, other] : survey.hosts) {
      if (!other.is_master) continue;
      ++masters;
      if (!survey.Answers(other) || !other.Runs(program)) down.push_back(name);
    }
    if (masters > 2 && masters - down.size() == masters / 2 + 1) {
      return absl::StrCat(
          "a restart of ", FindProgram(program)->unit,
          " would cost its quorum, because it does not report from ",
          down.front(), "; start it and mesos-renew there, or run ",
          problems::Advice(problems::Remedy::kRemoveDeadHost, down.front()));
    }
  }
  return "";
}

// Returns why the running change must fail, or an empty string.
std::string MissingHosts(const Stored& stored, const Survey& survey) {
  const bool moves = MarathonPort(ParseValues(stored.values())) !=
                     MarathonPort(ParseValues(RunningChange(stored)->values()));
  bool any_master = false;
  for (const auto& [name, host] : survey.hosts) {
    if (!host.is_master) continue;
    any_master |= survey.Answers(host);
    // Its replica would know none of the new addresses.
    if (moves && !(survey.Answers(host) && host.Runs("marathon")))
      return absl::StrCat(
          "Marathon moves only while it runs on all master hosts; start it and "
          "mesos-renew on ",
          name);
  }
  return any_master ? "" : "no master host reports; start mesos-renew";
}

// A host that runs without mesos-renew would not get the change.
struct SilentHosts {
  bool any = false;
  std::string error;  // Is empty while they may yet report, or prove to be off.
};

SilentHosts FindSilentHosts(const Stored& stored, const Survey& survey) {
  const Values before = ParseValues(stored.values());
  const Values after = ParseValues(RunningChange(stored)->values());
  SilentHosts silent;
  for (const auto& [name, host] : survey.hosts) {
    if (!host.up_since || survey.Answers(host)) continue;
    const Values wanted = ValuesOfHost(after, name, host.is_master);
    if (host.heard ? host.report.values() == ValuesText(wanted)
                   : wanted.empty() &&
                         ValuesOfHost(before, name, host.is_master).empty())
      continue;
    silent.any = true;
    const io::Instant since =
        std::max({*host.up_since, host.heard.value_or(survey.elected),
                  survey.stored_at});
    if (survey.now - since > survey.wait_limit + kMaxPingDelay) {
      silent.error = name +
                     " runs, but its mesos-renew does not report; start that "
                     "there, or see 'journalctl -u mesos-renew'";
    }
  }
  return silent;
}

std::optional<Stored> EndTurn(Stored stored, const Survey& survey) {
  const std::string name = stored.turn();
  const auto host = survey.hosts.find(name);
  std::string error = "it stopped answering during its turn";
  if (host != survey.hosts.end()) {
    if (host->second.report.finished() == stored.turn_id()) {
      error = host->second.report.error();
    } else if (survey.now - host->second.heard.value_or(survey.elected) <
               kMaxSilentTurn + survey.wait_limit) {
      return std::nullopt;
    }
  }
  stored.clear_turn();
  stored.clear_turn_id();
  auto& failures = *stored.mutable_failures();
  Failure failure;
  if (const auto known = std::ranges::find(failures, name, &Failure::host);
      known != failures.end()) {
    failure = *known;
    failures.erase(known);
  }
  if (error.empty()) return stored;
  if (IsIn(stored, Change::APPLYING))
    return WithState(stored, Change::UNDOING, absl::StrCat(name, ": ", error));
  failure.set_host(name);
  failure.set_error(error);
  failure.set_attempts(failure.attempts() + 1);
  *failures.Add() = failure;
  return stored;
}

std::optional<Stored> EndChecks(const Stored& stored, const Survey& survey) {
  bool waits = false;
  for (const auto& [name, host] : survey.hosts) {
    if (!survey.Answers(host)) continue;
    if (host.report.finished() != RunningChange(stored)->id()) {
      if (survey.now - survey.stored_at > kMaxSilentTurn + survey.wait_limit)
        return WithState(stored, Change::FAILED,
                         name +
                             " does not finish its check; see 'journalctl -u "
                             "mesos-renew' there");
      waits = true;
    } else if (!host.report.error().empty()) {
      return WithState(stored, Change::FAILED,
                       absl::StrCat(name, ": ", host.report.error()));
    }
  }
  if (waits) return std::nullopt;
  std::string missing = MissingHosts(stored, survey);
  if (const SilentHosts silent = FindSilentHosts(stored, survey);
      missing.empty() && silent.any) {
    if (silent.error.empty()) return std::nullopt;
    missing = silent.error;
  }
  return WithState(stored, missing.empty() ? Change::APPLYING : Change::FAILED,
                   missing);
}

bool AwaitsRetry(const Stored& stored, const Survey& survey,
                 const std::string& name) {
  const auto failure =
      std::ranges::find(stored.failures(), name, &Failure::host);
  return failure != stored.failures().end() &&
         survey.now - survey.stored_at <
             kFirstRetry *
                 (1 << std::min(failure->attempts() - 1, kMaxDoublings));
}

// Agents come first, where a failure costs least, and the leader last.
std::optional<Stored> BeginTurn(Stored stored, const Survey& survey,
                                uint64_t id) {
  const Values all = ParseValues(WantedText(stored));
  const bool applying = IsIn(stored, Change::APPLYING);
  std::string obstacle = applying ? MissingHosts(stored, survey) : "";
  std::set<std::pair<int, std::string>> ready;
  for (const auto& [name, host] : survey.hosts) {
    const Values wanted = ValuesOfHost(all, name, host.is_master);
    if (!survey.Answers(host) || host.report.values() == ValuesText(wanted) ||
        AwaitsRetry(stored, survey, name))
      continue;
    // A removal waits for a change, and all other restarts wait for a removal.
    if (host.is_master && survey.master_leaves &&
        RunningChange(stored) == nullptr)
      continue;
    const std::string own = RestartObstacle(survey, host, wanted);
    if (own.empty()) ready.emplace(host.is_master + host.leads, name);
    if (obstacle.empty()) obstacle = own;
  }
  if (!ready.empty() && (!applying || MissingHosts(stored, survey).empty())) {
    stored.set_turn(ready.begin()->second);
    stored.set_turn_id(id);
    return stored;
  }
  // A program that has lost an election is back within this time.
  if (RunningChange(stored) == nullptr ||
      (!obstacle.empty() && survey.now - survey.stored_at < survey.wait_limit))
    return std::nullopt;
  if (!applying) return WithState(stored, Change::FAILED);
  if (const SilentHosts silent = FindSilentHosts(stored, survey);
      obstacle.empty() && silent.any) {
    if (silent.error.empty()) return std::nullopt;
    obstacle = silent.error;
  }
  return WithState(stored, obstacle.empty() ? Change::DONE : Change::UNDOING,
                   obstacle);
}

}  // namespace

bool HostState::Runs(const std::string& program) const {
  const auto flag = flags.lower_bound(program + ".");
  return flag != flags.end() && flag->first.starts_with(program + ".");
}

const Change* RunningChange(const Stored& stored) {
  if (stored.changes().empty()) return nullptr;
  const Change& last = *stored.changes().rbegin();
  return last.state() == Change::DONE || last.state() == Change::FAILED
             ? nullptr
             : &last;
}

absl::StatusOr<Stored> BeginChange(Stored stored, const Change& change) {
  if (const Change* running = RunningChange(stored)) {
    if (running->values() == change.values()) return stored;
    return absl::FailedPreconditionError(
        absl::StrCat("Another change is under way (", running->summary(),
                     "); try again when 'mesos settings' no longer shows it"));
  }
  if (stored.changes_size() >= kMaxKeptChanges)
    stored.mutable_changes()->DeleteSubrange(0, 1);
  *stored.add_changes() = change;
  return WithState(std::move(stored), Change::CHECKING);
}

std::optional<Stored> NextStep(const Stored& stored, const Survey& survey,
                               uint64_t id) {
  if (stored.has_turn()) return EndTurn(stored, survey);
  // A new leader cannot tell yet which hosts are off.
  if (survey.now - survey.elected < survey.wait_limit &&
      !std::ranges::all_of(
          survey.hosts,
          [](const auto& host) { return host.second.heard.has_value(); }))
    return std::nullopt;
  return IsIn(stored, Change::CHECKING) ? EndChecks(stored, survey)
                                        : BeginTurn(stored, survey, id);
}

Order OrderFor(const Stored& stored, const std::string& name,
               const HostState& host) {
  Order order;
  order.set_flags_hash(host.flags_hash);
  const auto give = [&](uint64_t id, const std::string& all) {
    order.set_id(id);
    order.set_values(
        ValuesText(ValuesOfHost(ParseValues(all), name, host.is_master)));
  };
  if (stored.turn() == name) {
    give(stored.turn_id(), WantedText(stored));
  } else if (IsIn(stored, Change::CHECKING)) {
    give(RunningChange(stored)->id(), RunningChange(stored)->values());
    order.set_only_check(true);
  }
  if (!host.is_master || !host.report.has_values()) return order;
  std::set<uint32_t> ports;
  for (const std::string* text :
       {&stored.values(), &WantedText(stored), &host.report.values()})
    ports.insert(MarathonPort(ParseValues(*text)));
  order.mutable_marathon_ports()->Add(ports.begin(), ports.end());
  return order;
}

}  // namespace quorate::settings
