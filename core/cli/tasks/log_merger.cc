#include "core/cli/tasks/log_merger.h"

#include <algorithm>
#include <array>
#include <deque>
#include <queue>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/cli/tasks/sandbox_path.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::cli {

// The reader of one stream.
struct LogMerger::Cursor {
  enum class State {
    kWanted,    // It is in its host's queue.
    kBehind,    // The host has more than `lines`.
    kCaughtUp,  // The host may get more.
    kEnded,
  };

  Task* task = nullptr;
  io::Stdio::Stream stream = io::Stdio::Stream::kOut;
  State state = State::kEnded;
  std::optional<uint64_t> offset;
  std::optional<uint64_t> tail;
  bool is_last_read = false;  // The task had ended when the request was sent.
  // Set until `lines` has the whole tail. Nothing of the task is shown so long.
  bool gathers_tail = false;
  uint64_t line_ends = 0;  // Those that it has gathered.
  // With the stream on which each is to be shown.
  std::deque<std::pair<io::Stdio::Stream, Lines>> lines;

  const char* name() const {
    return stream == io::Stdio::Stream::kOut ? "stdout" : "stderr";
  }
  // The last line may lack its end.
  uint64_t CountLines() const {
    return line_ends +
           (!lines.empty() && !lines.back().second.data.ends_with('\n'));
  }
  // Drops up to `count` lines of the first time, and returns their number.
  uint64_t DropFirstLines(uint64_t count) {
    std::string& data = lines.front().second.data;
    uint64_t dropped = 0;
    size_t end = 0;
    while (dropped < count && end < data.size()) {
      const size_t newline = data.find('\n', end);
      end = newline == data.npos ? data.size() : newline + 1;
      dropped += newline != data.npos || lines.size() == 1;
    }
    data.erase(0, end);
    if (data.empty()) lines.pop_front();
    return dropped;
  }
};

struct LogMerger::Task {
  Source source;
  Host* host = nullptr;
  std::string directory;  // Empty until the agent's state has named it.
  std::array<Cursor, 2> cursors;
  absl::Status error;
  bool joins_tails = false;  // Until both cursors have gathered theirs.

  const LogReader::Relay* relay() const {
    return std::get_if<LogReader::Relay>(&source.place);
  }
};

struct LogMerger::Host {
  std::string name;
  std::string server;  // For messages.
  std::unique_ptr<http::ClientConnection> connection;
  io::Duration wait_limit;
  std::optional<io::Instant> failing_since;
  std::deque<Cursor*> queue;  // The first is being asked for if `is_busy`.
  bool is_busy = false;
  bool has_answered = false;
  bool is_late = false;
  io::Timer lateness;
  io::Timer retry;
  std::unique_ptr<io::Connector> probe;  // Set once, by RetryIfSlow.
};

LogMerger::LogMerger(io::Clock& clock, Options options, Callbacks callbacks)
    : clock_(clock),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)) {}

LogMerger::~LogMerger() = default;

void LogMerger::Add(Source source) {
  is_paused_ = true;
  Task& task = tasks_.emplace_back(Task{std::move(source)});
  task.source.has_ended |= !options_.follow;
  const LogReader::Relay* relay = task.relay();
  const io::Endpoint server =
      relay ? relay->server : std::get<FoundTask>(task.source.place).agent;
  if (relay)
    task.directory = "/quorate/tasks/" + http::PercentEncode(relay->task_id);
  auto& host = hosts_[absl::StrCat(server.ToString(), " ", task.source.host)];
  if (host == nullptr) {
    const bool is_silent = task.source.is_silent;
    const io::Duration timeout =
        is_silent && !options_.follow ? kSilentTimeout : options_.timeout;
    host = std::make_unique<Host>(Host{
        .name = task.source.host,
        .server = absl::StrCat(relay ? "the framework at " : "the agent at ",
                               server.ToString()),
        .connection = std::make_unique<http::ClientConnection>(
            clock_, task.source.environment->network(), server,
            http::ClientOptions{.connect_timeout = timeout,
                                .response_timeout = timeout}),
        .wait_limit = is_silent ? kSilentTimeout : kWaitLimit});
  }
  task.host = host.get();
  task.cursors[1].stream = io::Stdio::Stream::kErr;
  for (Cursor& cursor : task.cursors) {
    cursor.task = &task;
    cursor.tail = task.source.tail;
    task.joins_tails = cursor.gathers_tail = cursor.tail > 0;
    cursor.state = Cursor::State::kWanted;
    host->queue.push_back(&cursor);
  }
}

