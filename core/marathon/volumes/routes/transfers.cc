// Starts the moves, backups and restores of volumes, services and projects.

#include "core/marathon/volumes/transfers.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/coordination/backup/schedule.h"
#include "core/definitions/json/field.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/transfers.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/protocol/volumes/name.h"
#include "core/security/auth/secret_name.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

using TransferRecord = records::Transfer;

constexpr size_t kMaxTransferRequestBytes = 16 << 10;
constexpr int64_t kMinBackupPeriodSeconds = 10;
constexpr int64_t kBackupDaySeconds = 24 * 3600;
constexpr int64_t kMaxBackupPeriodSeconds = 366 * kBackupDaySeconds;
constexpr int kDefaultKeptBackups = 7;

void CheckSecretOf(const Field& field, const std::string& name) {
  const absl::Status valid = auth::CheckSecretName(name);
  if (!valid.ok()) field.Fail(valid.message());
}

void ReadRepositorySettings(const Field& in, records::BackupSettings& out) {
  if (in["repository"].Read(*out.mutable_repository()) &&
      !out.repository().starts_with("/") &&
      out.repository().find(':') == std::string::npos) {
    in["repository"].Fail(
        "must be an absolute path, or a location such as s3:HOST/BUCKET");
  }
  if (in["secret"].Read(*out.mutable_secret())) {
    CheckSecretOf(in["secret"], out.secret());
    if (in["passwordFile"].present())
      in["secret"].Fail("excludes passwordFile");
    out.clear_password_file();
  } else if (in["passwordFile"].Read(*out.mutable_password_file())) {
    if (!out.password_file().starts_with("/"))
      in["passwordFile"].Fail("must be an absolute path on the agents");
    out.clear_secret();
  }
  if (in["secretEnv"].present()) out.clear_secret_variables();
  for (const Field& item : in["secretEnv"].Items()) {
    std::string& text = *out.add_secret_variables();
    item.Read(text);
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(text, absl::MaxSplits('=', 1));
    if (parts.first.empty() || !std::ranges::all_of(parts.first, [](char c) {
          return absl::ascii_isalnum(c) || c == '_';
        }))
      item.Fail("must be VARIABLE=SECRET");
    CheckSecretOf(item, parts.second);
  }
}

void ReadScheduleSettings(const Field& in, records::BackupSettings& out) {
  if (int64_t every = 0; in["everySeconds"].Read(every)) {
    if (every < kMinBackupPeriodSeconds || every > kMaxBackupPeriodSeconds)
      in["everySeconds"].Fail("must be between 10 seconds and 366 days");
    out.set_every_seconds(every);
    if (!out.has_keep()) out.set_keep(kDefaultKeptBackups);
  }
  // A negative time drops the one that was remembered.
  if (int at = 0; in["atSeconds"].Read(at)) {
    if (at >= kBackupDaySeconds)
      in["atSeconds"].Fail("must be less than a day");
    if (!in["everySeconds"].present())
      in["atSeconds"].Fail("needs everySeconds");
    at < 0 ? out.clear_at_seconds() : out.set_at_seconds(at);
  }
  if (const int64_t every = out.every_seconds();
      every > 0 && out.has_at_seconds() && !backup::SuitsTimeOfDay(every)) {
    in["everySeconds"].Fail(
        "must be whole days or divide a day, since there is a time of day");
  }
  if (int keep = 0; in["keep"].Read(keep)) {
    if (keep < 1) in["keep"].Fail("must be at least 1");
    out.set_keep(keep);
  }
}

void ReadMethodSettings(const Field& in, records::BackupSettings& out) {
  bool live = false, stop = false;
  const bool sets_live = in["live"].Read(live),
             sets_stop = in["stop"].Read(stop);
  if (live && stop) in["stop"].Fail("excludes live");
  if (sets_live || stop) out.set_live(live);
  if (sets_stop || live) out.set_stop(stop);
  if (int seconds = 0; in["maxPauseSeconds"].Read(seconds)) {
    if (seconds < 1 || seconds > volumes::kMaxPauseSeconds)
      in["maxPauseSeconds"].Fail("must be between 1 second and 10 minutes");
    out.set_max_pause_seconds(seconds);
  }
  if (bool only = false; in["only"].Read(only)) out.set_only(only);
  if (in["before"].Read(*out.mutable_before())) out.set_never_torn(true);
  if (in["in"].Read(*out.mutable_before_in()) && out.before().empty())
    in["in"].Fail("needs a command in 'before'");
}

