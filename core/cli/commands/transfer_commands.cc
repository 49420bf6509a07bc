#include "core/cli/commands/transfer_commands.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/volume_command.h"
#include "core/definitions/json/object.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/problems/volumes.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kTransferPoll = std::chrono::milliseconds(200);
constexpr io::Duration kTransferLineInterval = std::chrono::seconds(2);
constexpr io::Duration kTransferOutage = std::chrono::minutes(2);

// The flags that the verbs take, beside --detach and --wait.
const std::map<std::string, std::set<std::string>>& TransferVerbs() {
  static const auto* const verbs =
      new std::map<std::string, std::set<std::string>>{
          {"move", {"to", "instance", "all", "force"}},
          {"backup",
           {"instance", "repository", "secret", "password_file", "secret_env",
            "every", "keep", "before", "in", "live", "stop", "max_pause",
            "only", "force", "at", "all"}},
          {"restore",
           {"to", "instance", "all", "backup", "repository", "secret",
            "password_file", "secret_env", "as", "only", "force", "host_is_off",
            "lost"}},
          {"revert", {"copy", "force", "as", "only", "host_is_off"}},
          {"transfers", {}},
          {"backups", {}},
          {"cancel", {}},
          {"unschedule", {}}};
  return *verbs;
}

struct TransferFlags {
  void Declare(Session& session) {
    for (const char* name :
         {"to", "instance", "backup", "copy", "repository", "secret",
          "password_file", "before", "in", "as", "at"})
      session.AddFlag(&texts[name], name);
    session.AddListFlag(&secret_env, "secret_env");
    session.AddFlag(&every, "every");
    session.AddFlag(&keep, "keep");
    session.AddFlag(&max_pause, "max_pause");
    session.AddFlag(&host_is_off, "host_is_off");
    session.AddFlag(&all, "all");
    session.AddFlag(&lost, "lost");
    session.AddFlag(&force, "force");
    session.AddFlag(&detach, "detach");
    session.AddFlag(&wait, "wait");
    for (const char* name : {"live", "stop", "only"}) {
      session.AddFlag(&switches[name], name);
      for (const std::string& word : session.arguments()) {
        if (word.starts_with(absl::StrCat("--", name)) ||
            word == absl::StrCat("--no-", name))
          given_switches.insert(name);
      }
    }
  }

  std::set<std::string> Given() const {
    std::map<std::string, bool> set = {{"secret_env", !secret_env.empty()},
                                       {"every", every.has_value()},
                                       {"keep", keep.has_value()},
                                       {"max_pause", max_pause.has_value()},
                                       {"host_is_off", host_is_off},
                                       {"all", all.has_value()},
                                       {"lost", lost},
                                       {"force", force}};
    for (const auto& [name, text] : texts) set[name] = text.has_value();
    std::set<std::string> given = given_switches;
    for (const auto& [name, is_set] : set) {
      if (is_set) given.insert(name);
    }
    return given;
  }

  void WriteSettings(marathon::ObjectWriter& out) {
    for (const char* key : {"repository", "secret", "before", "in"})
      out.PutIfSet(key, texts[key]);
    out.PutIfSet("passwordFile", texts["password_file"])
        .PutIfSet("secretEnv", secret_env)
        .PutIfSet("keep", keep);
    if (every) out.Put("everySeconds", *every / std::chrono::seconds(1));
    out.PutIfSet("atSeconds", at_seconds);
    if (max_pause)
      out.Put("maxPauseSeconds", *max_pause / std::chrono::seconds(1));
    for (const std::string& name : given_switches)
      out.Put(name, switches[name]);
  }

  std::string Body(const std::string& kind) {
    return marathon::ObjectText([&](marathon::ObjectWriter& out) {
      out.Put("kind", kind);
      for (const char* key : {"to", "instance", "backup", "copy"})
        out.PutIfSet(key, texts[key]);
      out.PutIfSet("all", all);  // --no-all differs from leaving it out.
      if (force) out.Put("force", true);
      if (host_is_off) out.Put("hostIsOff", true);
      if (const auto& name = texts["as"])
        out.Put("as", marathon::ResolveId(*name));
      if (kind != "backup" && given_switches.erase("only") > 0)
        out.Put("only", switches["only"]);
      if (marathon::ObjectText([&](auto& trial) { WriteSettings(trial); }) ==
          "{}")
        return;
      marathon::ObjectWriter settings = out.Object("settings");
      WriteSettings(settings);
    });
  }