void LogMerger::Resume() {
  if (!std::exchange(is_paused_, false)) return;
  for (auto& [key, host] : hosts_) AskNext(*host);
  Advance();
}

void LogMerger::ShowSection(size_t section) {
  section_ = section;
  is_paused_ = true;
}

void LogMerger::OnTaskEnded(const std::string& task_id) {
  for (Task& task : tasks_) {
    const std::string& id =
        task.relay()
            ? task.relay()->task_id
            : std::get<FoundTask>(task.source.place).task.task_id().value();
    task.source.has_ended |= id == task_id;
  }
}

void LogMerger::Want(Cursor& cursor) {
  cursor.state = Cursor::State::kWanted;
  cursor.task->host->queue.push_back(&cursor);
  AskNext(*cursor.task->host);
}

std::string LogMerger::TargetOf(const Cursor& cursor) const {
  const Task& task = *cursor.task;
  const std::string path = absl::StrCat(task.directory, "/", cursor.name());
  const LogReader::Relay* relay = task.relay();
  std::string target =
      relay ? path + "?"
            : "/files/read?path=" + http::PercentEncode(path) + "&";
  target += "lines=true&base64=true";
  const auto add = [&](const char* key, const auto& value) {
    if (value) absl::StrAppend(&target, "&", key, "=", *value);
  };
  add("offset", cursor.offset);
  add("tail", cursor.tail);
  add("since", options_.since_ms);
  add("until", options_.until_ms);
  if (!options_.search.empty()) {
    absl::StrAppend(&target, "&search=", http::PercentEncode(options_.search),
                    cursor.is_last_read ? "" : "&whole=true");
  }
  if (relay && !relay->host.empty())
    absl::StrAppend(&target, "&host=", http::PercentEncode(relay->host));
  return target;
}

void LogMerger::AskNext(Host& host) {
  if (host.queue.empty() || std::exchange(host.is_busy, true)) return;
  Cursor& cursor = *host.queue.front();
  cursor.is_last_read = cursor.task->source.has_ended;
  const bool is_state = cursor.task->directory.empty();
  if (options_.follow || !host.has_answered) {
    host.lateness = clock_.RunAfter(host.wait_limit, [this, &host] {
      MarkLate(host);
      Advance();
    });
  }
  host.connection->Send(
      Authorized({.target = is_state ? "/state" : TargetOf(cursor)},
                 cursor.task->source.authorization()),
      [this, &host, is_state](const auto& response) {
        host.lateness.Cancel();
        OnResponse(host, is_state, response);
        AskNext(host);
        Advance();
      });
}

void LogMerger::OnResponse(Host& host, bool is_state,
                           const absl::StatusOr<http::Response>& response) {
  const Task& task = *host.queue.front()->task;
  // That a relay is alive says nothing about a silent host behind it.
  if (absl::IsDeadlineExceeded(response.status()) && options_.slow_timeout &&
      host.probe == nullptr && !(task.relay() && task.source.is_silent))
    return RetryIfSlow(host, is_state, response.status());
  const int status = response.ok() ? response->status : 0;
  if (status != 200 && (status != 404 || is_state))
    return OnFailure(host, is_state, response);
  host.is_busy = host.is_late = false;
  host.has_answered = true;
  host.failing_since.reset();
  Cursor& cursor = *host.queue.front();
  if (!is_state) host.queue.pop_front();
  const absl::Status taken = is_state ? OnAgentState(host, response->body)
                             : status == 200 ? OnPage(cursor, response->body)
                                             : OnMissing(cursor);
  if (!taken.ok()) Fail(*cursor.task, taken);
  JoinTails(*cursor.task);
  // Emit asks only for the streams of which it has passed on lines.
  for (Cursor& each : cursor.task->cursors) {
    if (each.state == Cursor::State::kBehind && each.lines.empty()) Want(each);
  }
}

void LogMerger::RetryIfSlow(Host& host, bool is_state,
                            const absl::Status& timeout) {
  MarkLate(host);
  io::Network& network =
      host.queue.front()->task->source.environment->network();
  const io::Endpoint server = host.connection->server();
  host.probe = io::WithoutTls(network).Connect(
      server, kSilentTimeout, [=, this, &host, &network](const auto& accepted) {
        if (accepted.ok()) {
          host.connection = std::make_unique<http::ClientConnection>(
              clock_, network, server,
              http::ClientOptions{.connect_timeout = *options_.slow_timeout,
                                  .response_timeout = *options_.slow_timeout});
          host.is_busy = false;
        } else {
          OnFailure(host, is_state, timeout);
        }
        AskNext(host);
        Advance();
      });
}

