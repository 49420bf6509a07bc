// The encodings of single agents, tasks, executors, offers and frameworks: the
// classic JSON of /state, and the messages of the v1 operator API. Pure.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_ENCODERS_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_ENCODERS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "core/master/snapshot/records.h"
#include "core/master/state/context.h"
#include "core/protocol/api/master.pb.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {

// Classic JSON. The functions append to `out`. An element begins with a comma,
// and so does each of a sequence of members.
namespace classic {

using StateCounts = std::array<int64_t, mesos::v1::TaskState_ARRAYSIZE>;

// The ids of a task. Callers have them at hand, while each one inside the task
// is three cache misses away.
struct TaskIds {
  absl::string_view task;
  absl::string_view framework;
  absl::string_view agent;
};

class TaskEncoder {
 public:
  void Append(const Task& task, const TaskIds& ids, std::string* out);
  // For a caller that has unpacked the task into `info`.
  void Append(const Task& task, const mesos::v1::Task& info, const TaskIds& ids,
              std::string* out);

 private:
  // The resources of the previous task. Consecutive tasks mostly have the same
  // resources.
  std::optional<Resources> resources_;
  std::string resources_text_;
};

void AppendExecutor(const std::string& framework_id,
                    const std::string& agent_id, const Executor& executor,
                    std::string* out);
void AppendOffer(const Offer& offer, std::string* out);

// These two leave the object open.
void EncodeAgent(const Cluster& cluster, const Agent& agent, Detail detail,
                 AgentRecord* record);
void EncodeRecoveredAgent(const std::string& id,
                          const mesos::v1::AgentInfo& info,
                          AgentRecord* record);
// The text of an agent with reservations, without those of hidden roles.
std::string FilteredAgent(const AgentRecord& agent,
                          const auth::ViewFilter& filter);

// The members that /state and /state-summary share.
std::string FrameworkSummary(const Snapshot::FrameworkView& framework);
// The further members of /state, before and after the framework's lists.
std::string FrameworkDetails(const Snapshot::FrameworkView& framework);
std::string FrameworkTrailer(const Snapshot::FrameworkView& framework);
std::string Counts(const StateCounts& counts);

// The members of /state before "slaves".
std::string StateHeader(const Context& context, const Snapshot& snapshot,
                        const std::optional<mesos::v1::MasterInfo>& leader,
                        const auth::ViewFilter& filter);
// The members of /state-summary before "slaves".
std::string SummaryHeader(const Context& context);

std::string FlagsObject(const MasterOptions& options);
std::string VersionObject();

}  // namespace classic

namespace v1 {

using AgentMessage = mesos::v1::master::Response::GetAgents::Agent;
using FrameworkMessage = mesos::v1::master::Response::GetFrameworks::Framework;

// Appends `resources` with both forms of a reservation, as Mesos' endpoints do:
// old clients read `role`, and only `reservations` can express a refinement.
void AppendResources(const Resources& resources, Resources::Protos* out);

void FillAgent(const Cluster& cluster, const Agent& agent, AgentMessage* out);
bool HasReservations(const AgentMessage& agent);
// Removes the reservations of hidden roles.
void FilterAgent(const auth::ViewFilter& filter, AgentMessage* agent);
// Without offers and resources.
void FillFramework(const Framework& framework, FrameworkMessage* out);
void FillOffer(const Agent& agent, const Offer& offer, mesos::v1::Offer* out);

// Appends `message` as an element of the repeated field with that number.
void AppendElement(Encoding encoding, int field,
                   const google::protobuf::Message& message, std::string* out);
// The tag of a field that holds a message, and the length of that message.
std::string FieldPrefix(int field, size_t length);

}  // namespace v1

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_ENCODERS_H_
