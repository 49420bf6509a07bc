// Answers the questions of core/protocol/volumes.

#ifndef QUORATE_CORE_AGENT_INQUIRIES_INQUIRIES_H_
#define QUORATE_CORE_AGENT_INQUIRIES_INQUIRIES_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/agent/command_tasks/check_probe.h"
#include "core/agent/inquiries/snapshots.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/operations/operations.h"
#include "core/agent/state/model.h"
#include "core/protocol/volumes/inquiry.pb.h"

namespace quorate::agent {

class OverlayMember;

class Inquiries {
 public:
  // The references outlive the object.
  struct Context {
    io::Environment& environment;
    const Workload& workload;
    const Operations& operations;
    Containerizer& containerizer;
    Consoles& consoles;
    std::string work_dir;
    std::function<void(const wire::AgentMessage&)> send;
    LaunchStep* images = nullptr;  // Null if the agent runs none.
    Snapshots* snapshots = nullptr;
    // A volume was located, so a task is about to read it.
    std::function<void()> on_located = [] {};
    OverlayMember* overlay = nullptr;  // Null without the cluster network.
  };

  explicit Inquiries(Context context)
      : context_(std::move(context)),
        queue_(context_.environment, "inquiries") {}

  // False if `message` is no question.
  bool OnMessage(const wire::FrameworkMessage& message);

 private:
  struct Command {
    std::unique_ptr<executor::Probe> probe;
    volumes::Answer answer;
    io::Timer abandoned;
  };
  using Reply = std::function<void(volumes::Answer)>;

  volumes::Answer Locate(const volumes::Question& question) const;
  volumes::Answer Run(const std::string& framework_id,
                      const volumes::Question& question);
  volumes::Answer Pull(const std::string& framework_id,
                       const volumes::Question& question) const;
  void ListSockets(const std::string& framework_id, const std::string& task_id,
                   const Reply& reply);
  void ExamineRoutes(const volumes::Question& question,
                     const Reply& reply) const;
  void ExaminePaths(const volumes::Question& question, const Reply& reply);
  void ListWrittenFiles(const std::string& framework_id,
                        const std::string& task_id, const Reply& reply);
  void ReadOutput(const std::string& framework_id, const std::string& task_id,
                  size_t bytes, const Reply& reply);

  const Context context_;
  std::map<std::string, Command> commands_;  // By framework and question.
  int reads_ = 0;
  // The containers whose sockets are being read. A read may outlive this
  // object.
  const std::shared_ptr<std::set<std::string>> listing_ =
      std::make_shared<std::set<std::string>>();
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_INQUIRIES_INQUIRIES_H_
