#include "core/chronos/job/job_reader.h"

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/budget/pattern_budget.h"
#include "core/base/json/value.h"
#include "core/chronos/job/constraints.h"
#include "core/chronos/job/json_field.h"
#include "core/flags/text.h"
#include "core/network/addresses/names.h"
#include "core/protocol/volumes/name.h"
#include "core/resources/roles.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

using KeyValues = google::protobuf::RepeatedPtrField<KeyValue>;

constexpr double kMaxResource = 1e11;
// Mesos counts resources in thousandths.
constexpr double kMinResource = 0.001;
constexpr int64_t kMaxInt32 = std::numeric_limits<int32_t>::max();
constexpr int64_t kMaxPort = 65535;

std::string ReadName(const JsonField& field) {
  std::string name = field.RequiredText();
  const bool well_formed = std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isalnum(c) || c == '_' || c == '.' || c == '-';
  });
  if (!well_formed || name.size() > kMaxNameBytes || name == "." ||
      name == "..") {
    field.Fail(absl::StrCat(Quoted(name), " is not a job name; use at most ",
                            kMaxNameBytes,
                            " letters, digits, '_', '.' and '-'"));
  }
  return name;
}

// Accepts the enumerator's name in any case; the default is the first one.
template <typename Enum>
Enum ReadEnum(const JsonField& field, absl::string_view choices) {
  const std::string text = field.Text();
  if (text.empty()) return Enum{};
  const auto* value =
      google::protobuf::GetEnumDescriptor<Enum>()->FindValueByName(
          absl::AsciiStrToUpper(text));
  if (value != nullptr) return static_cast<Enum>(value->number());
  field.Fail(absl::StrCat("expected ", choices, ", not ", Quoted(text)));
  return Enum{};
}

void ReadKeyValues(const JsonField& field, absl::string_view key_name,
                   KeyValues& out) {
  for (const JsonField& item : field.Items()) {
    KeyValue& pair = *out.Add();
    pair.set_key(item[key_name].RequiredText());
    pair.set_value(item["value"].Text());
  }
}

void ReadEnvironment(const JsonField& field, KeyValues& out) {
  for (const JsonField& item : field.Items()) {
    KeyValue& variable = *out.Add();
    variable.set_key(item["name"].RequiredText());
    variable.set_value(item["value"].Text());
    if (absl::StrContains(variable.key(), '=')) {
      field.Fail(
          absl::StrCat("the name ", Quoted(variable.key()), " contains '='"));
    }
    if (!item["secret"].present()) continue;
    variable.set_secret(item["secret"].RequiredText());
    if (!variable.value().empty()) {
      item.Fail("has both a value and a secret; remove one of them");
    }
  }
}

void CheckNamedVolume(const JsonField& field,
                      const Container::Volume::External& volume) {
  if (const absl::Status name = volumes::ValidateName(volume.name());
      !name.ok())
    field["name"].Fail(std::string(name.message()));
  for (const KeyValue& each : volume.options()) {
    const absl::Status option =
        volumes::ValidateOption(each.key(), each.value());
    if (!option.ok()) field["options"].Fail(std::string(option.message()));
  }
}

void ReadVolume(const JsonField& field, Container::Volume& volume) {
  volume.set_host_path(field["hostPath"].Text());
  volume.set_container_path(field["containerPath"].RequiredText());
  volume.set_mode(ReadEnum<Container::Volume::Mode>(field["mode"], "RW or RO"));
  if (const JsonField source = field["external"]; source.present()) {
    Container::Volume::External& external = *volume.mutable_external();
    external.set_name(source["name"].RequiredText());
    external.set_provider(source["provider"].present()
                              ? source["provider"].RequiredText()
                              : volumes::kProvider);
    ReadKeyValues(source["options"], "key", *external.mutable_options());
    if (external.provider() == volumes::kProvider)
      CheckNamedVolume(source, external);
    if (external.provider() == volumes::kDriver)
      source["provider"].Fail("must be 'local' for a named volume");
  }
}

void CheckClusterNetworks(const JsonField& field, const Container& container) {
  std::vector<std::string> names;
  for (const Container::NetworkInfo& network : container.network_infos()) {
    names.push_back(network.name());
    if (overlay::IsClusterNetwork(network.name()) && !network.labels().empty())
      field.Fail("a job has no names on a cluster network; remove its labels");
  }
  if (names.empty()) names.push_back(container.network_name());
  const absl::Status valid = overlay::CheckNetworks(names);
  if (!valid.ok()) field.Fail(valid.message());
}

