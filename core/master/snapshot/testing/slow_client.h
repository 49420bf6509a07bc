// The client's end of one response, which reads only on request.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_TESTING_SLOW_CLIENT_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_TESTING_SLOW_CLIENT_H_

#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/http/server.h"

namespace quorate::master::testing {

class SlowClient {
 public:
  // Writes report back-pressure while more than `window` bytes are unread.
  explicit SlowClient(size_t window = std::numeric_limits<size_t>::max()) {
    state_->window = window;
  }

  http::Responder NewResponder() {
    return http::Responder(std::make_unique<Sink>(state_));
  }

  // 0 before the response begins.
  int status() const { return state_->status; }
  // Whether the response has ended properly, or was cut off.
  bool complete() const { return state_->complete; }
  bool cut_off() const { return state_->released && !state_->complete; }
  size_t unread() const { return state_->unread.size(); }
  // The number of writes to the stream, each of which is an HTTP chunk.
  size_t chunks() const { return state_->chunks; }

  // Takes what has arrived.
  std::string Read() {
    std::string bytes = std::exchange(state_->unread, {});
    if (const auto writable = state_->on_writable) writable();
    return bytes;
  }
  void Leave() {
    if (const auto closed = std::exchange(state_->on_closed, nullptr)) closed();
  }

 private:
  struct State {
    size_t window = 0;
    int status = 0;
    std::string unread;
    size_t chunks = 0;
    bool complete = false;
    bool released = false;
    std::function<void()> on_writable;
    std::function<void()> on_closed;
  };

  class Stream final : public http::Stream {
   public:
    explicit Stream(std::shared_ptr<State> state) : state_(std::move(state)) {}
    ~Stream() override {
      state_->released = true;
      state_->on_writable = state_->on_closed = nullptr;
    }
    bool Write(absl::string_view bytes) override {
      ++state_->chunks;
      state_->unread.append(bytes.data(), bytes.size());
      return state_->unread.size() <= state_->window;
    }
    size_t queued_bytes() const override { return state_->unread.size(); }
    void OnWritable(std::function<void()> callback) override {
      state_->on_writable = std::move(callback);
    }
    void Close() override { state_->complete = true; }
    void OnClosed(std::function<void()> callback) override {
      state_->on_closed = std::move(callback);
    }

   private:
    const std::shared_ptr<State> state_;
  };

  class Sink final : public http::Responder::Sink {
   public:
    explicit Sink(std::shared_ptr<State> state) : state_(std::move(state)) {}
    void Send(http::Response response) override {
      state_->status = response.status;
      state_->unread = std::move(response.body);
      state_->complete = true;
    }
    std::unique_ptr<http::Stream> StartStream(
        int status, http::Headers, std::optional<uint64_t>) override {
      state_->status = status;
      return std::make_unique<Stream>(state_);
    }

   private:
    const std::shared_ptr<State> state_;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace quorate::master::testing

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_TESTING_SLOW_CLIENT_H_
