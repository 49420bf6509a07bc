#include "core/marathon/state/storage/codec.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/state/ports.h"
#include "core/marathon/state/storage/records.pb.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

int64_t Nanos(io::WallTime time) { return time.time_since_epoch().count(); }
io::WallTime Time(int64_t nanos) { return io::WallTime(io::Duration(nanos)); }

absl::Status Malformed() { return absl::DataLossError("malformed record"); }

bool IsCondition(uint32_t number) {
  return number <= static_cast<uint32_t>(Condition::kUnknown);
}

absl::StatusOr<RunSpecPtr> FindVersion(const Workload* workload,
                                       int64_t version) {
  if (workload != nullptr) {
    const auto it = workload->versions.find(Time(version));
    if (it != workload->versions.end()) return it->second;
  }
  return absl::DataLossError(absl::StrCat("the definition of version ",
                                          FormatTimestamp(Time(version)),
                                          " is missing"));
}

void Write(const Agent& agent, records::Instance::Agent* out) {
  out->set_id(agent.id);
  out->set_hostname(agent.hostname);
  out->set_ip(agent.ip);
  if (agent.port != 0) out->set_port(agent.port);
  if (!agent.region.empty()) out->set_region(agent.region);
  if (!agent.zone.empty()) out->set_zone(agent.zone);
  for (const auto& [name, value] : agent.attributes) {
    records::Instance::Attribute& attribute = *out->add_attributes();
    attribute.set_name(name);
    attribute.set_value(value);
  }
}

Agent Read(const records::Instance::Agent& in) {
  Agent agent{.id = in.id(),
              .hostname = in.hostname(),
              .ip = in.ip(),
              .region = in.region(),
              .zone = in.zone(),
              .port = in.port()};
  for (const records::Instance::Attribute& attribute : in.attributes()) {
    agent.attributes.emplace(attribute.name(), attribute.value());
  }
  return agent;
}

void Write(const HealthResult& health, records::Instance::Health* out) {
  out->set_check(health.check);
  out->set_alive(health.alive);
  if (health.first_success)
    out->set_first_success(Nanos(*health.first_success));
  if (health.last_success) out->set_last_success(Nanos(*health.last_success));
  if (health.last_failure) {
    out->set_last_failure(Nanos(*health.last_failure));
    out->set_last_failure_cause(health.last_failure_cause);
  }
}

HealthResult Read(const records::Instance::Health& in) {
  HealthResult health{.check = in.check(),
                      .alive = in.alive(),
                      .last_failure_cause = in.last_failure_cause()};
  if (in.has_first_success()) health.first_success = Time(in.first_success());
  if (in.has_last_success()) health.last_success = Time(in.last_success());
  if (in.has_last_failure()) health.last_failure = Time(in.last_failure());
  return health;
}

void Write(const CheckResult& check, records::Instance::Check* out) {
  if (check.exit_code) out->set_exit_code(*check.exit_code);
  if (check.http_status) out->set_http_status(*check.http_status);
  if (check.tcp_succeeded) out->set_tcp_succeeded(*check.tcp_succeeded);
}

CheckResult Read(const records::Instance::Check& in) {
  CheckResult check;
  if (in.has_exit_code()) check.exit_code = in.exit_code();
  if (in.has_http_status()) check.http_status = in.http_status();
  if (in.has_tcp_succeeded()) check.tcp_succeeded = in.tcp_succeeded();
  return check;
}

void Write(const TaskProcess& process, records::Instance::Process* out) {
  out->set_state(static_cast<uint32_t>(process.state));
  out->set_restarts(process.restarts);
  out->set_failures(process.failures);
  if (process.restarted_at) out->set_restarted_at(Nanos(*process.restarted_at));
  out->set_message(process.message);
  out->set_rule(process.rule);
  if (process.lacks_check) out->set_lacks_check(true);
}

TaskProcess Read(const records::Instance::Process& in) {
  TaskProcess process{.state = static_cast<TaskProcess::State>(in.state()),
                      .restarts = in.restarts(),
                      .failures = in.failures(),
                      .message = in.message(),
                      .rule = in.rule(),
                      .lacks_check = in.lacks_check()};
  if (in.has_restarted_at()) process.restarted_at = Time(in.restarted_at());
  return process;
}