struct TransferRequest {
  TransferRecord record;
  std::string instance;
  bool all = false;
  bool only = false;
};

// What a request is going to queue.
struct WantedTransfers {
  std::vector<std::pair<TransferRecord, VolumeSeries>> transfers;
  std::vector<std::string> left_out;  // A sentence for each volume.
};

void ReadRestoreChoices(const Field& in, TransferRequest& request) {
  TransferRecord& record = request.record;
  in["only"].Read(request.only);
  if (bool off = false; in["hostIsOff"].Read(off)) record.set_host_is_off(off);
  std::string name;
  if (!in["as"].Read(name)) return;
  if (const absl::Status valid = volumes::ValidateName(name); !valid.ok())
    in["as"].Fail(valid.message());
  if (request.all || record.host_is_off())
    in["as"].Fail("excludes 'all' and 'hostIsOff'");
  record.set_new_name(name);
}

absl::Status ReadBackupSettings(const Call& call, const Field& in,
                                TransferRecord& record) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const bool schedules = in["everySeconds"].present();
  const bool backs_up = record.kind() == record.BACKUP;
  records::BackupSettings known = plans.Of(call.id).settings();
  if (backs_up && record.has_scope()) {
    known = schedules ? plans.OfScope(record.scope()).settings()
                      : plans.RememberedFor(call.id);
  }
  records::BackupSettings& settings = *record.mutable_settings() = known;
  if (!known.has_repository()) settings.set_stop(false);
  // The tasks run as root, with any path and any secret.
  if (in.present()) RETURN_IF_ERROR(call.caller.Check(rights::kAdministerAll));
  RefuseOtherKeys(in,
                  absl::StrCat("repository secret passwordFile secretEnv",
                               backs_up ? " everySeconds atSeconds keep live "
                                          "stop maxPauseSeconds only before in"
                                        : ""));
  ReadRepositorySettings(in, settings);
  record.set_single(backs_up && known.every_seconds() > 0 && !schedules);
  ReadMethodSettings(in, settings);
  if (record.single()) settings.clear_keep();  // That is the schedule's.
  if (backs_up && record.has_scope()) {
    if (!call.body["all"].is_null())
      settings.set_every_replica(call.body["all"].AsBool());
    if (in["only"].present()) in["only"].Fail("needs the name of a volume");
    if (in["before"].present() && !settings.before().empty() &&
        !call.catalog().FindSpec(record.scope()))
      in["before"].Fail("needs the name of a service or a volume");
  }
  ReadScheduleSettings(in, settings);
  return absl::OkStatus();
}

absl::Status NoRepositoryFor(const Call& call) {
  for (const auto& [volume, plan] : call.volumes.transfers.plans().all()) {
    for (const auto& history : plan.series()) {
      if ((std::ranges::count(history.companions(), call.id) == 0 &&
           std::ranges::count(history.replica_volumes(), call.id) == 0) ||
          !call.Reads(SubjectOfPlan(volume)))
        continue;
      return client::Because(
          client::kNoBackupCode,
          absl::FailedPreconditionError(absl::StrCat(
              call.id, " is part of the backups of ", SubjectOfPlan(volume),
              IsReplicasKey(volume) ? "; name that service"
                                    : "; name that volume",
              ", or give --repository")));
    }
  }
  return client::Because(
      client::kNoBackupCode,
      absl::FailedPreconditionError(absl::StrCat(
          "No repository is known for ", SubjectOfPlan(call.id),
          "; give --repository, and --secret or --password_file")));
}

