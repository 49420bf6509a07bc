#include "core/cli/tasks/log_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/json/value.h"

namespace quorate::cli {
namespace {

using mesos::v1::agent::Call;

constexpr uint64_t kChunkBytes = 64 << 10;  // The most that an agent returns.
constexpr uint64_t kRoundsPerTaskCheck = 4;

// From the agent's /state. Empty if the agent does not know the executor.
std::string SandboxOf(const json::Value& state, const FoundTask& found) {
  const mesos::v1::Task& task = found.task;
  const bool nested = found.container.has_parent();
  const std::string& container =
      nested ? found.container.parent().value() : found.container.value();
  const std::string& executor_id = task.has_executor_id()
                                       ? task.executor_id().value()
                                       : task.task_id().value();
  std::string sandbox;
  for (const char* frameworks : {"completed_frameworks", "frameworks"}) {
    for (const json::Value& framework : state[frameworks].items()) {
      if (framework["id"].AsString() != task.framework_id().value()) continue;
      for (const char* executors : {"completed_executors", "executors"}) {
        for (const json::Value& executor : framework[executors].items()) {
          if (container.empty()
                  ? executor["id"].AsString() == executor_id
                  : executor["container"].AsString() == container) {
            sandbox = std::string(executor["directory"].AsString());
          }
        }
      }
    }
  }
  // A command task shares its executor's sandbox, even if it is nested.
  if (sandbox.empty() || !nested || !task.has_executor_id()) return sandbox;
  return absl::StrCat(sandbox, "/containers/", found.container.value());
}

}  // namespace

LogReader::LogReader(io::Environment& environment, FoundTask task,
                     Options options, Callbacks callbacks)
    : clock_(environment.clock()),
      task_(std::move(task)),
      options_(options),
      callbacks_(std::move(callbacks)),
      agent_name_("the agent at " + task_.agent.ToString()),
      agent_(clock_, environment.network(), task_.agent,
             {.connect_timeout = options.timeout,
              .response_timeout = options.timeout}),
      last_round_(!options.follow),
      last_reply_(clock_.Now()) {
  agent_.Send(Authorized({.target = "/state"}, options_.authorization),
              [this](const auto& response) { OnAgentState(response); });
}

void LogReader::OnAgentState(const absl::StatusOr<http::Response>& response) {
  if (!response.ok() || response->status != 200) {
    return callbacks_.on_done(ParseReply(agent_name_, response, nullptr));
  }
  const absl::StatusOr<json::Value> state = json::Parse(response->body);
  if (!state.ok()) return callbacks_.on_done(state.status());
  const std::string sandbox = SandboxOf(*state, task_);
  if (sandbox.empty()) {
    return callbacks_.on_done(absl::NotFoundError(absl::StrCat(
        agent_name_, " knows no sandbox of this task: it never ran there, or ",
        "it ended long ago or before the agent restarted")));
  }
  files_ = {{{io::Stdio::Stream::kOut, sandbox + "/stdout"},
             {io::Stdio::Stream::kErr, sandbox + "/stderr"}}};
  options_.tail.has_value() ? FindTail() : Copy();
}

void LogReader::Ask(const Call& call, const OnReply& on_reply) {
  agent_.Send(Authorized(OperatorRequest(call), options_.authorization),
              [=, this](const auto& response) {
                Reply reply;
                const absl::Status status =
                    ParseReply(agent_name_, response, &reply);
                if (status.ok() || absl::IsNotFound(status)) {
                  last_reply_ = clock_.Now();
                  return on_reply(status.ok() ? &reply : nullptr);
                }
                if (!options_.follow || !absl::IsUnavailable(status) ||
                    clock_.Now() - last_reply_ > kAgentPatience) {
                  return callbacks_.on_done(status);
                }
                timer_ = clock_.RunAfter(kPollInterval,
                                         [=, this] { Ask(call, on_reply); });
              });
}

void LogReader::Read(const std::string& path, uint64_t offset, uint64_t length,
                     const OnReply& on_reply) {
  Call call;
  call.set_type(Call::READ_FILE);
  call.mutable_read_file()->set_path(path);
  call.mutable_read_file()->set_offset(offset);
  call.mutable_read_file()->set_length(length);
  Ask(call, on_reply);
}

void LogReader::FindTail() {
  Read(files_[current_].path, 0, 0, [this](const Reply* reply) {
    const uint64_t size = reply == nullptr ? 0 : reply->read_file().size();
    files_[current_].offset = size;
    SeekBack(size, *options_.tail);
  });
}

// Moves the offset back over `lines` line ends. The file's last byte does not
// count as one.
void LogReader::SeekBack(uint64_t size, uint64_t lines) {
  File& file = files_[current_];
  if (lines == 0 || file.offset == 0) return OnTailFound();
  const uint64_t length = std::min(file.offset, kChunkBytes);
  file.offset -= length;
  Read(file.path, file.offset, length,
       [this, &file, size, lines](const Reply* reply) mutable {
         if (reply == nullptr) return OnTailFound();
         const std::string& data = reply->read_file().data();
         for (size_t i = data.size(); i > 0; --i) {
           if (data[i - 1] != '\n' || file.offset + i == size) continue;
           if (--lines > 0) continue;
           file.offset += i;
           break;
         }
         SeekBack(size, lines);
       });
}

void LogReader::OnTailFound() {
  current_ = (current_ + 1) % files_.size();
  current_ == 0 ? Copy() : FindTail();
}

void LogReader::Copy() {
  File& file = files_[current_];
  Read(file.path, file.offset, kChunkBytes, [this, &file](const Reply* reply) {
    if (reply == nullptr) {
      if (!last_round_ || current_ > 0 || file.offset > 0) return OnCopied();
      return callbacks_.on_done(absl::NotFoundError(absl::StrCat(
          agent_name_, " has no file ", file.path,
          ": the task has not started, or its sandbox was removed")));
    }
    if (reply->read_file().size() < file.offset) return CopyRotated();
    const std::string& data = reply->read_file().data();
    if (!data.empty()) callbacks_.on_output(file.stream, data);
    file.offset += data.size();
    data.size() == kChunkBytes ? Copy() : OnCopied();
  });
}

// The file has shrunk, so the rest of what it held is now in NAME.1.
void LogReader::CopyRotated() {
  File& file = files_[current_];
  Read(file.path + ".1", file.offset, kChunkBytes,
       [this, &file](const Reply* reply) {
         if (reply == nullptr || reply->read_file().data().empty()) {
           file.offset = 0;
           return Copy();
         }
         callbacks_.on_output(file.stream, reply->read_file().data());
         file.offset += reply->read_file().data().size();
         CopyRotated();
       });
}

void LogReader::OnCopied() {
  current_ = (current_ + 1) % files_.size();
  if (current_ > 0) return Copy();
  if (last_round_) return callbacks_.on_done(absl::OkStatus());
  if (rounds_++ % kRoundsPerTaskCheck == 0) return CheckTask();
  timer_ = clock_.RunAfter(kPollInterval, [this] { Copy(); });
}

void LogReader::CheckTask() {
  Call call;
  call.set_type(Call::GET_TASKS);
  Ask(call, [this](const Reply* reply) {
    const auto& tasks =
        (reply == nullptr ? Reply::default_instance() : *reply).get_tasks();
    const auto is_ours = [this](const mesos::v1::Task& task) {
      return task.task_id().value() == task_.task.task_id().value() &&
             task.framework_id().value() == task_.task.framework_id().value();
    };
    last_round_ = std::ranges::none_of(tasks.launched_tasks(), is_ours) &&
                  std::ranges::none_of(tasks.queued_tasks(), is_ours);
    timer_ = clock_.RunAfter(kPollInterval, [this] { Copy(); });
  });
}

}  // namespace quorate::cli