  std::map<std::string, std::optional<std::string>> texts;
  std::vector<std::string> secret_env;
  std::optional<io::Duration> every;
  std::optional<io::Duration> wait;
  std::optional<int> keep;
  std::optional<io::Duration> max_pause;
  // Marathon remembers these, so --no-NAME differs from leaving one out.
  std::map<std::string, bool> switches;
  std::set<std::string> given_switches;
  bool host_is_off = false;
  std::optional<bool> all;
  std::optional<int> at_seconds;
  bool lost = false;
  bool force = false;
  bool detach = false;
};

std::string TransfersPath(const std::string& id) {
  return absl::StrCat("/v2/quorate/transfers",
                      id == marathon::kRootId ? "" : client::IdPath(id));
}

// The restore of a service may turn to the volume of another replica.
const std::string& SubjectOf(const answers::Transfer& transfer) {
  return transfer.service().empty() ? transfer.volume() : transfer.service();
}

std::string TransferProgress(const answers::Transfer& transfer) {
  std::string text = transfer.step();
  if (transfer.bytes_done() == 0 && transfer.bytes_total() == 0) return text;
  absl::StrAppend(&text, ": ", transfer.bytes_done() >> 20);
  if (transfer.bytes_total() >= transfer.bytes_done())
    absl::StrAppend(&text, " of ", transfer.bytes_total() >> 20);
  return text + " MiB";
}

std::string TransferOutcome(Session& session, answers::Transfer t) {
  t.set_from(session.HostName(t.from()));
  t.set_to(session.HostName(t.to()));
  if (!t.service().empty()) t.set_volume(t.service());
  std::string text = t.volume();
  if (!t.companions().empty() && t.service().empty())
    absl::StrAppend(&text, " (with ", absl::StrJoin(t.companions(), ", "), ")");
  if (!t.undone_by().empty()) {
    absl::StrAppend(&text, " did not work on ", t.to(), " after the ", t.kind(),
                    ": ", t.error());
  } else if (!t.new_volumes().empty() && t.error().empty()) {
    absl::StrAppend(&text, " is unchanged; its ",
                    t.backup().empty() ? "copy" : "backup " + t.backup(),
                    " is now ", absl::StrJoin(t.new_volumes(), ", "), " on ",
                    t.to());
  } else if (t.switched()) {
    absl::StrAppend(
        &text,
        t.backup().empty() ? "" : ", from the backup " + t.backup() + ",",
        " is now on ", t.to(), t.error().empty() ? "" : ", but ", t.error(),
        ". Its former data stays on ", t.from(),
        t.kept_for_good() ? " until you delete it" : " for a time",
        problems::AdviceUnless(
            ObstaclesOfAgent(session, t.source_agent_id()), "; $ returns to it",
            problems::Remedy::kReturnToCopy, t.volume(), t.source()));
  } else if (t.error().empty()) {
    absl::StrAppend(&text, " has the new backup ",
                    t.backup().empty() ? t.id() : t.backup());
    if (t.paused_seconds() > 0) {
      absl::StrAppend(&text, " (paused for ",
                      std::lround(t.paused_seconds() * 1000), " ms)");
    }
  } else {
    absl::StrAppend(&text, " is unchanged; the ", t.kind(), " failed while ",
                    t.step(), ": ", t.error());
  }
  return Printable(text);
}

