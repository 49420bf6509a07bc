#include "core/agent/launch_steps/console.h"

namespace quorate::agent {

void Console::Start(Reader reader) {
  reader_ = std::move(reader);
  if (reader_.on_output == nullptr) stdio_->PauseOutput(true);
  stdio_->Start(this);
}

void Console::Close() {
  const Writer writer = std::exchange(writer_, {});
  if (writer.on_closed != nullptr) writer.on_closed();
}

void Console::OnOutput(io::Stdio::Stream stream, absl::string_view bytes) {
  reader_.on_output(stream, bytes);
}

void Console::OnOutputEnd() {
  // A copy, because the callback may destroy this console.
  const auto on_end = reader_.on_end;
  on_end();
}

void Console::OnInputDrained() {
  if (writer_.on_drained != nullptr) writer_.on_drained();
}

}  // namespace quorate::agent