absl::Status ReadTransferRequest(const Call& call, TransferRequest& request) {
  if (call.request.body.size() > kMaxTransferRequestBytes)
    return absl::InvalidArgumentError("The request is longer than 16 KiB");
  Problems problems;
  const Field in(call.body, problems);
  TransferRecord& record = request.record;
  TransferRecord::Kind kind = record.MOVE;
  std::string word;
  if (in["kind"].Required().Read(word) &&
      (!record.Kind_Parse(absl::AsciiStrToUpper(word), &kind) ||
       kind > record.REVERT)) {
    in["kind"].Fail("must be move, backup, restore or revert");
    return problems.ToStatus();
  }
  constexpr const char* kKeys[] = {
      "kind instance all to force", "kind instance all force settings",
      "kind instance all to backup force as only hostIsOff settings",
      "kind copy force as only hostIsOff"};
  RefuseOtherKeys(in, kKeys[kind]);
  record.set_kind(kind);
  record.set_volume(call.id);
  record.set_actor(call.caller.principal().value_or(""));
  for (const auto& [key, text] : {std::pair("instance", &request.instance),
                                  std::pair("to", record.mutable_to())}) {
    if (in[key].Read(*text) && text->empty()) in[key].Fail("must not be empty");
  }
  in["all"].Read(request.all);
  if (bool force = false; in["force"].Read(force)) record.set_force(force);
  ReadRestoreChoices(in, request);
  if (kind == record.REVERT)
    in["copy"].Required().Read(*record.mutable_target());
  if (kind == record.RESTORE &&
      in["backup"].Required().Read(*record.mutable_backup()) && request.all &&
      record.backup() != "latest") {
    in["backup"].Fail("is that of one instance, so it excludes 'all'");
  }
  if (kind == record.MOVE || kind == record.REVERT) return problems.ToStatus();
  RETURN_IF_ERROR(ReadBackupSettings(call, in["settings"], record));
  RETURN_IF_ERROR(problems.ToStatus());
  const records::BackupSettings& settings = record.settings();
  if (settings.repository().empty()) return NoRepositoryFor(call);
  if (kind == record.BACKUP)
    RETURN_IF_ERROR(
        CheckWritable(call.volumes.transfers.trial(), settings.repository()));
  if (settings.secret().empty() && settings.password_file().empty()) {
    return absl::FailedPreconditionError(
        "The repository needs a password; give --secret or --password_file");
  }
  return absl::OkStatus();
}

absl::Status CheckNoReplicaIsSetBack(const Call& call,
                                     const TransferRecord& record) {
  const RunSpecPtr app = ReplicatedUserOf(call.state(), call.id);
  if ((record.kind() != record.RESTORE && record.kind() != record.REVERT) ||
      record.force() || !app)
    return absl::OkStatus();
  const bool has_lost_all = HasLostAllReplicas(call.state(), *app);
  // At the root, the replicas that are not lost go on with their newer data.
  if (record.has_scope() &&
      (record.scope() != kRootId || has_lost_all ||
       !HasSeparateReplicas(*app) || record.settings().every_replica()))
    return absl::OkStatus();
  if (has_lost_all)
    return client::Because(
        client::kLosesDataCode,
        absl::FailedPreconditionError(absl::StrCat(
            call.id, " belongs to one of several replicas; ",
            "no replica is left, so name the service ", app->id, " instead")));
  return client::Because(
      client::kLosesDataCode,
      absl::FailedPreconditionError(absl::StrCat(
          call.id,
          " belongs to one of several replicas, and the others may "
          "rely on what it has acknowledged since; use 'mesos "
          "replace', restore it with --as=NAME, or add --force. "
          "A restore of ",
          app->id, " sets back all replicas")));
}

// The backup of one replica takes the place of the others' data only if they
// are copies of it, or are lost.
absl::Status ChooseFateOfOthers(const Call& call, TransferRecord& record) {
  if (!SetsServiceBack(record) || !call.body["all"].is_null())
    return absl::OkStatus();
  const RunSpec& app = *call.catalog().FindSpec(record.service());
  const bool is_alone = std::ranges::all_of(
      CopiesOfReplicas(call.state(), app), [&](const VolumeCopy* each) {
        return ReplicaOfVolume(app, each->name) == 1;
      });
  const BackupPlans& plans = call.volumes.transfers.plans();
  if (is_alone || HasPrimaryCheck(app) || plans.TakesOneReplica(app) ||
      HasLostAllReplicas(call.state(), app))
    return absl::OkStatus();
  record.set_keeps_others(true);
  if (record.force()) return absl::OkStatus();
  return client::Because(
      client::kLosesDataCode,
      absl::FailedPreconditionError(absl::StrCat(
          "That backup has only one replica of ", app.id,
          ", which has no x-primary, so the others may have different data. "
          "Add --no-all to empty them, or --force to leave them as they are")));
}