void ReadNetwork(const JsonField& field, Container::NetworkInfo& network) {
  network.set_name(field["name"].RequiredText());
  network.set_protocol(field["protocol"].Text());
  if (!network.protocol().empty() && network.protocol() != "IPv4" &&
      network.protocol() != "IPv6") {
    field["protocol"].Fail("expected IPv4 or IPv6");
  }
  ReadKeyValues(field["labels"], "key", *network.mutable_labels());
  for (const JsonField& item : field["portMappings"].Items()) {
    Container::PortMapping& mapping = *network.add_port_mappings();
    mapping.set_host_port(item["hostPort"].Integer(kMaxPort));
    mapping.set_container_port(item["containerPort"].Integer(kMaxPort));
    mapping.set_protocol(item["protocol"].Text());
  }
}

// The original ignores a container without an image, and forms send one with
// their defaults. Anything more shows that the job must not run on the host.
void RefuseUnlessDefaults(const JsonField& container) {
  for (const std::string& key : container.KeysWithValues()) {
    if (key == "type" || key == "network" || key == "forcePullImage") continue;
    container.Fail(absl::StrCat(
        "has ", Quoted(key),
        " but no 'image', so the job would run on its "
        "agent's own files; unlike an app, a job names its image in "
        "'container.image'"));
  }
}

void ReadContainer(const JsonField& field, JobDefinition& job) {
  const std::string image = field["image"].Text();
  if (image.empty()) return RefuseUnlessDefaults(field);
  Container& container = *job.mutable_container();
  container.set_image(image);
  container.set_type(
      ReadEnum<Container::Type>(field["type"], "DOCKER or MESOS"));
  container.set_network(
      ReadEnum<Container::Network>(field["network"], "HOST, BRIDGE or USER"));
  container.set_network_name(field["networkName"].Text());
  container.set_force_pull_image(field["forcePullImage"].Bool());
  ReadKeyValues(field["parameters"], "key", *container.mutable_parameters());
  for (const JsonField& item : field["volumes"].Items()) {
    ReadVolume(item, *container.add_volumes());
  }
  for (const JsonField& item : field["networkInfos"].Items()) {
    ReadNetwork(item, *container.add_network_infos());
  }
  CheckClusterNetworks(field, container);
  if (container.network() == Container::USER &&
      container.network_name().empty() && container.network_infos().empty()) {
    field["network"].Fail("USER needs 'networkName' or 'networkInfos'");
  }
}

void ReadFetch(const JsonField& root, JobDefinition& job) {
  for (const JsonField& item : root["uris"].Items()) {
    job.add_uris(item.RequiredText());
  }
  for (const JsonField& item : root["fetch"].Items()) {
    Fetch& fetch = *job.add_fetch();
    fetch.set_uri(item["uri"].RequiredText());
    fetch.set_executable(item["executable"].Bool());
    fetch.set_cache(item["cache"].Bool());
    fetch.set_extract(item["extract"].Bool(true));
    fetch.set_output_file(item["output_file"].Text());
  }
  if (!job.uris().empty() && !job.fetch().empty()) {
    root["uris"].Fail("cannot be combined with 'fetch'; list all in 'fetch'");
  }
}

void ReadCommand(const JsonField& root, const JobDefaults& defaults,
                 JobDefinition& job) {
  job.set_command(root["command"].Text());
  job.set_shell(root["shell"].Bool(true));
  for (const JsonField& item : root["arguments"].Items()) {
    job.add_arguments(item.Text());
  }
  ReadEnvironment(root["environmentVariables"], *job.mutable_environment());
  job.set_executor(root["executor"].Text());
  job.set_executor_flags(root["executorFlags"].Text());
  job.set_task_info_data(root["taskInfoData"].Text());
  ReadFetch(root, job);
  ReadContainer(root["container"], job);
  for (const std::string& key : root.KeysWithValues()) {
    if (job.has_container() || (key != "image" && key != "docker")) continue;
    root[key].Fail("a job names its image in 'container.image'");
  }
  job.set_run_as_user(root["runAsUser"].Text());
  // A container of type DOCKER runs as the USER of its image.
  if (job.run_as_user().empty() &&
      !(job.has_container() && job.container().type() == Container::DOCKER)) {
    job.set_run_as_user(defaults.user);
  }
  if (job.command().empty() && job.executor().empty() && !job.has_container()) {
    root["command"].Fail(
        "a value is required unless the job has an image or an executor");
  }
}

double ReadResource(const JsonField& field, double fallback) {
  const double amount = field.Number(kMaxResource);
  if (amount > 0 && amount < kMinResource) field.Fail("the minimum is 0.001");
  return amount > 0 ? amount : fallback;
}