// Prints progress, and returns the list in which `transfer` has ended.
answers::TransferList FollowTransfer(Session& session,
                                     answers::Transfer& transfer,
                                     std::optional<io::Instant> deadline) {
  io::Clock& clock = session.environment().clock();
  io::Instant heard = clock.Now(), printed = heard;
  session.SetOngoingWork(absl::StrCat(
      "the transfer goes on without this command; ",
      problems::Advice(problems::Remedy::kListTransfers,
                       Printable(SubjectOf(transfer))),
      " shows it, and 'mesos operations' lists the ID that cancels it"));
  for (std::string line;; session.Sleep(kTransferPoll)) {
    if (deadline && clock.Now() > *deadline)
      session.Because({client::kUnfinishedCode})
          .Fail("the transfer goes on; see 'mesos volume transfers'",
                Session::kFailed);
    auto answer = session.AskMarathon<answers::TransferList>(
        {.target = TransfersPath(SubjectOf(transfer))});
    if (!answer.ok() && !client::IsDenied(answer.status()) &&
        clock.Now() - heard < kTransferOutage)
      continue;
    answers::TransferList list = session.Check(std::move(answer));
    heard = clock.Now();
    const auto found = std::ranges::find(list.transfers(), transfer.id(),
                                         &answers::Transfer::id);
    if (found == list.transfers().end())
      session.Because({client::kUnavailableCode})
          .Fail("Marathon has forgotten the transfer; see 'mesos volume list'");
    const bool is_due = found->step() != transfer.step() || line.empty() ||
                        heard - printed >= kTransferLineInterval;
    transfer = *found;
    if (HasEnded(transfer)) {
      session.SetOngoingWork("");
      return list;
    }
    if (!is_due || line == TransferProgress(transfer)) continue;
    line = TransferProgress(transfer);
    printed = heard;
    session.Progress(Printable(SubjectOf(transfer) + ": " + line));
  }
}

answers::TransferList StartTransfers(Session& session, const std::string& id,
                                     const std::string& body) {
  return session.Check(session.AskMarathon<answers::TransferList>(
      {.method = "POST",
       .target = TransfersPath(id),
       .headers = {{"Content-Type", "application/json"}},
       .body = body}));
}

// These come before any data is copied, so the user can still cancel.
void NoteFirstWarnings(Session& session, const answers::TransferList& started) {
  for (const answers::Transfer& transfer : started.transfers()) {
    for (const std::string& each : transfer.warnings())
      session.Note(Printable(each));
  }
}

// Follows NoteFirstWarnings. Returns the last list, and only if all have
// succeeded.
answers::TransferList AwaitTransfers(Session& session,
                                     answers::List<answers::Transfer> transfers,
                                     std::optional<io::Instant> deadline) {
  answers::TransferList last;
  std::vector<std::string> failures;
  for (answers::Transfer& transfer : transfers) {
    const answers::List<std::string> noted = transfer.warnings();
    last = FollowTransfer(session, transfer, deadline);
    for (const std::string& each : transfer.warnings()) {
      if (std::ranges::count(noted, each) == 0) session.Note(Printable(each));
    }
    session.Because(answers::ToVector(transfer.codes()));
    if (!transfer.undone_by().empty()) {
      failures.push_back(TransferOutcome(session, transfer));
      transfer.set_id(transfer.undone_by());
      last = FollowTransfer(session, transfer, deadline);
      failures.push_back("going back: " + TransferOutcome(session, transfer));
      continue;
    }
    if (transfer.state() == "succeeded") {
      session.Progress(TransferOutcome(session, transfer));
    } else {
      failures.push_back(TransferOutcome(session, transfer));
    }
  }
  if (!failures.empty())
    session.Fail(absl::StrJoin(failures, "\n"), Session::kFailed);
  return last;
}

std::optional<io::Instant> TransferDeadline(Session& session,
                                            std::optional<io::Duration> wait) {
  if (!wait) return std::nullopt;
  return session.environment().clock().Now() + *wait;
}

std::vector<std::string> TransferLines(const answers::TransferList& list) {
  if (list.transfers().empty()) return {"There are no transfers."};
  Table table({{"ID"}, {"KIND"}, {"VOLUME"}, {"FROM"}, {"TO"}, {"STATE"}});
  for (const answers::Transfer& t : list.transfers()) {
    std::vector<std::string> row = {
        t.id(),
        t.kind(),
        t.volume(),
        t.from(),
        t.to(),
        HasEnded(t)
            ? absl::StrCat(t.state(), t.error().empty() ? "" : ": ", t.error())
            : TransferProgress(t)};
    for (std::string& cell : row) cell = Printable(cell);
    table.Add(std::move(row));
  }
  return table.Lines();
}