absl::Status CheckDestination(const Call& call, const TransferRecord& record) {
  const AgentTable& agents = call.state().agents;
  const std::string& to = record.to();
  if (!to.empty() && agents.detailed() &&
      std::ranges::none_of(agents.all(), [&](const auto& each) {
        return each.second.registered && each.second.agent->IsCalled(to);
      })) {
    return absl::NotFoundError(absl::StrCat("No agent has the name or id '", to,
                                            "'; see 'mesos agents'"));
  }
  if (ReplacesReplicas(record) && !record.force() &&
      call.engine.options().volume_retention == io::Duration::zero() &&
      !HasLostAllReplicas(call.state(),
                          *call.catalog().FindSpec(record.service()))) {
    return client::Because(
        client::kLosesDataCode,
        absl::FailedPreconditionError(absl::StrCat(
            "The restore would destroy the data of all replicas of ",
            record.service(),
            ", since --volume_retention_seconds is 0; add --force")));
  }
  if (!record.has_new_name()) return CheckNoReplicaIsSetBack(call, record);
  const std::string& name = record.new_name();
  RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, name));
  if (SeriesOf(call.state(), name).empty()) return absl::OkStatus();
  return absl::AlreadyExistsError(absl::StrCat(
      "The volume ", name, " exists; delete it, or choose another name"));
}

// Adds the other volumes that a restore may set back to the same moment.
absl::Status AddRestoredCompanions(const Call& call, TransferRecord& record) {
  const State& state = call.state();
  std::set<std::string> names;
  if (record.kind() == record.REVERT) {
    for (const auto& [name, copy] :
         ReplacedTogetherWith(state, record.target())) {
      names.insert(name);
      absl::StrAppend(record.mutable_target(), ",", copy);
    }
  } else if (record.kind() == record.RESTORE) {
    names = UsedTogetherWith(state, call.id);
    for (const std::string& name : call.volumes.transfers.plans()
                                       .HistoryOf(call.id, call.id)
                                       .companions()) {
      if (state.FindVolume(name) != nullptr) names.insert(name);
    }
  }
  for (const std::string& name : names) {
    RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, name));
    record.add_companions(name);
  }
  return absl::OkStatus();
}

absl::Status NoSuchVolume(const Call& call) {
  return absl::NotFoundError(
      absl::StrCat("There is no volume '", call.id,
                   "'; see 'mesos volume list', or deploy its app first"));
}

// A scheduled backup and the verification of a new copy give way.
bool GivesWay(const TransferRecord& other) {
  return other.scheduled() || other.switched();
}

absl::Status TransferIsInTheWay(const TransferRecord& other) {
  return client::Because(
      client::kTransferRunsCode,
      absl::FailedPreconditionError(absl::StrCat(
          "The transfer ", other.id(), " has not ended; wait for it, or run ",
          problems::Advice(problems::Remedy::kCancelTransfer,
                           other.volume()))));
}

