#include "core/agent/nested/session.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorate::agent {
namespace {

// A process outside the container may hold its pipes open. The session then
// ends after this much silence.
constexpr io::Duration kLinger = std::chrono::seconds(2);

}  // namespace

Session::Session(io::Clock& clock, std::shared_ptr<Console> console,
                 OutputFormat format, http::Responder responder,
                 Callbacks callbacks)
    : clock_(clock),
      console_(std::move(console)),
      callbacks_(std::move(callbacks)) {
  Attach(format, std::move(responder));
  console_->Start({.on_output = [this](auto stream,
                                       auto bytes) { OnOutput(stream, bytes); },
                   .on_end =
                       [this] {
                         output_ended_ = true;
                         FinishIfDone();
                       }});
}

void Session::Attach(OutputFormat format, http::Responder responder) {
  const uint64_t client = next_client_++;
  clients_[client] = std::make_unique<OutputStream>(
      clock_, format, std::move(responder),
      OutputStream::Callbacks{.on_writable = [this] { UpdatePause(); },
                              .on_closed =
                                  [this, client] {
                                    clients_.erase(client);
                                    UpdatePause();
                                    if (client == 0) callbacks_.on_abandoned();
                                  }});
}

void Session::OnOutput(io::Stdio::Stream stream, absl::string_view bytes) {
  for (const auto& [id, client] : clients_) client->Write(stream, bytes);
  UpdatePause();
}

void Session::UpdatePause() {
  const bool paused =
      std::any_of(clients_.begin(), clients_.end(),
                  [](const auto& client) { return client.second->full(); });
  console_->stdio().PauseOutput(paused);
  linger_.Cancel();
  if (!exited_ || paused) return;
  linger_ = clock_.RunAfter(kLinger, [this] { Finish(); });
}

void Session::OnExited() {
  exited_ = true;
  UpdatePause();
  FinishIfDone();
}

void Session::FinishIfDone() {
  if (exited_ && output_ended_) Finish();
}

void Session::Finish() {
  for (const auto& [id, client] : clients_) client->Close();
  console_->Close();
  const auto on_finished = callbacks_.on_finished;
  on_finished();
}

}  // namespace quorate::agent
