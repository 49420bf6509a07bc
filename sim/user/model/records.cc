#include "sim/user/model/records.h"

#include <algorithm>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/coordination/registry/registrar.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "core/marathon/projects/source.pb.h"
#include "core/marathon/volumes/parts.h"
#include "core/master/accounts/registry_accounts.h"
#include "glog/logging.h"

namespace quorate::sim::stack::model {
namespace {

// The servers note what they observe, and what they have been asked.
constexpr char kObservations[] =
    "marathon/instance: marathon/workload: marathon/revisions: "
    "marathon/files: marathon/history marathon/restored "
    "marathon/unrecorded: chronos/state/ chronos/history chronos/orphan/ "
    "chronos/run/ chronos/notification/ master/master master/admitted "
    "master/frameworks master/network/service "
    "master/network/problem/ master/network/change/ "
    "master/network/webhook-queue/ master/network/operation/ "
    "marathon/operation:";
// The backups of a schedule change these, and an expiry changes the copies.
constexpr char kTransfers[] = "marathon/transfer: marathon/backups:";
constexpr char kCopies[] = "marathon/copy: marathon/reservation:";

bool IsAmong(const char* prefixes, const std::string& key) {
  return std::ranges::any_of(
      std::vector<absl::string_view>(absl::StrSplit(prefixes, ' ')),
      [&](absl::string_view each) { return absl::StartsWith(key, each); });
}

bool HasSchedule(const Records& records) {
  return std::ranges::any_of(records, [](const auto& each) {
    marathon::records::BackupPlan plan;
    return IsAmong("marathon/backups: marathon/backup-scope:", each.first) &&
           plan.ParseFromString(each.second) &&
           plan.settings().every_seconds() > 0;
  });
}

// Each poll rewrites the record of a source, but not its settings.
std::string SettingsOfSource(const std::string& record) {
  marathon::records::Source source;
  CHECK(source.ParseFromString(record));
  return absl::StrJoin(
      {source.repository(), source.branch(), source.path(), source.variables()},
      "\n");
}

// Leaves out times and ciphertexts, which differ whenever an entry is written.
std::string ContentOf(const google::protobuf::Message& entry) {
  const std::unique_ptr<google::protobuf::Message> copy(entry.New());
  copy->CopyFrom(entry);
  for (const char* name : {"updated", "drain_start_time", "nonce", "sealed"}) {
    if (const auto* field = entry.GetDescriptor()->FindFieldByName(name))
      entry.GetReflection()->ClearField(copy.get(), field);
  }
  return copy->SerializePartialAsString();
}

// The first field of an entry, if that is text, tells it from the others.
void AddRegistry(const registry::Registry& registry, Records& records) {
  using google::protobuf::FieldDescriptor;
  const auto& reflection = *registry.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(registry, &fields);
  for (const FieldDescriptor* field : fields) {
    if (field->message_type() == nullptr) continue;
    const std::string prefix = absl::StrCat("master/", field->name(), "/");
    if (!field->is_repeated()) {
      records[prefix] =
          reflection.GetMessage(registry, field).SerializeAsString();
      continue;
    }
    const FieldDescriptor* const first = field->message_type()->field(0);
    for (int i = 0; i < reflection.FieldSize(registry, field); ++i) {
      const auto& entry = reflection.GetRepeatedMessage(registry, field, i);
      records[prefix + (first->cpp_type() == FieldDescriptor::CPPTYPE_STRING
                            ? entry.GetReflection()->GetString(entry, first)
                            : "")] += ContentOf(entry);
    }
  }
}

}  // namespace

const store::State* DurableRecordsOf(const FrameworkHostGroup& group) {
  FrameworkHostNode* const leader = group.Leader();
  return leader == nullptr ? nullptr : &leader->shell()->term()->store.state();
}

const marathon::State* StateOfMarathon(Stack& stack) {
  FrameworkHostNode* const node = stack.product.marathon.Leader();
  return node == nullptr || node->leader() == nullptr
             ? nullptr
             : &marathon::EngineOf(*node->leader()).state();
}

const registry::RegistryState* RegistryOf(Stack& stack) {
  MasterNode* const leader = stack.product.cluster.Leader();
  return leader == nullptr ? nullptr : &leader->role()->registry();
}

std::multimap<std::string, std::string> HostsOfVolumes(Stack& stack) {
  std::multimap<std::string, std::string> hosts;
  const marathon::State* const state = StateOfMarathon(stack);
  if (state == nullptr) return hosts;
  for (const auto& [id, copy] : state->volume_copies) {
    if (copy.goal == marathon::VolumeCopy::Goal::kCurrent)
      hosts.emplace(copy.name, copy.agent->hostname);
  }
  for (const auto& [id, each] : state->reservations) {
    if (each.copy == marathon::Reservation::Copy::kCurrent)
      hosts.emplace(each.spec_id, each.agent->hostname);
  }
  return hosts;
}

std::vector<std::string> VolumesInTransfer(Stack& stack) {
  std::vector<std::string> volumes;
  if (StateOfMarathon(stack) == nullptr) return volumes;
  for (const auto& [number, transfer] :
       marathon::VolumePartsOf(*stack.product.marathon.Leader()->leader())
           .transfers.all()) {
    if (transfer.state() <= marathon::records::Transfer::RUNNING)
      volumes.push_back(transfer.volume());
  }
  return volumes;
}

bool HasBackupSchedule(Stack& stack, const std::string& id) {
  if (StateOfMarathon(stack) == nullptr) return false;
  const marathon::BackupPlans& plans =
      marathon::VolumePartsOf(*stack.product.marathon.Leader()->leader())
          .transfers.plans();
  const marathon::records::BackupPlan& own = plans.Of(id);
  return plans.OfScope(id).settings().every_seconds() > 0 ||
         (own.settings().every_seconds() > 0 && !own.has_scope());
}

Records AllRecords(Stack& stack) {
  Records records;
  for (const auto& [prefix, group] :
       {std::pair("marathon/", &stack.product.marathon),
        std::pair("chronos/", &stack.product.chronos)}) {
    if (const store::State* const stored = DurableRecordsOf(*group)) {
      for (const auto& [key, value] : *stored)
        records[prefix + key] =
            key.starts_with("source:") ? SettingsOfSource(value) : value;
    }
  }
  if (const registry::RegistryState* const registry = RegistryOf(stack)) {
    AddRegistry(registry->ToProto(), records);
    // Their revision counts the requests.
    rights::Accounts accounts = master::ReadAccounts(*registry);
    accounts.clear_revision();
    records[absl::StrCat("master/network/", master::kAccountsKey)] =
        accounts.SerializeAsString();
  }
  return records;
}

std::string ChangedKeys(const Records& before, const Records& after,
                        bool volumes_expire) {
  const bool has_schedule = HasSchedule(before) || HasSchedule(after);
  std::vector<Records::value_type> changed;
  std::ranges::set_symmetric_difference(before, after,
                                        std::back_inserter(changed));
  std::string keys;
  for (const auto& [key, value] : changed) {
    if (!IsAmong(kObservations, key) &&
        !(has_schedule && IsAmong(kTransfers, key)) &&
        !((has_schedule || volumes_expire) && IsAmong(kCopies, key)))
      absl::StrAppend(&keys, key, " ");
  }
  return keys;
}

}  // namespace quorate::sim::stack::model
