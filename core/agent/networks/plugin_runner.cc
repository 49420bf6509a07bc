#include "core/agent/networks/plugin_runner.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/annotate.h"
#include "core/agent/networks/cni.h"
#include "core/http/timeout.h"
#include "core/json/value.h"

namespace quorate::agent {

using Command = io::CniCall::Command;

void PluginRunner::Run(Command command, const std::string& container_id,
                       const std::string& network_namespace,
                       NetworkRecord record, Done done) {
  const auto sequence = std::make_shared<Sequence>();
  sequence->call = {.command = command,
                    .container_id = container_id,
                    .network_namespace = network_namespace};
  for (int i = 0; i < record.attachments_size(); ++i) {
    for (int j = 0; j < record.attachments(i).plugins_size(); ++j) {
      sequence->remaining.emplace_back(i, j);
    }
  }
  if (command == Command::kDelete) std::ranges::reverse(sequence->remaining);
  sequence->record = std::move(record);
  sequence->done = std::move(done);
  Advance(sequence);
}

void PluginRunner::Advance(const std::shared_ptr<Sequence>& sequence) {
  io::CniCall& call = sequence->call;
  if (sequence->remaining.empty() ||
      (call.command == Command::kAdd && !sequence->status.ok())) {
    return sequence->done(sequence->record, sequence->status);
  }
  const auto [i, j] = sequence->remaining.front();
  const NetworkRecord::Attachment& attachment = sequence->record.attachments(i);
  call.plugin = attachment.plugins(j).type();
  call.interface = attachment.interface();
  call.configuration = WithPreviousResult(attachment.plugins(j).configuration(),
                                          attachment.result());
  Queue& queue = queues_[call.plugin];
  queue.waiting.push_back(sequence);
  if (queue.waiting.size() == 1) CallFirst(call.plugin);
}

void PluginRunner::CallFirst(const std::string& plugin) {
  Queue& queue = queues_.at(plugin);
  queue.job =
      backend_.Call(queue.waiting.front()->call,
                    [this, plugin](const absl::StatusOr<std::string>& output) {
                      OnResult(plugin, output);
                    });
  http::StartTimeout(clock_, kPluginTimeout, queue.deadline, [this, plugin] {
    OnResult(plugin,
             absl::DeadlineExceededError("it did not finish in a minute"));
  });
}

void PluginRunner::OnResult(const std::string& plugin,
                            const absl::StatusOr<std::string>& output) {
  Queue& queue = queues_.at(plugin);
  const std::shared_ptr<Sequence> sequence = queue.waiting.front();
  queue.waiting.pop_front();
  // These own the running callback, and so the arguments.
  const std::unique_ptr<io::Job> job = std::move(queue.job);
  const io::Timer deadline = std::move(queue.deadline);
  if (!queue.waiting.empty()) CallFirst(plugin);

  const auto [i, j] = sequence->remaining.front();
  sequence->remaining.pop_front();
  NetworkRecord::Attachment& attachment =
      *sequence->record.mutable_attachments(i);
  const bool adding = sequence->call.command == Command::kAdd;
  absl::Status status = output.status();
  if (status.ok() && adding) {
    status = Annotate("its result is not JSON", json::Parse(*output).status());
  }
  status = Annotate(absl::StrCat("CNI plugin '", plugin, "' of network '",
                                 attachment.network(), "' failed"),
                    status);
  if (status.ok() && adding) {
    attachment.set_result(*output);
    attachment.mutable_plugins(j)->set_added(true);
  } else if (adding || attachment.plugins(j).added()) {
    sequence->status.Update(status);
  } else if (!status.ok()) {
    LOG(WARNING) << "while undoing an incomplete attachment: "
                 << status.message();
  }
  Advance(sequence);
}

}  // namespace quorate::agent