void Write(const Task& task, records::Instance::Task* out) {
  out->set_id(task.id);
  out->set_condition(static_cast<uint32_t>(task.condition));
  if (task.started_at) out->set_started_at(Nanos(*task.started_at));
  out->set_updated_at(Nanos(task.updated_at));
  for (const int port : task.host_ports) out->add_host_ports(port);
  for (const std::string& ip : task.ip_addresses) out->add_ip_addresses(ip);
  for (const HealthResult& health : task.health) {
    Write(health, out->add_health());
  }
  if (task.check) Write(*task.check, out->mutable_check());
  if (task.promoted_at) out->set_promoted_at(Nanos(*task.promoted_at));
  if (task.process != TaskProcess())
    Write(task.process, out->mutable_process());
  if (!task.image_digest.empty()) out->set_image_digest(task.image_digest);
  if (!task.unmounted_volumes.empty())
    out->set_unmounted_volumes(task.unmounted_volumes);
}

Task Read(const records::Instance::Task& in) {
  Task task{
      .id = in.id(),
      .condition = static_cast<Condition>(in.condition()),
      .updated_at = Time(in.updated_at()),
      .host_ports = {in.host_ports().begin(), in.host_ports().end()},
      .ip_addresses = {in.ip_addresses().begin(), in.ip_addresses().end()}};
  if (in.has_started_at()) task.started_at = Time(in.started_at());
  for (const auto& health : in.health()) task.health.push_back(Read(health));
  if (in.has_check()) task.check = Read(in.check());
  if (in.has_promoted_at()) task.promoted_at = Time(in.promoted_at());
  task.process = Read(in.process());
  task.image_digest = in.image_digest();
  task.unmounted_volumes = in.unmounted_volumes();
  return task;
}

// The engine indexes tasks, ports and checks by their place in the definition.
bool FitsDefinition(const records::Instance& record, const RunSpec& spec) {
  const App* app = spec.app();
  std::vector<int> ports(app ? 1 : spec.pod()->containers.size());
  if (record.tasks_size() != std::ssize(ports)) return false;
  for (const DeclaredPort& port : DeclaredPorts(spec)) {
    if (port.host_port) ++ports[port.task];
  }
  const auto is_check = [&](const records::Instance::Health& health) {
    return health.check() >= 0 &&
           health.check() < (app ? std::ssize(app->health_checks) : 1);
  };
  return std::ranges::equal(
      record.tasks(), ports, [&](const auto& task, int count) {
        return IsCondition(task.condition()) &&
               task.host_ports_size() == count &&
               std::ranges::all_of(task.health(), is_check);
      });
}

void WriteServiceRecord(const ServiceRecord& service,
                        records::Workload& record) {
  if (service.unproven) record.set_unproven(true);
  if (service.was_reachable) record.set_was_reachable(true);
  for (const ServiceCause each : service.waived)
    record.add_waived(static_cast<uint32_t>(each));
  if (service.failure != ServiceCause::kNone) {
    record.set_failure_cause(static_cast<uint32_t>(service.failure));
    record.set_failure_text(service.failure_text);
  }
  for (const PortRecord& each : service.ports) {
    records::Workload::Ports& out = *record.add_ports();
    out.set_config(Nanos(each.config));
    out.mutable_open()->Add(each.open.begin(), each.open.end());
    out.mutable_steady()->Add(each.steady.begin(), each.steady.end());
    out.mutable_declared()->Add(each.declared.begin(), each.declared.end());
    for (const auto& [name, port] : each.routes) {
      records::Workload::Ports::Route& route = *out.add_routes();
      route.set_name(name);
      route.set_port(port);
    }
  }
}

