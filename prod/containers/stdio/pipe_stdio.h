// io::Stdio on pipes and pseudoterminals.

#ifndef QUORATE_PROD_CONTAINERS_STDIO_PIPE_STDIO_H_
#define QUORATE_PROD_CONTAINERS_STDIO_PIPE_STDIO_H_

#include <memory>
#include <optional>

#include "io/stdio.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class PipeStdioProvider final : public io::StdioProvider {
 public:
  // `loop` outlives the provider and everything that it opens.
  explicit PipeStdioProvider(EventLoop* loop) : loop_(loop) {}

  absl::StatusOr<std::unique_ptr<io::Stdio>> Open(
      std::optional<io::WindowSize> terminal) override;

 private:
  EventLoop* const loop_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_STDIO_PIPE_STDIO_H_