std::string BackupScheduleText(const answers::Backups& backups) {
  if (backups.every_seconds() == 0) return "none";
  return absl::StrCat(
      "every ",
      flags::ValueToText(
          io::Duration(std::chrono::seconds(backups.every_seconds()))),
      !backups.has_at_seconds()
          ? ""
          : absl::StrFormat(" at %02d:%02d UTC", backups.at_seconds() / 3600,
                            backups.at_seconds() / 60 % 60),
      ", keeping ", backups.keep(),
      backups.scope().empty() || backups.scope() == backups.volume()
          ? ""
          : ", as all of " + backups.scope(),
      backups.stops_users() ? "; each backup stops its users" : "",
      backups.overdue() ? "; overdue" : "");
}

std::vector<std::string> VolumeBackupLines(const answers::TransferList& list) {
  if (list.backups().empty()) return {"No backups are known."};
  std::vector<std::string> lines;
  const auto add = [&](const char* label, const std::string& text) {
    if (!text.empty()) lines.push_back(Printable(label + text));
  };
  for (const answers::Backups& each : list.backups()) {
    add("", each.volume());
    add("  instance    ", each.instance_id());
    add("  with        ", absl::StrJoin(each.companions(), ", "));
    add("  repository  ", each.repository());
    add("  schedule    ", BackupScheduleText(each));
    add("  last error  ", each.last_error());
    for (const std::string& text : each.warnings()) add("  warning     ", text);
    for (const std::string& id : each.ids()) add("  backup      ", id);
  }
  return lines;
}

void RunPlainTransferVerb(Session& session, const std::string& verb,
                          const std::string& id) {
  http::Request request{.target = TransfersPath(id)};
  if (verb == "cancel" || verb == "unschedule") request.method = "DELETE";
  if (verb == "unschedule")
    request.target = "/v2/quorate/backup-schedules" + client::IdPath(id);
  const auto list =
      session.Check(session.AskMarathon<answers::TransferList>(request));
  session.Show(client::SourceOf(list),
               verb == "cancel" || verb == "transfers"
                   ? TransferLines(WithHostNames(session, list))
                   : VolumeBackupLines(list));
}

std::string VolumeOfCommand(Session& session, const std::string& verb,
                            const std::vector<std::string>& words, bool lost) {
  const std::string id = marathon::ResolveId(
      words.size() > 1 ? ExpandVolumeName(session, words[1]) : "");
  if (lost && words.size() > 1)
    session.FailUsage(
        "--lost takes no VOLUME, since it restores all lost ones");
  if (id == marathon::kRootId && !lost && verb != "transfers" &&
      verb != "backups")
    session.FailUsage("VOLUME is missing");
  return id;
}

// Exits with kFailed if a restore has left a volume out.
void FinishTransfers(Session& session, const std::string& verb,
                     const TransferFlags& flags,
                     const answers::TransferList& started) {
  for (const std::string& each : started.left_out())
    session.Note(Printable(each));
  NoteFirstWarnings(session, started);
  if (flags.lost && started.transfers().empty() && started.left_out().empty())
    return session.Show(client::SourceOf(started), {"No volume is lost."});
  answers::TransferList last = started;
  if (!flags.detach && !started.transfers().empty()) {
    last = AwaitTransfers(session, started.transfers(),
                          TransferDeadline(session, flags.wait));
  }
  if (verb == "backup" && !flags.detach && !started.transfers().empty() &&
      !last.backups().empty() && last.backups(0).every_seconds() > 0 &&
      !flags.Given().empty()) {
    session.Progress(absl::StrCat(
        flags.every ? "schedule: " : "schedule, which only --every changes: ",
        BackupScheduleText(last.backups(0))));
  }
  session.Show(client::SourceOf(last),
               flags.detach ? TransferLines(WithHostNames(session, started))
                            : std::vector<std::string>());
  if (verb == "restore" && !started.left_out().empty())
    session.Because({client::kNoBackupCode, client::kTransferRunsCode})
        .Exit(Session::kFailed);
}