ServiceRecord ReadServiceRecord(const records::Workload& record) {
  ServiceRecord service{.unproven = record.unproven()};
  service.was_reachable = record.was_reachable();
  for (const uint32_t each : record.waived()) {
    if (each <= static_cast<uint32_t>(ServiceCause::kLast))
      service.waived.insert(static_cast<ServiceCause>(each));
  }
  // This release cannot tell when a cause of a later one ends.
  if (record.failure_cause() <= static_cast<uint32_t>(ServiceCause::kLast)) {
    service.failure = static_cast<ServiceCause>(record.failure_cause());
    service.failure_text = record.failure_text();
  }
  for (const records::Workload::Ports& in : record.ports()) {
    service.ports.push_back({Time(in.config()),
                             {in.open().begin(), in.open().end()},
                             {in.steady().begin(), in.steady().end()},
                             {in.declared().begin(), in.declared().end()}});
    for (const auto& route : in.routes())
      service.ports.back().routes[route.name()] = route.port();
  }
  return service;
}

template <typename Record>
void WriteGaps(const std::vector<VolumeCopy::Gap>& gaps, Record& record) {
  for (const VolumeCopy::Gap& gap : gaps) {
    records::VolumeCopy::Gap& out = *record.add_gaps();
    out.set_from(Nanos(gap.from));
    if (gap.until) out.set_until(Nanos(*gap.until));
  }
}

template <typename Record>
std::vector<VolumeCopy::Gap> ReadGaps(const Record& record) {
  std::vector<VolumeCopy::Gap> gaps;
  for (const records::VolumeCopy::Gap& gap : record.gaps()) {
    gaps.push_back({Time(gap.from())});
    if (gap.has_until()) gaps.back().until = Time(gap.until());
  }
  return gaps;
}

}  // namespace

std::string EncodeFramework(const std::string& id) {
  records::Framework record;
  record.set_format(kStoreFormat);
  record.set_id(id);
  return record.SerializeAsString();
}

absl::StatusOr<std::string> DecodeFramework(const std::string& bytes) {
  records::Framework record;
  if (!record.ParseFromString(bytes)) return Malformed();
  if (record.format() > kStoreFormat) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the state has format ", record.format(), ", but this release reads ",
        kStoreFormat, "; run the newer release or restore a backup"));
  }
  return record.id();
}

namespace {

void WriteWrittenUploads(const Workload& workload, records::Workload& record) {
  for (const auto& [slot, written] : workload.written_uploads) {
    for (const auto& [path, digest] : written.digests) {
      records::Workload::WrittenUpload& out = *record.add_written_uploads();
      out.set_slot(slot);
      out.set_agent_id(written.agent_id);
      out.set_path(path);
      out.set_digest(digest);
    }
  }
}

void ReadWrittenUploads(const records::Workload& record, Workload& workload) {
  for (const records::Workload::WrittenUpload& in : record.written_uploads()) {
    WrittenUploads& written = workload.written_uploads[in.slot()];
    written.agent_id = in.agent_id();
    written.digests[in.path()] = in.digest();
  }
}

}  // namespace

std::string EncodeWorkload(const Workload& workload, const RunSpec* current) {
  records::Workload record;
  if (current) record.set_catalog_version(Nanos(current->version));
  if (workload.active) {
    record.set_active_version(Nanos(workload.active->version));
  }
  if (const auto& failure = workload.last_failure) {
    records::Workload::Failure& out = *record.mutable_last_failure();
    out.set_task_id(failure->task_id);
    out.set_agent_id(failure->agent_id);
    out.set_host(failure->host);
    out.set_condition(static_cast<uint32_t>(failure->condition));
    out.set_message(failure->message);
    out.set_time(Nanos(failure->time));
    out.set_version(Nanos(failure->version));
    out.set_host_removed(failure->host_removed);
  }
  WriteServiceRecord(workload.service_record, record);
  WriteWrittenUploads(workload, record);
  record.set_failures(workload.failures);
  record.set_suspended(workload.suspended);
  if (const auto& canary = workload.canary) {
    record.set_canary_phase(static_cast<uint32_t>(canary->phase));
    record.set_promoted_at(Nanos(canary->promoted_at));
  }
  for (const std::string& id : workload.destinations)
    record.add_destinations(id);
  for (const int slot : workload.vacated_slots) record.add_vacated_slots(slot);
  if (workload.completed_config != Version())
    record.set_completed_config(Nanos(workload.completed_config));
  if (workload.completed_at)
    record.set_completed_at(Nanos(*workload.completed_at));
  if (workload.finished_runs > 0)
    record.set_finished_runs(workload.finished_runs);
  if (workload.finished_config_runs > 0) {
    record.set_finished_config(Nanos(workload.finished_config));
    record.set_finished_config_runs(workload.finished_config_runs);
  }
  if (workload.created_at) record.set_created_at(Nanos(*workload.created_at));
  if (workload.restarts_as_written) record.set_restarts_as_written(true);
  if (workload.replaces_working) record.set_replaces_working(true);
  for (const std::string& id : workload.vacated) record.add_vacated(id);
  if (workload.time_to_readiness)
    record.set_time_to_readiness(workload.time_to_readiness->count());
  if (const auto& pinned = workload.pinned_images) {
    record.set_pinned_config(Nanos(pinned->config));
    record.mutable_pinned_digests()->Add(pinned->digests.begin(),
                                         pinned->digests.end());
  }
  return record.SerializeAsString();
}

