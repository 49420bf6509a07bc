#include "core/cli/commands/instances/logs_output.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/definitions/json/object.h"

namespace quorate::cli::commands {
namespace {

std::string LineTimeText(int64_t time_ms, absl::TimeZone zone) {
  return absl::FormatTime("%Y-%m-%d%ET%H:%M:%E3S%Ez",
                          absl::FromUnixMillis(time_ms), zone);
}

}  // namespace

void LogsOutput::Add(Origin& origin, io::Stdio::Stream stream,
                     std::optional<int64_t> time_ms, absl::string_view bytes) {
  const bool is_error = stream == io::Stdio::Stream::kErr;
  if (origin.prefix.empty() && !timestamps_ && !session_.json())
    return absl::StrAppend(&BufferOf(is_error), bytes);
  auto& state = origin.streams[is_error];
  if (std::exchange(state.was_shown, false)) absl::ConsumePrefix(&bytes, "\n");
  if (bytes.empty()) return;
  state.idle_rounds = 0;
  if (!state.is_open) state.time_ms = time_ms;
  for (const std::string& line : state.lines.Feed(bytes))
    AddLine(origin, is_error, std::exchange(state.time_ms, time_ms), line);
  state.is_open = !absl::EndsWith(bytes, "\n");
}

void LogsOutput::EndLastLines(Origin& origin) {
  for (const bool is_error : {false, true}) {
    auto& state = origin.streams[is_error];
    for (const std::string& line : state.lines.Flush())
      AddLine(origin, is_error, state.time_ms, line);
  }
}

void LogsOutput::EndIdleLines(Origin& origin) {
  constexpr int kMaxIdleRounds = 4;
  if (session_.json()) return;
  for (const bool is_error : {false, true}) {
    auto& state = origin.streams[is_error];
    if (!state.is_open || ++state.idle_rounds <= kMaxIdleRounds) continue;
    for (const std::string& line : state.lines.Flush())
      AddLine(origin, is_error, state.time_ms, line);
    state.is_open = false;
    state.was_shown = true;
  }
}

void LogsOutput::AddLine(const Origin& origin, bool is_error,
                         std::optional<int64_t> time_ms,
                         const std::string& line) {
  if (!session_.json()) {
    return absl::StrAppend(
        &BufferOf(is_error), origin.prefix,
        timestamps_ && time_ms ? LineTimeText(*time_ms, zone_) + " " : "", line,
        "\n");
  }
  const std::string object =
      marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.Put("task", origin.task_id).Put("host", origin.host);
        out.Put("stream", is_error ? "stderr" : "stdout").Put("line", line);
        if (timestamps_ && time_ms)
          out.Put("time", LineTimeText(*time_ms, absl::UTCTimeZone()));
      });
  absl::StrAppend(&BufferOf(/*is_error=*/false), object, "\n");
}

// The two descriptors may lead to one terminal, where the order counts.
std::string& LogsOutput::BufferOf(bool is_error) {
  if (is_error != buffer_is_error_) Flush();
  buffer_is_error_ = is_error;
  return buffer_;
}

void LogsOutput::Flush() {
  if (buffer_.empty()) return;
  session_.Write(buffer_is_error_ ? io::kStderr : io::kStdout, buffer_);
  buffer_.clear();
}

}  // namespace quorate::cli::commands
