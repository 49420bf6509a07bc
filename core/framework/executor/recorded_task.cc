#include "core/framework/executor/recorded_task.h"

#include <utility>

#include "io/transport/transport.h"

namespace quorate::executor {

RecordedTask::RecordedTask(io::Environment& environment, TaskRecords& records,
                           std::string container_id, TaskRecord record,
                           bool sends_killing)
    : environment_(environment),
      records_(records),
      container_id_(std::move(container_id)),
      record_(std::move(record)),
      runner_(
          environment.clock(), *record_.mutable_task(), *this, *this,
          {.sends_killing = sends_killing, .on_progress = [this] { Save(); }}) {
}

void RecordedTask::Save(std::function<void()> done) {
  *record_.mutable_progress() = runner_.progress();
  records_.Save(container_id_, record_,
                [alive = std::weak_ptr<bool>(alive_), done = std::move(done)] {
                  if (!alive.expired()) done();
                });
}

// The record precedes the signal. Otherwise the next process would report the
// end of the task as a failure.
void RecordedTask::Terminate() {
  if (record_.signalled()) return;
  Save([this] {
    if (runner_.ended() || record_.signalled()) return;
    record_.set_signalled(true);
    Save();
    Signal();
  });
}

std::unique_ptr<Probe> RecordedTask::ProbePort(uint16_t port,
                                               const std::string& http_path,
                                               Probe::Done done) {
  return executor::ProbePort(environment_.clock(),
                             io::WithoutTls(environment_.network()), port,
                             http_path, std::move(done));
}

}  // namespace quorate::executor