absl::StatusOr<RunSpecPtr> DecodeWorkload(const std::string& bytes,
                                          Workload& workload) {
  records::Workload record;
  if (!record.ParseFromString(bytes) ||
      !IsCondition(record.last_failure().condition()) ||
      record.canary_phase() > static_cast<uint32_t>(Canary::Phase::kPromoted)) {
    return Malformed();
  }
  if (record.has_active_version()) {
    ASSIGN_OR_RETURN(workload.active,
                     FindVersion(&workload, record.active_version()));
    workload.instances.SetCurrent(workload.active);
  }
  if (record.has_last_failure()) {
    const records::Workload::Failure& in = record.last_failure();
    workload.last_failure = {
        .task_id = in.task_id(),
        .agent_id = in.agent_id(),
        .host = in.host(),
        .condition = static_cast<Condition>(in.condition()),
        .message = in.message(),
        .time = Time(in.time()),
        .version = Time(in.version()),
        .host_removed = in.host_removed()};
  }
  workload.service_record = ReadServiceRecord(record);
  ReadWrittenUploads(record, workload);
  workload.failures = record.failures();
  workload.suspended = record.suspended();
  if (record.has_canary_phase()) {
    workload.canary = {
        .phase = static_cast<Canary::Phase>(record.canary_phase()),
        .promoted_at = Time(record.promoted_at())};
  }
  workload.destinations = {record.destinations().begin(),
                           record.destinations().end()};
  workload.vacated_slots = {record.vacated_slots().begin(),
                            record.vacated_slots().end()};
  workload.completed_config = Time(record.completed_config());
  if (record.has_completed_at())
    workload.completed_at = Time(record.completed_at());
  workload.finished_runs = record.finished_runs();
  workload.finished_config = Time(record.finished_config());
  workload.finished_config_runs = record.finished_config_runs();
  if (record.has_created_at()) workload.created_at = Time(record.created_at());
  workload.restarts_as_written = record.restarts_as_written();
  workload.replaces_working = record.replaces_working();
  workload.vacated = {record.vacated().begin(), record.vacated().end()};
  if (record.has_time_to_readiness())
    workload.time_to_readiness = io::Duration(record.time_to_readiness());
  if (record.has_pinned_config()) {
    workload.pinned_images = {
        Time(record.pinned_config()),
        {record.pinned_digests().begin(), record.pinned_digests().end()}};
  }
  if (!record.has_catalog_version()) return RunSpecPtr();
  return FindVersion(&workload, record.catalog_version());
}

std::string EncodeRevisions(const RevisionTree& tree) {
  records::Revisions record;
  for (const auto& [id, revision] : tree.all) {
    records::Revisions::Revision& out = *record.add_revisions();
    out.set_id(Nanos(id));
    out.set_parent(Nanos(revision.parent));
    out.set_cause(static_cast<uint32_t>(revision.cause));
    out.set_outcome(static_cast<uint32_t>(revision.outcome));
    out.set_content(Nanos(revision.content));
    out.set_definition(Nanos(revision.definition));
    out.set_replicas(revision.replicas);
    out.set_ran(revision.ran);
    if (!revision.user.empty()) out.set_user(revision.user);
    if (!revision.message.empty()) out.set_message(revision.message);
  }
  record.set_head(Nanos(tree.head));
  record.set_is_deleted(tree.is_deleted);
  record.set_is_returning(tree.is_returning);
  if (tree.is_kept_stopped) record.set_is_kept_stopped(true);
  record.set_latest(Nanos(tree.latest));
  record.set_instances(tree.instances);
  for (const auto& [from, revision] : tree.periods) {
    records::Revisions::Period& out = *record.add_periods();
    out.set_from(Nanos(from));
    out.set_revision(Nanos(revision));
  }
  return record.SerializeAsString();
}