absl::Status CheckSeries(const Call& call, const TransferRecord& record,
                         const VolumeSeries& series, const std::string& hint) {
  const TransferRecord* other =
      call.volumes.transfers.InTheWayOf(record.kind(), series.id);
  if (other != nullptr && !GivesWay(*other) &&
      (PlanOf(*other) == call.id || other->kind() != other->BACKUP))
    return TransferIsInTheWay(*other);
  if (record.kind() == record.MOVE && IsNamedSeries(series.id)) {
    for (const std::string& name : CompanionsOf(call.state(), series.id))
      RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, name));
  }
  if (!series.has_data)
    return client::Because(client::kNotRunningCode,
                           absl::FailedPreconditionError(
                               "The volume is still being created" + hint));
  if (record.kind() == record.MOVE && series.agent->IsCalled(record.to())) {
    return client::Because(client::kExistsCode,
                           absl::FailedPreconditionError(absl::StrCat(
                               "The volume is on ", record.to(), " already")));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<VolumeSeries>> SelectSeries(
    const Call& call, const TransferRequest& request) {
  const TransferRecord& record = request.record;
  std::vector<VolumeSeries> all =
      call.volumes.transfers.plans().SeriesOfPlan(call.id);
  const KeptCopy kept = FindKeptCopy(call.state(), call.id, record.target());
  if (all.empty() && !kept.agent) return NoSuchVolume(call);
  if (record.kind() == record.REVERT) {
    std::erase_if(all,
                  [&](const auto& each) { return each.id != kept.series; });
    // A copy with later writes outlives its volume.
    if (kept.agent && record.has_new_name() &&
        (all.empty() || !all.front().has_data))
      all = {{kept.series, record.target(), kept.agent, {}, /*has_data=*/true}};
    if (kept.agent && all.empty())
      return absl::NotFoundError(
          "The volume of that copy was deleted; add --as=NAME to get the copy "
          "as a new volume");
    if (!all.empty() && !kept.complete && !record.force())
      return client::Because(
          client::kLosesDataCode,
          absl::FailedPreconditionError(
              "That copy is incomplete; --force uses it anyway"));
  } else if (!request.instance.empty()) {
    std::erase_if(all, [&](const auto& each) {
      return each.copy != request.instance && each.id != request.instance;
    });
  }
  const std::string hint =
      "; see " +
      problems::Advice(problems::Remedy::kShowVolume, SubjectOfPlan(call.id));
  if (all.empty())
    return absl::NotFoundError("There is no such instance or kept copy" + hint);
  if (all.size() > 1 && !request.all && record.kind() != record.BACKUP &&
      (!record.has_scope() || record.backup() != "latest" ||
       record.has_new_name())) {
    return absl::FailedPreconditionError(absl::StrCat(
        call.id, " has ", all.size(),
        " instances with volumes, so give --instance or --all", hint));
  }
  for (const VolumeSeries& each : all)
    RETURN_IF_ERROR(CheckSeries(call, record, each, hint));
  return all;
}

// call.id is the key of a plan. `record` has its scope and its service, if any.
absl::Status WantForPlan(const Call& call, const TransferRecord& record,
                         WantedTransfers& wanted) {
  TransferRequest request{.record = record};
  RETURN_IF_ERROR(
      call.caller.Check(rights::Right::kAdminister, SubjectOfPlan(call.id)));
  RETURN_IF_ERROR(ReadTransferRequest(call, request));
  RETURN_IF_ERROR(ChooseFateOfOthers(call, request.record));
  RETURN_IF_ERROR(CheckDestination(call, request.record));
  ASSIGN_OR_RETURN(const auto selected, SelectSeries(call, request));
  for (const VolumeSeries& series : selected) {
    TransferRecord each = request.record;
    if (each.scope() == kRootId && !each.has_service() &&
        !IsLostAgent(call.state(), *series.agent))
      continue;
    if (IsNamedSeries(series.id) && !IsReplicasKey(series.id) && !request.only)
      RETURN_IF_ERROR(AddRestoredCompanions(call, each));
    if (each.kind() == each.REVERT && each.has_new_name()) {
      each.set_kept_copy(each.target());
      each.clear_target();
    }
    if (each.kind() == each.RESTORE) {
      *each.mutable_owner() = call.volumes.transfers.plans().OwnerOf(
          call.id, series.id, each.settings().repository());
    }
    wanted.transfers.emplace_back(std::move(each), series);
  }
  return absl::OkStatus();
}

absl::Status WantWithin(const Call& call, const std::string& key,
                        const std::string& service, WantedTransfers& wanted) {
  TransferRecord record;
  record.set_scope(call.id);
  if (!service.empty()) {
    record.set_service(service);
    for (const VolumeCopy* copy :
         CopiesOfReplicas(call.state(), *call.catalog().FindSpec(service)))
      RETURN_IF_ERROR(
          call.caller.Check(rights::Right::kAdminister, copy->name));
  }
  Call of_plan = call;
  of_plan.id = key;
  return WantForPlan(of_plan, record, wanted);
}

// The plans of a service or a project, each with the service whose replicas it
// stands for.
std::map<std::string, std::string> PlansWithin(const Call& call) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const auto takes_one = [&](const RunSpec& service) {
    if (!call.body["all"].is_null()) return !call.body["all"].AsBool();
    if (!call.body["settings"]["everySeconds"].is_null())
      return AreCopies(service, plans.OfScope(call.id).settings());
    const std::string backup(call.body["backup"].AsString());
    return backup.empty() ? plans.TakesOneReplica(service)
                          : plans.RestoresOneReplica(service, backup);
  };
  std::map<std::string, std::string> found;
  for (const std::string& key : plans.KeysWithin(call.id, takes_one))
    found[key] = IsReplicasKey(key) ? SubjectOfPlan(key) : "";
  return found;
}

