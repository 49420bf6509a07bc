// The API's views of the tasks of apps. An app's instance has one task.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_TASKS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_TASKS_H_

#include <string>
#include <vector>

#include "core/definitions/json/object.h"
#include "core/marathon/state/state.h"
#include "core/protocol/answers/lists.h"

namespace quorate::answers {
class LocalVolume;
class TaskFailure;
}  // namespace quorate::answers

namespace quorate::marathon {

using Instances = std::vector<const Instance*>;

// The instances of an app or pod, sorted by id.
Instances InstancesOf(const State& state, absl::string_view id);

struct TaskCounts {
  void Add(const Instance& instance);

  int staged = 0;
  int running = 0;
  int healthy = 0;
  int unhealthy = 0;
};
TaskCounts CountTasks(const Instances& instances);

// For a task that is embedded in its app: `servicePorts` is empty.
void WriteEmbeddedTask(const Instance* instance, ObjectWriter& out);
void WriteTask(const Instance* instance, ObjectWriter& out);

void PutIpAddresses(const Task& task, ObjectWriter& out);
void PutLocalVolumes(const RunSpec& spec, const std::string& instance_id,
                     ObjectWriter& out, const VolumeIds* adopted = nullptr);
answers::List<answers::LocalVolume> LocalVolumesOf(
    const RunSpec& spec, const std::string& instance_id,
    const VolumeIds* adopted);

// `workload` has a `last_failure`.
answers::TaskFailure LastFailureOf(const Workload& workload);

// Writes the member `readinessCheckResults`.
void PutReadinessResults(const Instances& instances, ObjectWriter& out);

// For each service port of each app, a line of tab-terminated fields: the app
// id with underscores, the service port, and host:port of each running task.
std::string EndpointLines(const State& state,
                          const std::vector<RunSpecPtr>& apps);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_TASKS_H_