absl::StatusOr<RevisionTree> DecodeRevisions(const std::string& bytes) {
  records::Revisions record;
  if (!record.ParseFromString(bytes)) return Malformed();
  RevisionTree tree = {.head = Time(record.head()),
                       .is_deleted = record.is_deleted(),
                       .is_returning = record.is_returning(),
                       .is_kept_stopped = record.is_kept_stopped(),
                       .latest = Time(record.latest()),
                       .instances = record.instances()};
  for (const records::Revisions::Revision& in : record.revisions()) {
    if (in.outcome() > static_cast<uint32_t>(Revision::Outcome::kFailed))
      return Malformed();
    const bool is_known =
        in.cause() <= static_cast<uint32_t>(Revision::Cause::kEditInPlace);
    tree.all[Time(in.id())] = {
        .parent = Time(in.parent()),
        .cause = static_cast<Revision::Cause>(is_known ? in.cause() : 0),
        .outcome = static_cast<Revision::Outcome>(in.outcome()),
        .content = Time(in.content()),
        .definition = Time(in.definition()),
        .replicas = in.replicas(),
        .ran = in.ran(),
        .user = in.user(),
        .message = in.message()};
  }
  for (const records::Revisions::Period& in : record.periods())
    tree.periods[Time(in.from())] = Time(in.revision());
  if (!tree.all.contains(tree.head)) return Malformed();
  return tree;
}

std::string EncodeInstance(const Instance& instance) {
  records::Instance record;
  record.set_spec_id(instance.spec->id);
  record.set_version(Nanos(instance.spec->version));
  Write(*instance.agent, record.mutable_agent());
  record.set_staged_at(Nanos(instance.staged_at));
  for (const Task& task : instance.tasks) Write(task, record.add_tasks());
  if (instance.decommissioned) record.set_decommissioned(true);
  if (instance.unreachable_since) {
    record.set_unreachable_since(Nanos(*instance.unreachable_since));
  }
  if (instance.inactive) record.set_inactive(true);
  if (instance.awaits_readiness) record.set_awaits_readiness(true);
  if (instance.readiness && instance.readiness->awaits_uptime)
    record.set_passed_readiness(true);
  if (instance.awaits_ports) record.set_awaits_ports(true);
  if (instance.closed_port != 0) record.set_closed_port(instance.closed_port);
  if (instance.suspicion != Suspicion::kNone) record.set_suspected(true);
  if (instance.move_requested) record.set_move_requested(true);
  if (instance.slot > 0) record.set_slot(instance.slot);
  if (instance.index > 0) record.set_index(instance.index);
  return record.SerializeAsString();
}

absl::StatusOr<Instance> DecodeInstance(std::string id,
                                        const std::string& bytes,
                                        const State& state) {
  records::Instance record;
  if (!record.ParseFromString(bytes)) return Malformed();
  ASSIGN_OR_RETURN(auto spec, FindVersion(state.FindWorkload(record.spec_id()),
                                          record.version()));
  if (!FitsDefinition(record, *spec)) return Malformed();
  Instance instance{
      .id = std::move(id),
      .spec = std::move(spec),
      .agent = std::make_shared<const Agent>(Read(record.agent())),
      .staged_at = Time(record.staged_at()),
      .decommissioned = record.decommissioned(),
      .inactive = record.inactive(),
      .awaits_readiness = record.awaits_readiness(),
      .move_requested = record.move_requested(),
      .index = record.index()};
  instance.slot = record.slot();
  instance.evacuating = instance.move_requested &&
                        !HasLocalData(*instance.spec) &&
                        IsReplicated(*instance.spec);
  for (const auto& task : record.tasks()) instance.tasks.push_back(Read(task));
  instance.awaits_ports = record.awaits_ports();
  instance.closed_port = record.closed_port();
  if (record.suspected()) instance.suspicion = Suspicion::kSuspected;
  if (record.passed_readiness())
    instance.readiness = {.ready = true, .awaits_uptime = true};
  if (record.has_unreachable_since()) {
    instance.unreachable_since = Time(record.unreachable_since());
  }
  return instance;
}