void LogMerger::OnFailure(Host& host, bool is_state,
                          const absl::StatusOr<http::Response>& response) {
  const absl::Status error = ParseReply(host.server, response, nullptr);
  const int status = response.ok() ? response->status : 0;
  Task& task = *host.queue.front()->task;
  const bool is_silent = absl::IsUnavailable(error) || status == 502;
  // A ticket ends when its agent restarts, or while a pager blocks.
  const bool awaits_ticket =
      status == 401 && !task.relay() && host.has_answered;
  if (!host.failing_since) host.failing_since = clock_.Now();
  if (is_silent) MarkLate(host);
  if ((awaits_ticket ||
       (is_silent && options_.follow && (host.has_answered || !is_state))) &&
      clock_.Now() - *host.failing_since < LogReader::kAgentTimeout) {
    host.retry = clock_.RunAfter(LogReader::kPollInterval, [this, &host] {
      host.is_busy = false;
      AskNext(host);
    });
    return;
  }
  host.is_busy = false;
  host.failing_since.reset();
  Fail(task, status == 410 ? absl::NotFoundError(error.message()) : error);
  if (!is_silent) return;
  // The other tasks of a silent host would each wait for the same timeout.
  while (!host.queue.empty()) Fail(*host.queue[0]->task, error);
  for (Task& later : tasks_) {
    if (later.host == &host && later.source.section > section_ &&
        std::ranges::count(later.cursors, Cursor::State::kBehind,
                           &Cursor::state) > 0)
      Fail(later, error);
  }
}

absl::Status LogMerger::OnAgentState(Host& host, const std::string& body) {
  ASSIGN_OR_RETURN(const auto state,
                   client::DecodeText<client::AgentState>(body));
  for (const Cursor* cursor : host.queue) {
    Task& task = *cursor->task;
    if (task.directory.empty())
      task.directory = SandboxOf(state, std::get<FoundTask>(task.source.place));
  }
  return absl::OkStatus();
}

absl::Status LogMerger::OnPage(Cursor& cursor, const std::string& body) {
  const absl::Status malformed = absl::UnknownError(
      absl::StrCat(cursor.task->host->server, " sent a malformed response"));
  const absl::StatusOr<json::Value> answer = json::Parse(body);
  if (!answer.ok()) return malformed;
  const json::Value& page = *answer;
  if (page["lines"].is_null())
    return absl::UnimplementedError(
        "its host does not know the times of lines");
  if (!page["next"].is_uint()) return malformed;
  if (const uint64_t start = page["offset"].AsUint();
      !cursor.tail && cursor.offset && start > *cursor.offset) {
    cursor.lines.emplace_back(
        io::Stdio::Stream::kErr,
        Lines{page["lines"].items().empty()
                  ? static_cast<int64_t>(1000 *
                                         io::ToUnixSeconds(clock_.WallNow()))
                  : page["lines"].items()[0]["time"].AsInt(),
              false,
              absl::StrCat("\n[", start - *cursor.offset, " bytes of ",
                           cursor.name(),
                           " were deleted before they could be read]\n")});
  }
  for (const json::Value& item : page["lines"].items()) {
    Lines lines{item["time"].AsInt(), item["estimated"].AsBool()};
    if (!absl::Base64Unescape(item["base64"].AsString(), &lines.data))
      return malformed;
    if (cursor.gathers_tail)
      cursor.line_ends += std::ranges::count(lines.data, '\n');
    cursor.lines.emplace_back(cursor.stream, std::move(lines));
  }
  cursor.offset = page["next"].AsUint();
  cursor.tail.reset();
  if (page["tail"].AsUint() > 0) cursor.tail = page["tail"].AsUint();
  cursor.state = page["more"].AsBool() ? Cursor::State::kBehind
                 : cursor.is_last_read ? Cursor::State::kEnded
                                       : Cursor::State::kCaughtUp;
  cursor.gathers_tail &= cursor.state == Cursor::State::kBehind &&
                         cursor.line_ends < cursor.task->source.tail;
  if (cursor.gathers_tail) Want(cursor);
  return absl::OkStatus();
}