// A volume whose import has not finished has no data. It must not keep the
// others from being backed up or restored.
std::map<std::string, std::string> WithoutImports(
    const Call& call, std::map<std::string, std::string> plans,
    WantedTransfers& wanted) {
  const auto awaits_import = [&](const auto& plan) {
    const VolumeCopy* copy = call.state().FindVolume(plan.first);
    return copy != nullptr && AwaitsImport(*copy);
  };
  if (call.id == kRootId || std::ranges::all_of(plans, awaits_import))
    return plans;
  for (const auto& plan : plans) {
    if (awaits_import(plan))
      wanted.left_out.push_back(
          plan.first + " is left out, because its import has not finished");
  }
  std::erase_if(plans, awaits_import);
  return plans;
}

std::string OwnScheduleText(const Call& call, const std::string& key) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const records::BackupPlan& plan = plans.Of(key);
  const std::string to(call.body["settings"]["repository"].AsString(
      plans.OfScope(call.id).settings().repository()));
  std::string text = absl::StrCat(
      SubjectOfPlan(key),
      " keeps its own schedule, so this command has sent nothing of it to ",
      WithoutPasswords(to, to));
  // Ending the schedule of another project would leave that without backups.
  if (plan.has_scope() && !IsWithin(plan.scope(), call.id)) return text;
  return absl::StrCat(text, "; to hand it over, run ",
                      problems::Advice(problems::Remedy::kEndSchedule,
                                       plan.has_scope() ? plan.scope() : key),
                      " and repeat this command");
}

void NoteHostPathsLeftOut(const Call& call, WantedTransfers& wanted) {
  for (const auto& [id, spec] : call.catalog().specs()) {
    if (!IsWithin(id, call.id)) continue;
    for (const Mount& mount : MountsOf(*spec)) {
      const auto* host = mount.As<Mount::HostPath>();
      if (host == nullptr || mount.read_only || !host->path.starts_with('/'))
        continue;
      wanted.left_out.push_back(
          absl::StrCat(host->path, ", to which ", id,
                       " may write, is no volume, and is not backed up"));
    }
    const Workload* workload = call.state().FindWorkload(id);
    if (workload == nullptr) continue;
    std::set<std::string> changed;
    for (const auto& [slot, written] : workload->written_uploads) {
      for (const auto& [path, digest] : written.digests) {
        if (path.empty() || !changed.insert(path).second) continue;
        wanted.left_out.push_back(
            absl::StrCat(id, " has changed its upload ", path,
                         ", which is no volume, and is not backed up"));
      }
    }
  }
}