std::string EncodeReservation(const Reservation& reservation) {
  records::Reservation record;
  record.set_spec_id(reservation.spec_id);
  record.set_role(reservation.role);
  record.set_shape(reservation.shape);
  Write(*reservation.agent, record.mutable_agent());
  record.set_created_at(Nanos(reservation.created_at));
  record.set_goal(static_cast<uint32_t>(reservation.goal));
  record.set_incarnation(reservation.incarnation);
  record.set_has_data(reservation.has_data);
  if (reservation.spare) record.set_spare(true);
  if (reservation.resized) record.set_resized(true);
  if (reservation.agent_gone) record.set_agent_gone(true);
  if (reservation.has_later_writes) record.set_has_later_writes(true);
  if (reservation.copy != Reservation::Copy::kCurrent)
    record.set_copy(static_cast<uint32_t>(reservation.copy));
  if (!reservation.origin.empty()) record.set_origin(reservation.origin);
  if (reservation.index > 0) record.set_index(reservation.index);
  WriteGaps(reservation.gaps, record);
  if (reservation.expires_at) {
    record.set_expires_at(Nanos(*reservation.expires_at));
    record.set_definition(EncodeSpec(*reservation.spec));
  }
  if (reservation.volume_ids) {
    for (const auto& [name, id] : *reservation.volume_ids) {
      records::Reservation::Volume& volume = *record.add_adopted_volumes();
      volume.set_name(name);
      volume.set_id(id);
    }
  }
  return record.SerializeAsString();
}

absl::StatusOr<Reservation> DecodeReservation(std::string id,
                                              const std::string& bytes) {
  using Goal = Reservation::Goal;
  records::Reservation record;
  // A default for one of these would have the volumes destroyed.
  if (!record.ParseFromString(bytes) || !record.has_spec_id() ||
      !record.has_shape() || !record.has_has_data() ||
      record.copy() > static_cast<uint32_t>(Reservation::Copy::kReplaced) ||
      record.goal() > static_cast<uint32_t>(Goal::kRelease)) {
    return Malformed();
  }
  VolumeIds ids;
  for (const auto& volume : record.adopted_volumes()) {
    ids[volume.name()] = volume.id();
  }
  Reservation reservation{
      .id = std::move(id),
      .spec_id = record.spec_id(),
      .role = record.role(),
      .shape = record.shape(),
      .agent = std::make_shared<const Agent>(Read(record.agent())),
      .created_at = Time(record.created_at()),
      .goal = static_cast<Goal>(record.goal()),
      .incarnation = record.incarnation(),
      .has_data = record.has_data(),
      .volume_ids = ids.empty() ? nullptr : std::make_shared<VolumeIds>(ids),
      .spare = record.spare(),
      .resized = record.resized(),
      .agent_gone = record.agent_gone(),
      .copy = static_cast<Reservation::Copy>(record.copy()),
      .origin = record.origin(),
      .index = record.index(),
      .has_later_writes = record.has_later_writes(),
      .gaps = ReadGaps(record)};
  if (record.has_expires_at()) {
    ASSIGN_OR_RETURN(reservation.spec, DecodeSpec(record.definition()));
    reservation.expires_at = Time(record.expires_at());
  }
  return reservation;
}

std::string EncodeVolumeCopy(const VolumeCopy& copy) {
  records::VolumeCopy record;
  record.set_name(copy.name);
  Write(*copy.agent, record.mutable_agent());
  record.set_created_at(Nanos(copy.created_at));
  record.set_goal(static_cast<uint32_t>(copy.goal));
  record.set_revision(copy.revision);
  record.set_created(copy.created);
  record.set_hold(copy.hold);
  if (copy.expires_at) record.set_expires_at(Nanos(*copy.expires_at));
  if (copy.deleted_at) record.set_deleted_at(Nanos(*copy.deleted_at));
  if (copy.has_later_writes) record.set_has_later_writes(true);
  WriteGaps(copy.gaps, record);
  return record.SerializeAsString();
}

