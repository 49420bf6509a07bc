#include "core/agent/networks/plugin_runner.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/networks/cni.h"
#include "core/base/http/timeout.h"
#include "core/base/json/value.h"
#include "core/protocol/launch_spec/annotate.h"

namespace quorate::agent {

using Command = io::CniCall::Command;

namespace {

constexpr size_t kMaxOverlappingCalls = 4;

// Other calls of one plugin run one at a time. The standard plugins race when
// they create iptables chains, and DEL frees an address before its route.
bool MayOverlap(const io::CniCall& call) {
  if (call.command != Command::kAdd || call.plugin != "ptp") return false;
  const json::Value network =
      json::Parse(call.configuration).value_or(json::Value());
  return !network["ipMasq"].AsBool() &&
         network["ipam"]["type"].AsString() == "host-local";
}

}  // namespace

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
  sequence->may_overlap = MayOverlap(call);
  queues_[call.plugin].push_back(sequence);
  StartCalls(queues_[call.plugin]);
}

void PluginRunner::StartCalls(const Queue& queue) {
  for (size_t i = 0; i < std::min(queue.size(), kMaxOverlappingCalls); ++i) {
    Sequence* const next = queue[i].get();
    if (i > 0 && !(queue.front()->may_overlap && next->may_overlap)) return;
    if (next->job) continue;
    next->job = backend_.Call(
        next->call, std::bind_front(&PluginRunner::OnResult, this, next));
    http::StartTimeout(clock_, kPluginTimeout, next->deadline, [this, next] {
      OnResult(next,
               absl::DeadlineExceededError("it did not finish in a minute"));
    });
  }
}

void PluginRunner::OnResult(const Sequence* finished,
                            const absl::StatusOr<std::string>& output) {
  const std::string plugin = finished->call.plugin;
  Queue& queue = queues_.at(plugin);
  const auto place = std::ranges::find_if(
      queue, [&](const auto& each) { return each.get() == finished; });
  const std::shared_ptr<Sequence> sequence = std::move(*place);
  queue.erase(place);
  // These own the running callback, and so the arguments.
  const std::unique_ptr<io::Job> job = std::move(sequence->job);
  const io::Timer deadline = std::move(sequence->deadline);
  StartCalls(queue);

  const auto [i, j] = sequence->remaining.front();
  sequence->remaining.pop_front();
  NetworkRecord::Attachment& attachment =
      *sequence->record.mutable_attachments(i);
  const bool adding = sequence->call.command == Command::kAdd;
  absl::Status status = output.status();
  if (status.ok() && adding) {
    status = launch_spec::Annotate("its result is not JSON",
                                   json::Parse(*output).status());
  }
  status = launch_spec::Annotate(
      absl::StrCat("CNI plugin '", plugin, "' of network '",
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