absl::Status WantBackupsWithin(const Call& call, WantedTransfers& wanted) {
  BackupPlans& plans = call.volumes.transfers.plans();
  const bool schedules = !call.body["settings"]["everySeconds"].is_null();
  for (const auto& [key, service] :
       WithoutImports(call, PlansWithin(call), wanted)) {
    const records::BackupPlan& plan = plans.Of(key);
    if (schedules && plan.settings().every_seconds() > 0 &&
        !(plan.has_scope() && IsWithin(call.id, plan.scope()))) {
      wanted.left_out.push_back(OwnScheduleText(call, key));
      continue;
    }
    RETURN_IF_ERROR(WantWithin(call, key, service, wanted));
    const std::string& former = plan.settings().repository();
    if (const TransferRecord& added = wanted.transfers.back().first;
        schedules && !former.empty() &&
        former != added.settings().repository()) {
      wanted.left_out.push_back(absl::StrCat(
          "the earlier backups of ", SubjectOfPlan(key), " stay in ",
          WithoutPasswords(former, former), ", but are no longer listed"));
    }
  }
  if (wanted.transfers.empty() && wanted.left_out.empty())
    return NoSuchVolume(call);
  NoteHostPathsLeftOut(call, wanted);
  if (!wanted.transfers.empty()) return absl::OkStatus();
  // All have their own schedules, so no backup can try these settings out.
  TransferRequest request;
  request.record.set_scope(call.id);
  RETURN_IF_ERROR(ReadTransferRequest(call, request));
  plans.ScheduleScope(call.id, request.record.settings(),
                      EpochSeconds(call.clock.WallNow()));
  call.volumes.transfers.StartDueBackupsSoon();
  wanted.left_out.push_back(
      absl::StrCat("the schedule of ", call.id, " waits for new volumes"));
  return absl::OkStatus();
}

// The plan whose backup all replicas get. That may be the plan of one replica's
// volume, since each volume can also be backed up by itself.
absl::StatusOr<std::string> SourceOfService(const Call& call,
                                            const RunSpec& service) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const std::string backup(call.body["backup"].AsString());
  std::vector<std::string> keys = plans.SourcesFor(service);
  if (backup != "latest") {
    std::erase_if(keys, [&](const std::string& key) {
      return std::ranges::count(plans.HistoryOf(key, key).backups(), backup) ==
             0;
    });
  }
  if (keys.empty() || IsReplicasKey(keys.front()))
    return ReplicasKey(service.id);
  if (std::ranges::count_if(keys, std::not_fn(IsReplicasKey)) == 1)
    return keys.front();
  return client::Because(
      client::kLosesDataCode,
      absl::FailedPreconditionError(absl::StrCat(
          "Several replicas of ", service.id,
          " have backups of their own; restore ", service.id,
          " with the --backup=ID that all should get, or with --all "
          "for each one's own")));
}

bool IsLostPlan(const Call& call, const std::string& key,
                const std::string& service) {
  const State& state = call.state();
  if (!service.empty())
    return HasLostAllReplicas(state, *state.catalog.FindSpec(service));
  return std::ranges::any_of(SeriesOf(state, key), [&](const auto& series) {
    return IsLostAgent(state, *series.agent);
  });
}

// At the root, only the volumes of lost hosts are restored.
absl::Status WantRestoresWithin(const Call& call, WantedTransfers& wanted) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const bool only_lost = call.id == kRootId;
  const auto within = WithoutImports(call, PlansWithin(call), wanted);
  if (within.empty() && !only_lost) return NoSuchVolume(call);
  const bool has_several = within.size() > 1 || only_lost;
  if (has_several && (call.body["backup"].AsString() != "latest" ||
                      !call.body["as"].is_null())) {
    return client::Because(client::kInUseCode,
                           absl::InvalidArgumentError(absl::StrCat(
                               call.id,
                               " has several volumes, so it takes only "
                               "--backup=latest, and no --as")));
  }
  absl::Status refusal;
  for (const auto& [own_key, service] : within) {
    if (only_lost && !IsLostPlan(call, own_key, service)) continue;
    const absl::StatusOr<std::string> key =
        service.empty()
            ? own_key
            : SourceOfService(call, *call.catalog().FindSpec(service));
    if (only_lost && !key.ok()) {
      wanted.left_out.emplace_back(key.status().message());
      continue;
    }
    RETURN_IF_ERROR(key.status());
    if (has_several && plans.Of(*key).settings().repository().empty() &&
        call.body["settings"]["repository"].is_null()) {
      wanted.left_out.push_back(SubjectOfPlan(*key) +
                                " has no known backup, and is left as it is");
      continue;
    }
    const absl::Status status = WantWithin(call, *key, service, wanted);
    if (status.ok()) continue;
    if (!only_lost || !absl::IsFailedPrecondition(status)) return status;
    // Lost volumes are independent, so one must not hold up the others.
    refusal.Update(status);
    wanted.left_out.push_back(absl::StrCat(
        SubjectOfPlan(*key), " is left out for now. ", status.message()));
  }
  if (!wanted.transfers.empty()) return absl::OkStatus();
  return only_lost ? refusal : NoRepositoryFor(call);
}