absl::StatusOr<VolumeCopy> DecodeVolumeCopy(std::string id,
                                            const std::string& bytes) {
  records::VolumeCopy record;
  if (!record.ParseFromString(bytes) ||
      record.goal() > static_cast<uint32_t>(VolumeCopy::Goal::kDestroy)) {
    return Malformed();
  }
  VolumeCopy copy{.id = std::move(id),
                  .name = record.name(),
                  .agent = std::make_shared<const Agent>(Read(record.agent())),
                  .created_at = Time(record.created_at()),
                  .goal = static_cast<VolumeCopy::Goal>(record.goal()),
                  .revision = record.revision(),
                  .created = record.created(),
                  .hold = record.hold()};
  if (record.has_expires_at()) copy.expires_at = Time(record.expires_at());
  if (record.has_deleted_at()) copy.deleted_at = Time(record.deleted_at());
  copy.has_later_writes = record.has_later_writes();
  copy.gaps = ReadGaps(record);
  return copy;
}

std::string EncodePlan(const DeploymentPlan& plan) {
  records::Plan record;
  record.set_change(EncodeChange(*plan.change));
  for (const Step& step : plan.steps) {
    records::Plan::Step& out = *record.add_steps();
    for (const Action& action : step) {
      records::Plan::Action& added = *out.add_actions();
      added.set_type(static_cast<uint32_t>(action.type));
      added.set_id(action.id);
      added.set_is_pod(action.is_pod);
    }
  }
  record.set_rollback_of(plan.rollback_of);
  if (plan.verify) record.set_verify(true);
  for (const std::string& id : plan.awaited) record.add_awaited(id);
  return record.SerializeAsString();
}

absl::StatusOr<DeploymentPlan> DecodePlan(std::string id,
                                          const std::string& bytes) {
  records::Plan record;
  if (!record.ParseFromString(bytes)) return Malformed();
  ASSIGN_OR_RETURN(Change change, DecodeChange(record.change()));
  DeploymentPlan plan{
      .id = std::move(id),
      .change = std::make_shared<const Change>(std::move(change)),
      .rollback_of = record.rollback_of(),
      .verify = record.verify(),
      .awaited = {record.awaited().begin(), record.awaited().end()}};
  for (const records::Plan::Step& in : record.steps()) {
    Step& step = plan.steps.emplace_back();
    for (const records::Plan::Action& action : in.actions()) {
      if (action.type() > static_cast<uint32_t>(Action::Type::kStop) ||
          !plan.change->specs.contains(action.id())) {
        return Malformed();
      }
      step.push_back({static_cast<Action::Type>(action.type()), action.id(),
                      action.is_pod()});
    }
  }
  return plan;
}

std::string EncodeOutcome(const DeploymentOutcome& outcome) {
  records::Outcome record;
  record.set_id(outcome.id);
  record.set_version(Nanos(outcome.version));
  record.set_result(static_cast<uint32_t>(outcome.result));
  record.set_reason(outcome.reason);
  record.set_rollback_id(outcome.rollback_id);
  record.set_finished_at(Nanos(outcome.finished_at));
  if (!outcome.task_id.empty()) {
    record.set_task_id(outcome.task_id);
    record.set_agent_id(outcome.agent_id);
  }
  record.mutable_codes()->Add(outcome.codes.begin(), outcome.codes.end());
  return record.SerializeAsString();
}

absl::StatusOr<DeploymentOutcome> DecodeOutcome(const std::string& bytes) {
  using Result = DeploymentOutcome::Result;
  records::Outcome record;
  if (!record.ParseFromString(bytes) ||
      record.result() > static_cast<uint32_t>(Result::kCancelled)) {
    return Malformed();
  }
  return DeploymentOutcome{
      .id = record.id(),
      .version = Time(record.version()),
      .result = static_cast<Result>(record.result()),
      .reason = record.reason(),
      .rollback_id = record.rollback_id(),
      .finished_at = Time(record.finished_at()),
      .task_id = record.task_id(),
      .agent_id = record.agent_id(),
      .codes = {record.codes().begin(), record.codes().end()}};
}

}  // namespace quorate::marathon
