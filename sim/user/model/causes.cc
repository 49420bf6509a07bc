#include "sim/user/model/causes.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/client/causes.h"
#include "sim/user/model/observation.h"

namespace quorate::sim::stack::model {
namespace {

// The work that has failed, and what its codes name.
struct Failure {
  bool Saw(std::initializer_list<Condition> any_of) const {
    return m.evidence.Since(began, any_of, command.scope);
  }
  bool SawAtApp(std::initializer_list<Condition> any_of) const {
    return app.empty() ? Saw(any_of) : m.evidence.Since(began, any_of, app);
  }
  bool HadFault() const {
    return host.empty() ? !m.checks.IsCalmSince(began)
                        : m.checks.HasFaultAt(host);
  }
  bool HadServerFault() const { return m.checks.HasFaultAt(""); }
  bool NeedsLost() const;
  bool LacksHosts() const;
  bool ConcernsApp() const;

  Model& m;
  const CommandLine& command;
  io::Instant began;
  std::string app = {};
  std::string host = {};
};

// A command without a project may need any party. A lost agent that has a
// machine to itself explains the silence of no other host.
bool Failure::NeedsLost() const {
  const auto& lost = m.stack.faults.lasting();
  const bool is_elsewhere =
      lost && !host.empty() && lost->node->ip() != host &&
      std::ranges::count(m.stack.product.cluster.agents(), lost->node) > 0 &&
      m.stack.product.hosts.Beside(*lost->node).size() == 1;
  return !is_elsewhere && (Saw({Condition::kLostParty}) ||
                           (lost && command.Has(lost->node->ip().c_str())));
}

// The volume of a replica keeps the others off its host, even after that
// replica was scaled away.
bool Failure::LacksHosts() const {
  int needed = 0;
  for (const auto& [name, volume] : m.data.volumes) {
    if (name.starts_with(command.scope))
      needed = std::max(needed, volume.replica);
  }
  for (const Project& project : m.projects) {
    project.HasLately([&](const std::string& name, const Service& each) {
      if (project.IdOf(name).starts_with(command.scope) &&
          project.ReleaseOf(each).needs_own_host())
        needed = std::max(needed, each.replicas);
      return false;
    });
  }
  if (command.Is("drain|rebalance|volume restore")) return needed > 1;
  return command.Is("volume move") &&
         needed + (m.stack.faults.lasting() ? 1 : 0) >=
             std::ssize(m.stack.product.cluster.agents());
}

// An upgrade or a rollback is not judged by a service that it leaves alone, if
// that has worked and no other service needs it.
bool Failure::ConcernsApp() const {
  const Project& project = m.ProjectOf(app);
  const std::string name = NameOf(app);
  if (!command.Is("deploy|rollback") || project.requests.size() != 1 ||
      project.open_commands > 1 || app != project.IdOf(name) ||
      project.commits.empty() || project.is_group)
    return true;
  return project.requests.front().services.contains(name) || name == "db" ||
         IsOneShot(name) || project.changing.contains(name) ||
         project.history.rules.HasFailed(name);
}

bool IsHindered(const Failure& f) {
  return f.HadFault() || f.NeedsLost() || f.LacksHosts() ||
         f.Saw({Condition::kJobRun}) ||
         f.m.evidence.ShowsHindrance(f.began, f.command.scope);
}

bool LacksInstances(const Failure& f) {
  return f.HadFault() || f.NeedsLost() ||
         (f.Saw({Condition::kOtherWork, Condition::kDefect}) &&
          f.ConcernsApp());
}

bool LacksHost(const Failure& f) { return f.HadFault() || f.NeedsLost(); }

bool LacksRoom(const Failure& f) {
  return LacksHost(f) || f.LacksHosts() || f.Saw({Condition::kDrain});
}

bool WasOvertaken(const Failure& f) {
  return f.Saw({Condition::kOtherWork}) || f.HadServerFault();
}

bool HasFailedInstance(const Failure& f) {
  using enum Condition;
  return f.HadFault() || f.Saw({kNoSecret, kNoRegistry}) ||
         (f.SawAtApp({kDefect}) && f.ConcernsApp());
}

bool LacksServer(const Failure& f) {
  // A name without a slash may also be a job's.
  return f.HadServerFault() || f.NeedsLost() || LacksChronos(f.m) ||
         f.Saw({Condition::kNoRepository}) ||
         (f.command.Is("alerts test|alerts add") &&
          f.m.stack.product.webhook.refuses);
}

template <Condition kCondition>
bool Shows(const Failure& f) {
  return f.Saw({kCondition});
}

template <Condition kCondition>
bool ShowsOrLacksHost(const Failure& f) {
  return f.Saw({kCondition}) || LacksHost(f);
}

constexpr struct {
  const char* code;
  bool (*holds)(const Failure&);
} kCauses[] = {
    {client::kLockedCode, Shows<Condition::kDeployment>},
    {client::kTransferRunsCode, Shows<Condition::kTransfer>},
    {client::kDrainingCode, Shows<Condition::kDrain>},
    {client::kSupersededCode, WasOvertaken},
    {client::kCancelledCode, WasOvertaken},
    // The work has ended, or a host has returned, before the request came.
    {client::kTooLateCode, ShowsOrLacksHost<Condition::kOtherWork>},
    {client::kUnavailableCode, LacksServer},
    {client::kRepeatedCode, [](auto& f) { return f.HadServerFault(); }},
    {client::kSilentHostCode, LacksHost},
    {client::kUnconfirmedCode, LacksHost},
    {client::kNoBackupCode, [](auto& f) { return f.NeedsLost(); }},
    {client::kNoRoomCode, LacksRoom},
    {client::kNoImageCode, ShowsOrLacksHost<Condition::kNoRegistry>},
    {client::kNotRunningCode, LacksInstances},
    {client::kInstanceFailedCode, HasFailedInstance},
    {client::kCopyFailedCode, ShowsOrLacksHost<Condition::kNoRepository>},
    {client::kCopyFailedCode, Shows<Condition::kDrain>},
    {client::kUnfinishedCode, IsHindered},
    // These are from Marathon's admission.
    {"volumes-apart", Shows<Condition::kApart>},
    {"missing-secret", Shows<Condition::kNoSecret>},
    {"skipped-migration", LacksInstances},
    {"needed-replica", LacksInstances},
    {"constraints", LacksHost},
    {"full-disk", [](auto& f) { return f.HadFault(); }},
    {"host-port", ShowsOrLacksHost<Condition::kDrain>},
};

}  // namespace

CommandLine::CommandLine(Model& m, const std::string& line) : text(line) {
  std::vector<std::string> words = absl::StrSplit(line, ' ');
  std::erase_if(words, [](const auto& each) { return each.starts_with('-'); });
  words.resize(3);
  verb = words[0];
  subject = words[1];
  argument = words[2];
  if (Is("volume|secret|operations|user|team|registry|alerts")) {
    verb += " " + words[1];
    subject = std::exchange(argument, "");
  }
  if (absl::StrContains(subject, "news")) scope = "/news/";
  for (const Project& project : m.projects) {
    if (absl::StrContains(subject, project.name)) scope = project.IdOf("");
  }
}

bool CommandLine::Has(const char* words) const {
  return absl::StrContains(text, words);
}

bool CommandLine::Is(const char* verbs) const {
  return std::ranges::count(
             std::vector<absl::string_view>(absl::StrSplit(verbs, '|')),
             absl::string_view(verb)) > 0;
}

bool IsRefusal(const Exit& exit) {
  return exit.code == 1 && !exit.codes.contains(client::kUnavailableCode) &&
         !exit.codes.contains(client::kRepeatedCode) &&
         !exit.codes.contains(client::kCancelledCode);
}

bool IsExplained(Model& m, const CommandLine& command, const Codes& codes,
                 io::Instant began) {
  Failure failure = {m, command, began};
  for (absl::string_view code : codes) {
    if (absl::ConsumePrefix(&code, "app=")) failure.app = std::string(code);
    if (absl::ConsumePrefix(&code, "host=")) failure.host = std::string(code);
  }
  return std::ranges::any_of(kCauses, [&](const auto& cause) {
    return codes.contains(cause.code) && cause.holds(failure);
  });
}

}  // namespace quorate::sim::stack::model
