// The requests of one connection that await their responses. Sends the
// responses in the order of the requests, whenever they are given.

#ifndef QUORATE_CORE_BASE_HTTP_PIPELINE_H_
#define QUORATE_CORE_BASE_HTTP_PIPELINE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/budget/memory_budget.h"
#include "core/base/http/server.h"
#include "core/base/http/server_context.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::http {

class Pipeline;

// One request and its answer. Shared with the responder or stream, which may
// outlive the connection.
struct Exchange {
  enum class State { kWaiting, kStreaming, kDone };

  Pipeline* pipeline = nullptr;  // Null once the exchange has left it.
  State state = State::kWaiting;
  bool is_head = false;
  bool chunked = true;     // The peer understands chunks, and they are needed.
  bool keep_alive = true;  // The connection is used after this exchange.
  bool announce_keep_alive = false;
  bool accepts_gzip = false;
  std::string jsonp;  // The callback's name, or empty.
  size_t request_body_bytes = 0;
  // A handler may keep the request for as long as it keeps the exchange.
  std::optional<MemoryBudget::Share> request_share;
  std::optional<uint64_t> left;  // Bytes left in a stream with a length.
  std::string output;            // Buffered behind earlier exchanges.
  std::function<void()> on_closed;
  std::function<void()> on_writable;
  io::Timer writable;           // Calls on_writable.
  RequestBody::Callbacks body;  // Set if the request's body is streamed.
};

class Pipeline {
 public:
  // The owner of the connection. None of its methods may run a handler.
  class Owner {
   public:
    // Responses were sent, so there may be room for more requests.
    virtual void OnAdvanced() = 0;
    // Ends our direction of the connection, after the last response.
    virtual void CloseWrite() = 0;
    // Destroys the connection.
    virtual void Cut() = 0;

   protected:
    ~Owner() = default;
  };

  // The owner sets `connection` to null when it is cut.
  Pipeline(const ServerContext& context,
           const std::unique_ptr<io::Connection>& connection, Owner& owner);

  io::Connection* connection() const { return connection_.get(); }
  bool empty() const { return exchanges_.empty(); }
  // Whether no further request is read: after an error or the last request.
  bool sealed() const { return sealed_; }
  bool closing() const { return closing_; }
  bool peer_ended() const { return peer_ended_; }
  bool is_streaming() const;
  // Whether a request was answered with 202, as the calls of subscribed
  // schedulers and executors are.
  bool carries_calls() const { return carries_calls_; }
  bool HasRoom() const;

  void Add(std::shared_ptr<Exchange> exchange);
  void Seal() { sealed_ = true; }
  // Sends what may be sent now. Closes a sealed pipeline that is empty.
  void Advance();
  void Cut() { owner_.Cut(); }
  // Empties the pipeline. Later responses to these exchanges are dropped.
  std::vector<std::shared_ptr<Exchange>> TakeAll();

  // `exchange` must belong to this pipeline. None of these calls back.
  void Respond(Exchange& exchange, Response response);
  void StartStream(Exchange& exchange, int status, const Headers& headers,
                   std::optional<uint64_t> length);
  void WriteStream(Exchange& exchange, absl::string_view bytes);
  void CloseStream(Exchange& exchange);
  void AbortStream(Exchange& exchange);
  size_t QueuedBytes(const Exchange& exchange) const;
  void PauseBody(bool paused);

  void OnPeerEnded();
  void OnWritable();
  void OnCut() { output_share_.Set(0); }

 private:
  bool IsFront(const Exchange& exchange) const;
  void Emit(Exchange& exchange, absl::string_view bytes);
  void NotifyWritable(Exchange& exchange);
  std::string ResponseHead(const Exchange& exchange, int status,
                           const Headers& headers) const;
  void Close();
  size_t OutputBytes() const;
  void EvictOutput();

  const ServerContext& context_;
  const std::unique_ptr<io::Connection>& connection_;
  Owner& owner_;
  std::vector<std::shared_ptr<Exchange>> exchanges_;  // Oldest first.
  MemoryBudget::Share output_share_;  // What the peer has not read yet.
  bool sealed_ = false;
  bool closing_ = false;  // Our direction is closed.
  bool peer_ended_ = false;
  bool body_paused_ = false;
  bool carries_calls_ = false;
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_PIPELINE_H_
