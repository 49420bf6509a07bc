// What a highly available framework implements to run in a FrameworkHost.
//
//   class Cron final : public framework_host::Framework {
//    public:
//     Cron(io::Environment& environment, framework_host::FrameworkHost& host) {
//       host.AddLocalRoute("GET", "/ping", ...);
//     }
//     absl::StatusOr<std::unique_ptr<framework_host::Leader>> Lead(
//         const framework_host::Term& term) override {
//       return CronLeader::Recover(term.store.state(), ...);
//     }
//   };

#ifndef QUORATE_CORE_FRAMEWORK_HOST_FRAMEWORK_H_
#define QUORATE_CORE_FRAMEWORK_HOST_FRAMEWORK_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "core/coordination/store/store.h"
#include "io/environment.h"

namespace quorate::framework_host {

class FrameworkHost;

// One period of leadership of this instance.
struct Term {
  // Greater than the epoch of every earlier term on the same store.
  uint64_t epoch = 0;
  // Holds everything that earlier terms committed. Outlives the Leader.
  store::Store& store;
};

// Where the output of a task is, and whose it is.
struct TaskLocation {
  std::string owner;  // The id of the app, pod or job, to which rights apply.
  std::string framework_id;
  // This suffices for a task whose executor has the task's id. If it is empty,
  // the master is asked.
  std::string agent_id = {};
  // The task has a sandbox of its own within the executor's.
  bool in_task_group = false;
  // With `agent_id`, these locate the sandbox of any other task. `directory` is
  // below the executor's directory "runs", and is "latest" if it is empty.
  std::string executor_id = {};
  std::string directory = {};
  // The agent on this host is asked if none is registered as `agent_id`.
  std::string host = {};
};

// All that a framework does only while it leads: its scheduler driver, its
// timers and its API. The host destroys it when the term ends, never from
// inside one of its own calls. No commit callback runs afterwards, and the
// requests that it has not answered get a 503.
class Leader {
 public:
  virtual ~Leader() = default;

  // Every request that matches no route of the host, whichever instance
  // received it. The caller has some right; FrameworkHost::CallerOf tells
  // which.
  virtual void Serve(http::Request request, http::Responder responder) = 0;

  // For the routes below /quorate/tasks. No value if `task_id` cannot be that
  // of one of the framework's tasks.
  virtual std::optional<TaskLocation> FindTask(
      const std::string& task_id) const;

  // Says what this leader cannot reach, such as the master; empty if all is
  // well. If that lasts, the host lets another instance lead.
  virtual std::string Isolation() const { return ""; }

  // Returns an error if the leader's state contradicts itself. The simulator
  // calls this after each event, so it must be cheap on average.
  virtual absl::Status CheckInvariants() { return absl::OkStatus(); }
};

// The part of a framework that lives as long as the process.
class Framework {
 public:
  virtual ~Framework() = default;

  // Called when this instance has been elected. An error, such as a stored
  // value that does not parse, ends the process with that message.
  virtual absl::StatusOr<std::unique_ptr<Leader>> Lead(const Term& term) = 0;

  // Called during a term whose store refuses all changes, so that the Leader
  // cannot answer. The result gets the GET and HEAD requests instead. It must
  // act only through `frozen` and `copy`; see read_only_view.h. Without a
  // result, those requests get a 503.
  virtual std::unique_ptr<Leader> View(io::Environment& /*frozen*/,
                                       store::Store& /*copy*/) {
    return nullptr;
  }

  // Formats the host's own errors (502, 503). The default body is
  // {"message": message}.
  virtual http::Response Error(int status, absl::string_view message) const;
};

// The production `main` and the simulator both create a framework with one of
// these. Both arguments outlive the framework. An error ends the process.
using FrameworkFactory =
    std::function<absl::StatusOr<std::unique_ptr<Framework>>(
        io::Environment& environment, FrameworkHost& host)>;

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_FRAMEWORK_H_
