// The standard streams of a simulated command. Nothing blocks: input that has
// not been typed yet counts as its end, and a signal is handled at once, so the
// caller must be on the command's stack.

#ifndef QUORATE_SIM_USER_TERMINAL_SCRIPTED_TERMINAL_H_
#define QUORATE_SIM_USER_TERMINAL_SCRIPTED_TERMINAL_H_

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "io/terminal.h"

namespace quorate::sim {

class ScriptedTerminal final : public io::Terminal {
 public:
  // The streams that are not `on_terminal` are pipes. `show` gets the output,
  // and the keys that a terminal shows.
  ScriptedTerminal(std::set<int> on_terminal,
                   std::function<void(int fd, absl::string_view)> show)
      : on_terminal_(std::move(on_terminal)), show_(std::move(show)) {}

  // ---- The user ----

  void Type(absl::string_view keys);
  // The line that is typed at each question and prompt.
  void set_answer(std::string line) { answer_ = std::move(line); }
  void Resize(io::WindowSize size);
  void StopReading() { has_reader_ = false; }
  // Returns false if the command does not handle signals.
  bool Raise(Signal signal);
  // What the user sees if a signal ends the command.
  const std::string& last_words() const { return last_words_; }

  // ---- The command ----

  absl::Status Write(int fd, absl::string_view bytes) override;
  absl::StatusOr<std::string> Read(int fd) override;
  bool IsInputRedirected() override { return !IsTerminal(io::kStdin); }
  std::string ReadHiddenLine(absl::string_view prompt) override;
  std::optional<io::WindowSize> SizeOf(int fd) override;
  bool IsInForeground() override { return IsTerminal(io::kStderr); }
  std::optional<std::string> Ask(absl::string_view question,
                                 io::Duration timeout) override;
  void SetRaw(bool is_raw) override { is_raw_ = is_raw; }
  void SetLastWords(const std::string& text) override { last_words_ = text; }
  void HandleSignals(std::function<void(Signal)> handler) override {
    handler_ = std::move(handler);
  }

 private:
  const std::set<int> on_terminal_;
  const std::function<void(int, absl::string_view)> show_;
  io::WindowSize size_ = {.rows = 24, .columns = 100};
  std::string input_;
  std::string last_words_;
  std::optional<std::string> answer_;
  bool has_reader_ = true;
  bool is_raw_ = false;
  std::function<void(Signal)> handler_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_TERMINAL_SCRIPTED_TERMINAL_H_
