#include "sim/user/terminal/scripted_terminal.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace quorate::sim {

void ScriptedTerminal::Type(absl::string_view keys) {
  const bool edits_lines = IsTerminal(io::kStdin) && !is_raw_;
  if (edits_lines && absl::StrContains(keys, '\3')) {
    input_.clear();
    Raise(Signal::kInterrupt);
    return;
  }
  absl::StrAppend(&input_, keys);
  if (edits_lines && !keys.empty()) show_(io::kStderr, keys);
}

void ScriptedTerminal::Resize(io::WindowSize size) {
  size_ = size;
  Raise(Signal::kResize);
}

bool ScriptedTerminal::Raise(Signal signal) {
  if (handler_) handler_(signal);
  return handler_ != nullptr;
}

absl::Status ScriptedTerminal::Write(int fd, absl::string_view bytes) {
  if (!has_reader_) return absl::CancelledError();
  show_(fd, bytes);
  return absl::OkStatus();
}

absl::StatusOr<std::string> ScriptedTerminal::Read(int /*fd*/) {
  return std::exchange(input_, "");
}

std::string ScriptedTerminal::ReadHiddenLine(absl::string_view prompt) {
  if (IsTerminal(io::kStdin)) {
    show_(io::kStderr, absl::StrCat(prompt, "\n"));
    input_ += answer_.value_or("");
  }
  std::string line = input_.substr(0, input_.find('\n'));
  input_.erase(0, line.size() + 1);
  return line;
}

std::optional<io::WindowSize> ScriptedTerminal::SizeOf(int fd) {
  return on_terminal_.contains(fd) ? std::optional(size_) : std::nullopt;
}

std::optional<std::string> ScriptedTerminal::Ask(absl::string_view question,
                                                 io::Duration /*timeout*/) {
  if (IsTerminal(io::kStdin)) input_.clear();
  show_(io::kStderr, absl::StrCat(question, answer_.value_or("")));
  return answer_;
}

}  // namespace quorate::sim
