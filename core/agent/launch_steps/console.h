// The agent's end of the pipes or the terminal of one container.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_CONSOLE_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_CONSOLE_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "io/stdio.h"

namespace quorate::agent {

// Hands the events of an io::Stdio to one reader and one writer, which attach
// independently of each other.
class Console final : private io::Stdio::Listener {
 public:
  struct Reader {
    std::function<void(io::Stdio::Stream, absl::string_view)> on_output;
    std::function<void()> on_end;
  };
  struct Writer {
    std::function<void()> on_drained;
    std::function<void()> on_closed;  // The container is gone.
  };

  explicit Console(std::unique_ptr<io::Stdio> stdio)
      : stdio_(std::move(stdio)) {}

  io::Stdio& stdio() { return *stdio_; }

  // Call once the container has started. Without a reader, another process
  // consumes the output.
  void Start(Reader reader);

  bool has_writer() const { return writer_.on_closed != nullptr; }
  // An empty `writer` detaches.
  void SetWriter(Writer writer) { writer_ = std::move(writer); }

  // Notifies the writer, if there is one.
  void Close();

 private:
  // io::Stdio::Listener
  void OnOutput(io::Stdio::Stream stream, absl::string_view bytes) override;
  void OnOutputEnd() override;
  void OnInputDrained() override;

  const std::unique_ptr<io::Stdio> stdio_;
  Reader reader_;
  Writer writer_;
};

// By container id.
using Consoles = std::map<std::string, std::shared_ptr<Console>>;

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_CONSOLE_H_
