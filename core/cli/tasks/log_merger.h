// Reads the stdout and stderr of several tasks, and merges their lines by time.
// The hosts filter the lines.
//
//   LogMerger merger(clock, {.search = "panic"}, {...});
//   for (...) merger.Add({...});
//   merger.Resume();
//
// Each host has one connection, and each stream one page or its tail in memory.
// Lines of different hosts are in order as far as their clocks agree.

#ifndef QUORATE_CORE_CLI_TASKS_LOG_MERGER_H_
#define QUORATE_CORE_CLI_TASKS_LOG_MERGER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "core/cli/tasks/log_reader.h"

namespace quorate::cli {

class LogMerger {
 public:
  // The other hosts' lines wait this long for a host's first answer and, while
  // following, for any answer. Its lines may then come out of order.
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(2);
  // For a host that is known to be silent, both of these limits.
  static constexpr io::Duration kSilentTimeout = std::chrono::milliseconds(500);

  struct Options {
    bool follow = false;
    std::optional<int64_t> since_ms;
    std::optional<int64_t> until_ms;
    std::string search;
    io::Duration timeout = std::chrono::seconds(5);  // For each request.
    // If set, it replaces a timeout that has expired although the host still
    // accepts connections. Such a host is slow, and not gone.
    std::optional<io::Duration> slow_timeout;
  };
  struct Callbacks {
    // A batch of calls of Source::on_lines is over.
    std::function<void()> on_batch_end;
    std::function<void(const std::string& host)> on_late;
  };

  // Lines of one time. The first and the last may be incomplete.
  struct Lines {
    int64_t time_ms = 0;
    bool estimated = false;  // The time is that of the file's last change.
    std::string data;
  };

  struct Source {
    io::Environment* environment = nullptr;
    std::variant<FoundTask, LogReader::Relay> place;
    std::string host;
    bool is_silent = false;
    bool has_ended = false;
    std::optional<uint64_t> tail;  // Of both streams together.
    std::function<std::string()> authorization;
    std::function<void(io::Stdio::Stream, const Lines&)> on_lines;
    // The last callback. Unimplemented means that the agent is one of the
    // original Mesos, which has only plain files. NotFound means that the task
    // has no sandbox.
    std::function<void(const absl::Status&)> on_done;
    // A source of a later section is asked for its first pages at once, but
    // its lines and its end wait for ShowSection.
    size_t section = 0;
  };

  // `clock` outlives the merger. No callback may call it.
  LogMerger(io::Clock& clock, Options options, Callbacks callbacks);
  ~LogMerger();

  // No lines are passed on after Add, or after a source has failed, until
  // Resume. The caller can thus add or replace sources without losing the
  // order.
  void Add(Source source);
  void Resume();
  // From the next Resume, also passes on the sections up to this one.
  void ShowSection(size_t section);
  // Reads what is left of the task's output, and ends its source.
  void OnTaskEnded(const std::string& task_id);

 private:
  struct Host;
  struct Task;
  struct Cursor;

  void Want(Cursor& cursor);
  void AskNext(Host& host);
  std::string TargetOf(const Cursor& cursor) const;
  void OnResponse(Host& host, bool is_state,
                  const absl::StatusOr<http::Response>& response);
  void RetryIfSlow(Host& host, bool is_state, const absl::Status& timeout);
  void OnFailure(Host& host, bool is_state,
                 const absl::StatusOr<http::Response>& response);
  absl::Status OnAgentState(Host& host, const std::string& body);
  absl::Status OnPage(Cursor& cursor, const std::string& body);
  absl::Status OnMissing(Cursor& cursor);
  // Once both streams have their tails, drops all but the last lines of the
  // two.
  static void JoinTails(Task& task);
  void MarkLate(Host& host);
  void Fail(Task& task, const absl::Status& error);
  // Passes on the lines that no other stream can precede, and ends tasks.
  void Advance();
  void Emit();
  void Poll();

  io::Clock& clock_;
  const Options options_;
  const Callbacks callbacks_;
  std::list<Task> tasks_;
  std::map<std::string, std::unique_ptr<Host>> hosts_;
  size_t section_ = 0;
  bool is_paused_ = true;
  bool will_poll_ = false;
  io::Timer poll_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_TASKS_LOG_MERGER_H_