void ReadConstraints(const JsonField& field, JobDefinition& job) {
  PatternBudget patterns;
  for (const JsonField& item : field.Items()) {
    const std::vector<JsonField> parts = item.Items();
    if (parts.size() != 3 || parts[1].Text().empty()) {
      return item.Fail("expected [attribute, operator, value]");
    }
    Constraint& constraint = *job.add_constraints();
    constraint.set_attribute(parts[0].RequiredText());
    constraint.set_op(
        ReadEnum<Constraint::Operator>(parts[1], "EQUALS, LIKE or UNLIKE"));
    constraint.set_value(parts[2].Text());
    if (constraint.op() == Constraint::EQUALS) continue;
    const absl::Status admitted = patterns.Admit(constraint.value());
    if (!admitted.ok()) return item.Fail(admitted.message());
  }
  const absl::StatusOr<Constraints> compiled = Constraints::Compile(job);
  if (!compiled.ok()) field.Fail(compiled.status().message());
}

void RefuseMisspeltTrigger(const JsonField& root) {
  for (const std::string& key : root.KeysWithValues()) {
    const std::string lower = absl::AsciiStrToLower(key);
    const std::optional<std::string> meant =
        lower.starts_with("cron")
            ? "cron"
            : flags::Nearest(lower, {"schedule", "cron", "parents"},
                             /*max_edits=*/key.size() > 5 ? 2 : 1);
    if (!meant) continue;
    // Such as "scheduler": "airflow", which tools add for their own use.
    const absl::string_view text = root.value()[key].AsString();
    if (lower.starts_with(*meant) && lower != *meant && *meant != "parents" &&
        !text.empty() && text.find_first_of(" /@:") == text.npos) {
      continue;
    }
    root.Fail(absl::StrCat(
        "the key ", Quoted(key),
        " is unknown, so the job would run at once; did you mean '", *meant,
        "'?"));
  }
}

void ReadTrigger(const JsonField& root, Millis now, JobDefinition& job) {
  std::set<std::string> parents;
  for (const JsonField& item : root["parents"].Items()) {
    parents.insert(ReadName(item));
  }
  for (const std::string& parent : parents) job.add_parents(parent);
  job.set_schedule(root["schedule"].Text());
  job.set_cron(root["cron"].Text());
  const int triggers =
      !parents.empty() + !job.schedule().empty() + !job.cron().empty();
  if (triggers > 1) {
    return root.Fail("only one of 'schedule', 'cron' and 'parents' may be set");
  }
  if (!parents.empty()) return;
  if (triggers == 0) {
    RefuseMisspeltTrigger(root);
    // An unset variable in a template must not start the job at once.
    for (const char* key : {"schedule", "cron"}) {
      if (!root[key].present()) continue;
      root[key].Fail("is empty; leave the field out to run the job once, now");
    }
    job.set_schedule(absl::StrCat("R1/", FormatTime(now), "/PT24H"));
  } else {
    job.set_time_zone(root["scheduleTimeZone"].Text());
  }
  job.set_posted_ms(now);
  if (const auto zone = FindTimeZone(job.time_zone()); !zone.ok()) {
    root["scheduleTimeZone"].Fail(zone.status().message());
  } else if (const auto schedule = ScheduleOf(job); !schedule.ok()) {
    const bool is_cron = Schedule::FromCron(job.schedule(), "", now).ok();
    root[job.cron().empty() ? "schedule" : "cron"].Fail(
        absl::StrCat(schedule.status().message(),
                     is_cron ? "; cron's syntax belongs in 'cron'" : ""));
  }
}

void ReadPolicy(const JsonField& root, const JobDefaults& defaults,
                JobDefinition& job) {
  job.set_disabled(root["disabled"].Bool());
  job.set_concurrent(root["concurrent"].Bool());
  job.set_soft_error(root["softError"].Bool());
  job.set_high_priority(root["highPriority"].Bool());
  job.set_preemptible(root["preemptible"].Bool());
  job.set_retries(static_cast<int32_t>(root["retries"].Integer(kMaxInt32, 2)));
  job.set_max_completion_seconds(root["maxCompletionTime"].Integer(kMaxInt32));
  job.set_data_processing_job_type(root["dataProcessingJobType"].Bool());
  if (root["async"].present()) job.set_async(root["async"].Bool());
  job.set_epsilon(root["epsilon"].Text());
  if (job.epsilon().empty()) job.set_epsilon(defaults.epsilon);
  if (job.epsilon().empty()) return;
  const absl::StatusOr<Millis> epsilon = ParseEpsilon(job.epsilon());
  if (!epsilon.ok()) root["epsilon"].Fail(epsilon.status().message());
}