// Only a cluster from 'mesos init' has a schedule, which not every user may
// see.
void AddClusterBackups(Session& session, Part& part) {
  if (!session.HasMaster()) return;
  const auto answer = session.MasterJson({.target = "/ui/backup-schedule"});
  if (!answer.ok() || !(*answer)["possible"].AsBool()) return;
  if (!(*answer)["scheduled"].AsBool()) {
    part.is_partial = true;
    part.summary += "; none of the cluster itself";
    part.details.emplace_back(
        "a restore also needs the cluster's projects, secrets and keys; run "
        "'mesos backup' with --every on a master host");
  } else if ((*answer)["recent"].AsBool()) {
    part.summary += "; the cluster's is recent";
  } else {
    part.health = Health::kDegraded;
    part.summary += "; the cluster's is overdue";
  }
}

}  // namespace

int ParseTimeOfDay(Session& session, const std::string& text) {
  if (text.empty()) return -1;
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 1));
  uint32_t hour = 0, minute = 0;
  if (!absl::SimpleAtoi(parts.first, &hour) || parts.second.size() != 2 ||
      !absl::SimpleAtoi(parts.second, &minute) || hour > 23 || minute > 59)
    session.FailUsage("--at takes a time of day in UTC, such as 03:30");
  return static_cast<int>(hour * 3600 + minute * 60);
}

bool IsTransferCommand(const std::vector<std::string>& arguments) {
  for (const std::string& word : arguments) {
    if (word == "list" || word == "show" || word == "delete") return false;
    if (word == "restore") {
      return std::ranges::any_of(arguments, [](const std::string& each) {
        return each.starts_with("--backup") || each.starts_with("--copy") ||
               each.starts_with("--repository") || each.starts_with("--as=") ||
               each == "--lost";
      });
    }
    if (TransferVerbs().contains(word)) return true;
  }
  return false;
}

void RunTransferCommand(Session& session) {
  TransferFlags flags;
  flags.Declare(session);
  const std::vector<std::string> words = session.Parse({kVolumeUsage, 1, 2});
  const std::string verb =
      words[0] == "restore" && flags.texts["copy"] ? "revert" : words[0];
  if (!TransferVerbs().contains(verb) || words[0] == "revert")
    session.FailUsage("the verb is unknown");
  const std::set<std::string>& allowed = TransferVerbs().at(verb);
  for (const std::string& name : flags.Given()) {
    if (!allowed.contains(name))
      session.FailUsage(absl::StrCat("--", name, " does not apply to ",
                                     verb == "revert" ? "--copy" : verb));
  }
  if (flags.detach + flags.wait.has_value() + allowed.empty() > 1)
    session.FailUsage(
        "move, backup and restore take either --detach or --wait");
  if (flags.lost && !flags.texts["backup"]) flags.texts["backup"] = "latest";
  if (const auto& at = flags.texts["at"]) {
    if (!flags.every) session.FailUsage("--at needs --every");
    flags.at_seconds = ParseTimeOfDay(session, *at);
  }
  if (verb == "restore" && !flags.texts["backup"])
    session.FailUsage("give --backup=ID or --backup=latest");
  const std::string id = VolumeOfCommand(session, verb, words, flags.lost);
  if (allowed.empty()) return RunPlainTransferVerb(session, verb, id);
  if (verb == "backup" &&
      flags.texts["repository"].value_or("").starts_with("/")) {
    session.Note(
        "the repository is a directory of the agent; unless it is a shared "
        "file system, it is lost with that host");
  }
  FinishTransfers(session, verb, flags,
                  StartTransfers(session, id, flags.Body(verb)));
}

absl::StatusOr<std::vector<answers::Volume>> VolumesOnAgent(
    Session& session, const std::string& agent_id) {
  ASSIGN_OR_RETURN(const auto list, session.AskMarathon<answers::VolumeList>(
                                        {.target = "/v2/quorate/volumes"}));
  std::vector<answers::Volume> volumes = answers::ToVector(list.volumes());
  std::erase_if(volumes, [&](const answers::Volume& each) {
    return each.agent_id() != agent_id;
  });
  return volumes;
}