// Gives all replicas the data that they had before a restore.
absl::Status WantReversalOfService(const Call& call, WantedTransfers& wanted) {
  const Transfers& transfers = call.volumes.transfers;
  TransferRequest request;
  RETURN_IF_ERROR(ReadTransferRequest(call, request));
  if (request.record.has_new_name())
    return absl::InvalidArgumentError("--as with --copy needs a volume's name");
  for (const auto& [number, each] : std::views::reverse(transfers.all())) {
    if (each.service() != call.id || !each.switched() ||
        each.source() != request.record.target() ||
        FindKeptCopy(call.state(), each.volume(), each.source()).series.empty())
      continue;
    const TransferRecord* other = transfers.UnfinishedOf(ReplicasKey(call.id));
    if (other != nullptr && !GivesWay(*other))
      return TransferIsInTheWay(*other);
    RETURN_IF_ERROR(
        call.caller.Check(rights::Right::kAdminister, each.volume()));
    request.record.MergeFrom(transfers.ReversalOf(each));
    for (const VolumeSeries& series : SeriesOf(call.state(), each.volume()))
      wanted.transfers.emplace_back(request.record, series);
    if (!wanted.transfers.empty()) return absl::OkStatus();
  }
  return absl::NotFoundError(
      absl::StrCat("No recent restore of ", call.id,
                   " has kept that copy; see 'mesos volume list --deleted'"));
}

// A name that is a volume's and a service's means the volume.
bool NamesScope(const Call& call) {
  const auto is_within = [&](const auto& each) {
    return IsWithin(each.first, call.id);
  };
  const std::string copy(call.body["copy"].AsString());
  return SeriesOf(call.state(), call.id).empty() &&
         !FindKeptCopy(call.state(), call.id, copy).agent &&
         (std::ranges::any_of(call.catalog().specs(), is_within) ||
          !PlansWithin(call).empty());
}

absl::Status WantTransfers(const Call& call, WantedTransfers& wanted) {
  RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, call.id));
  const std::string kind = absl::AsciiStrToLower(call.body["kind"].AsString());
  call.volumes.transfers.plans().Inherit();
  if (call.id == kRootId) {
    if (kind == "restore") return WantRestoresWithin(call, wanted);
    return absl::InvalidArgumentError("Only a restore can do without a volume");
  }
  if (kind == "move" || !NamesScope(call)) return WantForPlan(call, {}, wanted);
  if (!call.body["instance"].is_null() || !call.body["only"].is_null())
    return absl::InvalidArgumentError(
        "--instance and --only need a volume's name");
  if (kind == "backup") return WantBackupsWithin(call, wanted);
  if (kind == "restore") return WantRestoresWithin(call, wanted);
  if (kind == "revert") return WantReversalOfService(call, wanted);
  return WantForPlan(call, {}, wanted);
}

}  // namespace

void RefuseOtherKeys(const Field& in, absl::string_view keys) {
  const std::vector<std::string> known = absl::StrSplit(keys, ' ');
  for (const auto& [key, member] : in.Members()) {
    if (std::ranges::count(known, key) == 0)
      member.Fail(absl::StrCat("is not one of: ", keys));
    if (member.value().AsString().find('\0') != std::string::npos)
      member.Fail("must not contain a NUL");
  }
}

http::Response PostTransfers(const Call& call) {
  WantedTransfers wanted;
  const absl::Status status = WantTransfers(call, wanted);
  if (!status.ok()) return ErrorResponse(status);
  Transfers& transfers = call.volumes.transfers;
  for (const auto& [record, series] : wanted.transfers) {
    const TransferRecord* other =
        transfers.InTheWayOf(record.kind(), series.id);
    if (other != nullptr && GivesWay(*other)) transfers.Cancel(*other);
  }
  std::vector<const TransferRecord*> added;
  added.reserve(wanted.transfers.size());
  for (const auto& [record, series] : wanted.transfers)
    added.push_back(&transfers.Add(record, series));
  return TransferList(call, added, wanted.left_out);
}

}  // namespace quorate::marathon::handlers
