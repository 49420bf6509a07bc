// The standard streams of a command, and the user who may sit at them.
//
//   if (terminal.IsTerminal(io::kStdin)) terminal.SetRaw(true);
//   RETURN_IF_ERROR(terminal.Write(io::kStdout, "done\n"));
//
// Every call blocks without running the event loop. Read and Write may also run
// on a work queue.

#ifndef QUORATE_IO_TERMINAL_H_
#define QUORATE_IO_TERMINAL_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/clock.h"
#include "io/stdio.h"

namespace quorate::io {

inline constexpr int kStdin = 0;
inline constexpr int kStdout = 1;
inline constexpr int kStderr = 2;

class Terminal {
 public:
  // With the numbers of Linux, which an exit status shows.
  enum class Signal {
    kHangUp = 1,
    kInterrupt = 2,
    kTerminate = 15,
    kResize = 28
  };

  virtual ~Terminal() = default;

  // ---- Any stream. `fd` may also be a pipe to another program. ----

  // Writes all bytes. Returns Cancelled if the reader has gone. The message of
  // an error has only the cause.
  virtual absl::Status Write(int fd, absl::string_view bytes) = 0;
  // Returns some bytes, or none at the end of the input.
  virtual absl::StatusOr<std::string> Read(int fd) = 0;
  // Whether standard input is a pipe, or a file at its start. A file that is
  // partly read is the script that runs this command, or the input of a loop
  // around it.
  virtual bool IsInputRedirected() = 0;
  // Reads one line of standard input, and returns it without its line break. A
  // terminal gets `prompt` on standard error, and does not show what is typed.
  virtual std::string ReadHiddenLine(absl::string_view prompt) = 0;

  // ---- A terminal ----

  // No value unless `fd` is a terminal. Its size is 0 if it reports none.
  virtual std::optional<WindowSize> SizeOf(int fd) = 0;
  bool IsTerminal(int fd) { return SizeOf(fd).has_value(); }
  // These two use the terminal of standard error, since standard input may
  // carry a file.
  virtual bool IsInForeground() = 0;
  // Shows `question`, and returns the line that is typed within `timeout`, with
  // its line break. Input that was typed ahead is no answer.
  virtual std::optional<std::string> Ask(absl::string_view question,
                                         Duration timeout) = 0;
  // While the terminal of standard input is raw, every key can be read at once,
  // Ctrl-C too, and is not shown. The caller must end that before it exits.
  virtual void SetRaw(bool is_raw) = 0;

  // If kInterrupt or kTerminate ends the process, it first writes `text` to
  // standard error. It still ends by that signal, so that a script stops too.
  virtual void SetLastWords(const std::string& text) = 0;
  // From now on, these signals do not end the process, and the event loop calls
  // `handler` instead. Call it at most once, and before any work queue exists.
  virtual void HandleSignals(std::function<void(Signal)> handler) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_TERMINAL_H_
