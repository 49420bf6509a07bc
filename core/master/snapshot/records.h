// Immutable records of the cluster's state, from which large responses are
// assembled. A snapshot is a list of pointers to records, so snapshots share
// the records of everything that did not change between them.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_RECORDS_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/master/snapshot/budget.h"
#include "core/protocol/api/master.pb.h"
#include "core/resources/resources.h"

namespace quorate::master {

enum class Encoding {
  kClassic,   // The JSON of /state.
  kJson,      // v1 messages as JSON.
  kProtobuf,  // v1 messages in binary.
};

enum class Detail {
  kBrief,      // Tasks are counted, but have no text.
  kTasks,      // Tasks have their text.
  kResources,  // As kBrief, and agents list their resources as in /slaves.
};

struct Format {
  Encoding encoding = Encoding::kClassic;
  Detail detail = Detail::kBrief;

  friend auto operator<=>(const Format&, const Format&) = default;
};

// Encoded elements of one list. In JSON each begins with a comma; in protobuf
// each begins with its tag and length.
struct Elements {
  struct Element {
    size_t end = 0;    // Offset in `text`.
    std::string user;  // Empty: the framework's user.
    // Set only for a task.
    mesos::v1::TaskState state = mesos::v1::TASK_STAGING;
    double start_time = 0;
    std::string owner = {};  // See auth::OwnerOfTask.
  };

  absl::string_view TextOf(size_t index) const {
    const size_t begin = index == 0 ? 0 : elements[index - 1].end;
    return absl::string_view(text).substr(begin, elements[index].end - begin);
  }
  size_t bytes() const {
    return text.size() + elements.size() * sizeof(Element);
  }

  std::string text;
  std::vector<Element> elements;
};

// What one framework runs on one agent.
struct Workload {
  std::string framework_id;
  Elements tasks;
  Elements executors;
  Resources used;
};

// What one framework is offered on one agent.
struct Offered {
  std::string framework_id;
  std::string text;  // List elements, as in Elements.
  Resources resources;
};

// What is needed to encode an agent again without the reservations of roles
// that a client may not see.
struct Reservations {
  // Classic: where "reserved_resources" and the members of Detail::kResources
  // lie in the agent's text.
  size_t summary_begin = 0;
  size_t summary_end = 0;
  size_t lists_begin = 0;
  Resources total;
  Resources used;
  Resources offered;
  // v1.
  mesos::v1::master::Response::GetAgents::Agent message;
};

// A registered or a recovered agent, without its tasks.
struct AgentRecord {
  std::string id;
  bool active = false;
  // A list element. The classic one lacks its closing brace.
  std::string text;
  std::vector<Offered> offers;
  // Null if the agent has no reservations.
  std::unique_ptr<const Reservations> reservations;
  Charge charge;
};

// The tasks and executors of one agent. They change less often than its offers.
struct WorkloadRecord {
  std::vector<Workload> frameworks;
  Charge charge;
};

// A framework without its tasks and offers. It is encoded for each response.
struct FrameworkRecord {
  std::string id;
  mesos::v1::master::Response::GetFrameworks::Framework message;
  bool has_reregistered = false;
  bool is_multi_role = false;
  Charge charge;
};

struct PastTaskRecord {
  uint64_t serial = 0;  // Task::serial.
  Elements task;        // Exactly one.
  Charge charge;
};

// The unreachable and completed tasks of one framework, oldest first.
struct HistoryRecord {
  using Tasks = std::vector<std::shared_ptr<const PastTaskRecord>>;

  Tasks unreachable;
  Tasks completed;
  size_t task_bytes = 0;  // The charges of both.
  Charge charge;
};

// The state of the cluster at one instant.
class Snapshot {
 public:
  template <typename Record>
  using Records = std::vector<std::shared_ptr<const Record>>;

  // One framework with all that belongs to it, in the order of the agents.
  struct FrameworkView {
    const FrameworkRecord* record = nullptr;
    const HistoryRecord* history = nullptr;
    std::vector<const Workload*> workloads;
    std::vector<const std::string*> agent_ids;  // One for each workload.
    std::vector<const Offered*> offers;
    Resources used;
    Resources offered;
    size_t reserved_parts = 0;  // Summands of these that had reservations.
  };

  struct Contents {
    // By id. `workloads` has one record for each of `agents`.
    Records<AgentRecord> agents;
    Records<WorkloadRecord> workloads;
    Records<AgentRecord> recovered_agents;
    // The live frameworks by id, then the completed ones, oldest first.
    // `histories` has one record for each.
    Records<FrameworkRecord> frameworks;
    Records<HistoryRecord> histories;
    size_t live_frameworks = 0;
    size_t unreachable_agents = 0;
  };

  Snapshot(Contents contents, const Meter& meter);

  const Contents& contents() const { return contents_; }

  // Groups the records by framework. Returns true when that is complete.
  bool Index(Budget& budget);
  // The following require a complete index.
  // One for each of Contents::frameworks.
  const std::vector<FrameworkView>& frameworks() const { return views_; }
  // The live framework of that id, or null.
  const FrameworkView* Find(const std::string& id) const;
  size_t active_agents() const { return active_agents_; }

 private:
  void IndexAgent(size_t index, Budget& budget);

  const Contents contents_;
  std::vector<FrameworkView> views_;
  size_t indexed_agents_ = 0;
  size_t active_agents_ = 0;
  Charge charge_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_RECORDS_H_