bool IsFormerCopy(const answers::Volume& volume) {
  return volume.state() == "replaced" || volume.state() == "incomplete";
}

void MoveVolumesOff(Session& session, const std::string& agent_id,
                    std::optional<io::Duration> wait) {
  const auto deadline = TransferDeadline(session, wait);
  // One move may take several of them along.
  while (true) {
    const auto here = session.Check(VolumesOnAgent(session, agent_id));
    const auto next = std::ranges::find_if_not(here, IsFormerCopy);
    if (next == here.end()) return;
    const bool persistent = next->kind() == "persistent";
    const std::string& id = persistent ? next->app_id() : next->name();
    // An interrupted drain has left its move running.
    auto list = session.Check(session.AskMarathon<answers::TransferList>(
        {.target = TransfersPath(id)}));
    auto& moves = *list.mutable_transfers();
    moves.erase(std::remove_if(moves.begin(), moves.end(),
                               [](const auto& each) {
                                 return HasEnded(each) || each.kind() != "move";
                               }),
                moves.end());
    if (list.transfers().empty()) {
      TransferFlags flags;
      if (persistent) flags.texts["instance"] = next->instance_id();
      list = StartTransfers(session, id, flags.Body("move"));
    }
    NoteFirstWarnings(session, list);
    AwaitTransfers(session, list.transfers(), deadline);
  }
}

void AddVolumesPart(Session& session, Session::Client& marathon,
                    std::vector<Part>& parts) {
  const auto list = client::Decode<answers::VolumeList>(
      session.Send(marathon, {.target = "/v2/quorate/volumes?deleted=true"}));
  if (absl::IsNotFound(list.status()) || client::IsDenied(list.status()))
    return;
  if (!list.ok())
    return parts.push_back(
        {"volumes", Health::kDegraded, std::string(list.status().message())});
  bool degraded = false;
  std::vector<std::string> details;
  for (const answers::Volume& each : list->volumes()) {
    const auto problem = problems::ProblemOfVolume(each);
    if (!problem) continue;
    degraded |= problems::NeedsAttention(each);
    details.push_back(Printable(problem->summary + "; " + problem->remedy));
  }
  if (details.empty()) return;
  parts.push_back({"volumes", degraded ? Health::kDegraded : Health::kHealthy,
                   absl::StrCat(details.size(), " to look at"), details});
}

void AddBackupsPart(Session& session, Session::Client& marathon,
                    std::vector<Part>& parts) {
  const auto list = client::Decode<answers::TransferList>(
      session.Send(marathon, {.target = "/v2/quorate/transfers"}));
  // The original Marathon has no backups, and a user may lack the right.
  if (absl::IsNotFound(list.status()) || client::IsDenied(list.status()))
    return;
  if (!list.ok())
    return parts.push_back(
        {"backups", Health::kDegraded, std::string(list.status().message())});
  int scheduled = 0, overdue = 0, unsafe = 0, awaited = 0;
  std::vector<std::string> details;
  for (const answers::Backups& each : list->backups()) {
    if (each.every_seconds() == 0) continue;
    ++scheduled;
    overdue += each.overdue();
    unsafe += each.same_disk() || each.second_copy();
    const bool has_none = !each.overdue() && each.last_success().empty();
    awaited += has_none && !each.last_error().empty();
    if (has_none && each.last_error().empty() && each.has_data() &&
        !each.scope().empty()) {
      ++awaited;
      details.push_back(Printable(each.volume() + " awaits its first backup"));
    }
    for (const problems::Problem& problem : problems::ProblemsOfBackups(each))
      details.push_back(Printable(problem.summary + "; " + problem.remedy));
  }
  if (scheduled == 0) return;
  std::string summary =
      absl::StrCat(scheduled, " scheduled, ", overdue, " overdue");
  if (awaited > 0)
    absl::StrAppend(&summary, ", ", awaited, " without a good backup");
  const bool is_healthy = overdue + unsafe + awaited == 0;
  parts.push_back({"backups", is_healthy ? Health::kHealthy : Health::kDegraded,
                   summary, details});
  AddClusterBackups(session, parts.back());
}

}  // namespace quorate::cli::commands
