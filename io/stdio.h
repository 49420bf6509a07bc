// Pipes or a terminal for the standard streams of a container.
//
//   auto stdio = containers.stdio()->Open(std::nullopt);
//   isolation.stdio = (*stdio)->container_ends();
//   containers.Launch(spec, [&](auto) { (*stdio)->Start(this); });

#ifndef QUORATE_IO_STDIO_H_
#define QUORATE_IO_STDIO_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::io {

struct WindowSize {
  uint16_t rows = 0;
  uint16_t columns = 0;
};

// Destruction closes this process's ends, without callbacks.
class Stdio {
 public:
  enum class Stream { kOut, kErr };

  // Called from the event loop. Each call may destroy the Stdio.
  class Listener {
   public:
    virtual ~Listener() = default;
    // All output of a terminal is kOut.
    virtual void OnOutput(Stream stream, absl::string_view bytes) = 0;
    // Every writer has closed both streams, and all output was delivered.
    virtual void OnOutputEnd() = 0;
    // The input queue is empty again, after Write returned false.
    virtual void OnInputDrained() = 0;
  };

  // Input that is queued before Write asks the caller to wait.
  static constexpr size_t kHighWaterBytes = 64 << 10;

  virtual ~Stdio() = default;

  // For Isolation::stdio of the container. Valid until Start.
  virtual std::array<int, 3> container_ends() const = 0;
  // The reading ends of the output and of the error stream, for another
  // container that consumes them. The second is -1 for a terminal.
  virtual std::array<int, 2> output_ends() const = 0;

  // Closes this process's copies of the container's ends and begins to read.
  virtual void Start(Listener* listener) = 0;
  // While output is paused, the container blocks once the pipe is full.
  virtual void PauseOutput(bool paused) = 0;

  // Queues all of `bytes`. False if the caller should wait for OnInputDrained.
  // Input is dropped once the container has closed its end.
  virtual bool Write(absl::string_view bytes) = 0;
  // The container reads end-of-file after the queued input. A terminal cannot
  // be half closed, so it gets its end-of-file character.
  virtual void CloseInput() = 0;
  // Does nothing for pipes.
  virtual void Resize(WindowSize size) = 0;
};

class StdioProvider {
 public:
  virtual ~StdioProvider() = default;

  // A terminal of that size, or else three pipes. ResourceExhausted when the
  // system has none left.
  virtual absl::StatusOr<std::unique_ptr<Stdio>> Open(
      std::optional<WindowSize> terminal) = 0;

  // Whether another container can consume Stdio::output_ends, also after this
  // process has ended.
  virtual bool CanHandOverOutput() const { return true; }
};

}  // namespace quorate::io

#endif  // QUORATE_IO_STDIO_H_
