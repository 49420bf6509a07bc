#include "core/cli/tasks/log_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/message.h"
#include "core/base/json/value.h"
#include "core/cli/tasks/sandbox_path.h"
#include "core/protocol/client/sandboxes.h"

namespace quorate::cli {
namespace {

using mesos::v1::agent::Call;

constexpr uint64_t kChunkBytes = 64 << 10;  // The most that an agent returns.
constexpr uint64_t kRoundsPerTaskCheck = 4;

}  // namespace

std::string SandboxOf(const client::AgentState& state, const FoundTask& found) {
  const mesos::v1::Task& task = found.task;
  const bool nested = found.container.has_parent();
  const std::string& container =
      nested ? found.container.parent().value() : found.container.value();
  const std::string& executor_id = task.has_executor_id()
                                       ? task.executor_id().value()
                                       : task.task_id().value();
  std::string sandbox = absl::StrCat(
      "/frameworks/", task.framework_id().value(), "/executors/", executor_id,
      "/runs/", container.empty() ? "latest" : container);
  for (const client::FrameworkRuns& framework : state.frameworks) {
    if (framework.id != task.framework_id().value()) continue;
    for (const client::ExecutorRun& executor : framework.executors) {
      if (container.empty() ? executor.id == executor_id
                            : executor.container == container) {
        sandbox = executor.directory;
      }
    }
  }
  // A command task shares its executor's sandbox, even if it is nested.
  if (!nested || !task.has_executor_id()) return sandbox;
  return absl::StrCat(sandbox, "/containers/", found.container.value());
}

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

LogReader::LogReader(io::Environment& environment, const Relay& relay,
                     Options options, Callbacks callbacks)
    : clock_(environment.clock()),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      agent_name_("the framework at " + relay.server.ToString()),
      agent_(clock_, environment.network(), relay.server,
             {.connect_timeout = options_.timeout,
              .response_timeout = options_.timeout}),
      relay_query_(!relay.host.empty()
                       ? "&host=" + http::PercentEncode(relay.host)
                       : "&agent=" + http::PercentEncode(relay.agent_id)),
      last_round_(!options_.follow),
      last_reply_(clock_.Now()) {
  Start("/quorate/tasks/" + http::PercentEncode(relay.task_id));
}

void LogReader::Start(const std::string& directory) {
  files_ = {{{io::Stdio::Stream::kOut, directory + "/stdout"},
             {io::Stdio::Stream::kErr, directory + "/stderr"}}};
  options_.tail.has_value() ? FindTail() : Copy();
}

void LogReader::OnAgentState(const absl::StatusOr<http::Response>& response) {
  if (!response.ok() || response->status != 200) {
    return callbacks_.on_done(ParseReply(agent_name_, response, nullptr));
  }
  const auto state = client::DecodeText<client::AgentState>(response->body);
  if (!state.ok()) return callbacks_.on_done(state.status());
  Start(SandboxOf(*state, task_));
}

void LogReader::Ask(const http::Request& request,
                    const OnResponse& on_response) {
  agent_.Send(
      Authorized(request, options_.authorization),
      [=, this](const auto& response) {
        if (response.ok() &&
            (response->status == 200 || response->status == 404)) {
          last_reply_ = clock_.Now();
          rejections_ = 0;
          return on_response(response->status == 200 ? &*response : nullptr);
        }
        const absl::Status status = ParseReply(agent_name_, response, nullptr);
        const bool may_pass = absl::IsUnavailable(status) ||
                              (response.ok() && response->status == 502);
        // A ticket ends when its agent restarts, or while a pager blocks.
        const bool awaits_ticket =
            !relay_query_ && response.ok() && response->status == 401 &&
            ++rejections_ * kPollInterval < kAgentTimeout;
        if (!awaits_ticket && (!options_.follow || !may_pass ||
                               clock_.Now() - last_reply_ > kAgentTimeout)) {
          return callbacks_.on_done(status);
        }
        timer_ = clock_.RunAfter(kPollInterval,
                                 [=, this] { Ask(request, on_response); });
      });
}

void LogReader::Read(int64_t offset, uint64_t length, const OnPiece& on_piece) {
  const std::string& path = files_[current_].path;
  const std::string target = absl::StrCat(
      relay_query_ ? path : "/files/read",
      "?rotated=true&base64=true&offset=", offset, "&length=", length,
      relay_query_.value_or("&path=" + http::PercentEncode(path)));
  Ask({.target = target}, [=, this](const http::Response* response) {
    if (response == nullptr) return on_piece(nullptr);
    const auto reply = client::DecodeText<client::FilePiece>(response->body);
    Piece piece;
    if (!reply.ok() || !absl::Base64Unescape(reply->base64, &piece.data)) {
      return callbacks_.on_done(absl::UnknownError(
          absl::StrCat(agent_name_, " sent a malformed response")));
    }
    piece.offset = reply->offset;
    piece.begin = reply->begin;
    piece.end = reply->end;
    if (reply->text) {
      // The original Mesos sends text from the current file. If that has
      // shrunk, the offset is its size.
      piece.data = *reply->text;
      if (offset > static_cast<int64_t>(piece.offset)) piece.offset = 0;
      piece.end = piece.offset + piece.data.size() + !piece.data.empty();
    }
    on_piece(&piece);
  });
}

void LogReader::FindTail() {
  Read(-1, 0, [this](const Piece* piece) {
    if (piece == nullptr) return OnTailFound();
    files_[current_].offset = piece->offset;
    SeekBack(piece->begin, piece->offset, *options_.tail);
  });
}

// Moves the offset back over `lines` line ends. The stream's last byte does not
// count as one.
void LogReader::SeekBack(uint64_t begin, uint64_t end, uint64_t lines) {
  uint64_t& offset = *files_[current_].offset;
  if (lines == 0 || offset <= begin) return OnTailFound();
  const uint64_t length = std::min(offset - begin, kChunkBytes);
  offset -= length;
  Read(static_cast<int64_t>(offset), length,
       [this, &offset, end, lines](const Piece* piece) mutable {
         if (piece == nullptr) return OnTailFound();
         // The older output has been deleted.
         if (std::exchange(offset, piece->offset) != piece->offset) {
           return OnTailFound();
         }
         for (size_t i = piece->data.size(); i > 0; --i) {
           if (piece->data[i - 1] != '\n' || offset + i == end) continue;
           if (--lines > 0) continue;
           offset += i;
           break;
         }
         SeekBack(piece->begin, end, lines);
       });
}

void LogReader::OnTailFound() {
  current_ = (current_ + 1) % files_.size();
  current_ == 0 ? Copy() : FindTail();
}

void LogReader::Copy() {
  File& file = files_[current_];
  const auto offset = static_cast<int64_t>(file.offset.value_or(0));
  Read(offset, kChunkBytes, [this, &file](const Piece* piece) {
    if (piece == nullptr) {
      if (!last_round_ || current_ > 0) return OnCopied();
      return callbacks_.on_done(absl::NotFoundError(absl::StrCat(
          agent_name_, " has no file ", file.path,
          file.offset > 0
              ? " any more, so the end of the output may be missing"
              : ": the task has not started, or its sandbox was removed")));
    }
    if (file.offset.has_value() && piece->offset > *file.offset) {
      callbacks_.on_output(
          io::Stdio::Stream::kErr,
          absl::StrCat("\n[", piece->offset - *file.offset, " bytes of ",
                       file.path.substr(file.path.rfind('/') + 1),
                       " were deleted before they could be read]\n"));
    }
    if (!piece->data.empty()) callbacks_.on_output(file.stream, piece->data);
    file.offset = piece->offset + piece->data.size();
    !piece->data.empty() && *file.offset != piece->end ? Copy() : OnCopied();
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
  if (relay_query_) {
    last_round_ = task_ended_;
    timer_ = clock_.RunAfter(kPollInterval, [this] { Copy(); });
    return;
  }
  Call call;
  call.set_type(Call::GET_TASKS);
  Ask(OperatorRequest(call), [this](const http::Response* response) {
    Reply reply;
    if (response != nullptr) {
      const absl::Status parsed = ParseReply(agent_name_, *response, &reply);
      if (!parsed.ok()) return callbacks_.on_done(parsed);
    }
    const auto& tasks = reply.get_tasks();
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