// Keeps a start in the past from being due at once if its epsilon has passed.
void ApplyEpsilonToStart(JobDefinition& job) {
  if (job.schedule().empty() || job.epsilon().empty()) return;
  job.set_posted_ms(ScheduleOf(job).value()->FirstTimeWithin(
      ParseEpsilon(job.epsilon()).value()));
}

Millis ReadTime(const JsonField& field) {
  const std::string text = field.Text();
  if (text.empty()) return 0;
  const absl::StatusOr<DateTime> time = ParseDateTime(text);
  if (!time.ok()) {
    field.Fail(time.status().message());
    return 0;
  }
  return std::clamp<Millis>(FromLocal(time->civil, absl::UTCTimeZone()) +
                                time->fraction -
                                time->offset_seconds.value_or(0) * kSecond,
                            0, kEndOfTime);
}

JobDefinition ReadDefinition(const JsonField& root, const JobDefaults& defaults,
                             Millis now) {
  JobDefinition job;
  job.set_name(ReadName(root["name"]));
  job.set_description(root["description"].Text());
  job.set_owner(root["owner"].Text());
  job.set_owner_name(root["ownerName"].Text());
  ReadTrigger(root, now, job);
  ReadPolicy(root, defaults, job);
  ReadCommand(root, defaults, job);
  job.set_cpus(ReadResource(root["cpus"], defaults.cpus));
  job.set_mem(ReadResource(root["mem"], defaults.mem));
  job.set_disk(ReadResource(root["disk"], defaults.disk));
  job.set_gpus(static_cast<int32_t>(root["gpus"].Integer(kMaxInt32)));
  job.set_role(root["role"].Text());
  if (!job.role().empty()) {
    const absl::Status valid = ValidateRole(job.role());
    if (!valid.ok()) root["role"].Fail(valid.message());
  }
  ReadConstraints(root["constraints"], job);
  return job;
}

}  // namespace

absl::StatusOr<JobDefinition> ReadJob(absl::string_view json,
                                      const JobDefaults& defaults, Millis now) {
  if (json.size() > kMaxJobBytes) {
    return absl::InvalidArgumentError(
        "the job is larger than 1 MiB; move large data to a file in 'fetch'");
  }
  const absl::StatusOr<json::Value> document = json::Parse(json);
  if (!document.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the job is not valid JSON in UTF-8: ", document.status().message()));
  }
  absl::Status status;
  JobDefinition job =
      ReadDefinition(JsonField(*document, status), defaults, now);
  if (!status.ok()) return status;
  ApplyEpsilonToStart(job);
  return job;
}

absl::Status TraceJob(const json::Value& document, json::ReadTrace& trace) {
  constexpr Millis kAnyTime = 1000 * kSecond;
  absl::Status status;
  ReadDefinition(JsonField(document, status).TraceInto(&trace), JobDefaults(),
                 kAnyTime);
  return status;
}

absl::StatusOr<PostedCounters> ReadCounters(absl::string_view json) {
  constexpr int64_t kMaxCount = int64_t{1} << 53;
  ASSIGN_OR_RETURN(const json::Value document, json::Parse(json));
  absl::Status status;
  const JsonField root(document, status);
  const PostedCounters counters{
      .successes = root["successCount"].Integer(kMaxCount),
      .errors = root["errorCount"].Integer(kMaxCount),
      .errors_since_last_success =
          root["errorsSinceLastSuccess"].Integer(kMaxCount),
      .last_success = ReadTime(root["lastSuccess"]),
      .last_error = ReadTime(root["lastError"])};
  if (!status.ok()) return status;
  return counters;
}

absl::StatusOr<std::optional<Schedule>> ScheduleOf(const JobDefinition& job) {
  if (!job.parents().empty()) return std::optional<Schedule>();
  ASSIGN_OR_RETURN(
      Schedule schedule,
      job.cron().empty()
          ? Schedule::FromIso8601(job.schedule(), job.time_zone(),
                                  job.posted_ms())
          : Schedule::FromCron(job.cron(), job.time_zone(), job.posted_ms()));
  return std::optional<Schedule>(std::move(schedule));
}

absl::StatusOr<Millis> ParseEpsilon(absl::string_view text) {
  ASSIGN_OR_RETURN(const Period period, ParsePeriod(text));
  if (period.nominal() < kSecond) {
    return absl::InvalidArgumentError(
        "every run would be missed; use PT1S or longer, or leave it out");
  }
  return period.nominal();
}

}  // namespace quorate::chronos