absl::Status LogMerger::OnMissing(Cursor& cursor) {
  cursor.state =
      cursor.is_last_read ? Cursor::State::kEnded : Cursor::State::kCaughtUp;
  cursor.tail.reset();
  cursor.gathers_tail = false;
  if (!cursor.is_last_read || cursor.stream == io::Stdio::Stream::kErr)
    return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat(
      cursor.task->host->server, " has no file ", cursor.task->directory, "/",
      cursor.name(),
      cursor.offset > 0
          ? " any more, so the end of the output may be missing"
          : ": the task has not started, or its sandbox was removed"));
}

void LogMerger::JoinTails(Task& task) {
  auto& [out, err] = task.cursors;
  if (out.gathers_tail || err.gathers_tail ||
      !std::exchange(task.joins_tails, false))
    return;
  const uint64_t all = out.CountLines() + err.CountLines();
  uint64_t excess = all - std::min(all, *task.source.tail);
  while (excess > 0 && !(out.lines.empty() && err.lines.empty())) {
    const bool is_out_first =
        err.lines.empty() ||
        (!out.lines.empty() &&
         out.lines.front().second.time_ms <= err.lines.front().second.time_ms);
    excess -= (is_out_first ? out : err).DropFirstLines(excess);
  }
}

void LogMerger::MarkLate(Host& host) {
  if (!std::exchange(host.is_late, true)) callbacks_.on_late(host.name);
}

// The lines that have arrived are still passed on.
void LogMerger::Fail(Task& task, const absl::Status& error) {
  std::erase_if(task.host->queue,
                [&](const Cursor* cursor) { return cursor->task == &task; });
  for (Cursor& cursor : task.cursors) {
    cursor.state = Cursor::State::kEnded;
    cursor.gathers_tail = false;
  }
  JoinTails(task);
  task.error = error;
}

void LogMerger::Advance() {
  const auto end_tasks = [this] {
    tasks_.remove_if([this](const Task& task) {
      if (task.source.section > section_) return false;
      for (const Cursor& cursor : task.cursors) {
        if (cursor.state != Cursor::State::kEnded || !cursor.lines.empty())
          return false;
      }
      is_paused_ |= !task.error.ok();
      task.source.on_done(task.error);
      return true;
    });
  };
  end_tasks();
  if (is_paused_) return;
  Emit();
  end_tasks();
  // A round of polls ends before the next begins. Otherwise some stream would
  // always be awaited.
  if (!options_.follow || will_poll_ ||
      std::ranges::any_of(hosts_, [](const auto& each) {
        return each.second->is_busy && !each.second->is_late;
      })) {
    return;
  }
  will_poll_ = true;
  poll_ = clock_.RunAfter(LogReader::kPollInterval, [this] { Poll(); });
}

void LogMerger::Emit() {
  const auto is_awaited = [](const Cursor& cursor) {
    return cursor.state == Cursor::State::kWanted &&
           !cursor.task->host->is_late;
  };
  std::vector<Cursor*> ready;
  for (Task& task : tasks_) {
    for (Cursor& cursor : task.cursors) {
      // Later sections are awaited too, or a pager could make them time out.
      if (is_awaited(cursor)) return;
      if (!cursor.lines.empty() && task.source.section <= section_ &&
          !task.joins_tails)
        ready.push_back(&cursor);
    }
  }
  using Head = std::pair<int64_t, size_t>;  // A time, and a place in `ready`.
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  for (size_t i = 0; i < ready.size(); ++i)
    heads.emplace(ready[i]->lines.front().second.time_ms, i);
  while (!heads.empty()) {
    const size_t i = heads.top().second;
    heads.pop();
    Cursor& cursor = *ready[i];
    const auto& [stream, lines] = cursor.lines.front();
    cursor.task->source.on_lines(stream, lines);
    cursor.lines.pop_front();
    if (!cursor.lines.empty()) {
      heads.emplace(cursor.lines.front().second.time_ms, i);
    } else if (cursor.state == Cursor::State::kBehind) {
      // Writing the lines may block for longer than the request's timeout.
      callbacks_.on_batch_end();
      Want(cursor);
      if (is_awaited(cursor)) break;
    }
  }
  callbacks_.on_batch_end();
}

void LogMerger::Poll() {
  will_poll_ = false;
  for (Task& task : tasks_) {
    for (Cursor& cursor : task.cursors) {
      if (cursor.state == Cursor::State::kCaughtUp && cursor.lines.empty())
        Want(cursor);
    }
  }
}

}  // namespace quorate::cli
