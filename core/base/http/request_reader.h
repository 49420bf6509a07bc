// Turns the bytes of one connection into requests, adds them to its pipeline,
// and gives them to the server's handlers. Answers malformed requests itself.

#ifndef QUORATE_CORE_BASE_HTTP_REQUEST_READER_H_
#define QUORATE_CORE_BASE_HTTP_REQUEST_READER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/budget/memory_budget.h"
#include "core/base/http/parser.h"
#include "core/base/http/pipeline.h"
#include "core/base/http/server_context.h"
#include "io/network.h"

namespace quorate::http {

class RequestReader {
 public:
  RequestReader(std::shared_ptr<ServerContext> context, Pipeline& pipeline);

  const io::Endpoint& peer() const { return peer_; }
  uint64_t requests() const { return requests_; }
  size_t body_bytes() const { return body_bytes_; }
  bool between_requests() const { return parser_.between_messages(); }
  // Whether the peer owes the rest of a head, or of a body that is not
  // streamed.
  bool awaits_head() const { return streamed_ == nullptr && parser_.in_head(); }
  bool awaits_body() const {
    return streamed_ == nullptr && !between_requests() && !continue_due_;
  }
  // Whether a handler keeps a copy of Request::connection_open.
  bool is_held() const { return open_.use_count() > 1; }

  // Whether the check of the current head has answered with kPostponeBody.
  bool is_postponed() const { return unchecked_length_.has_value(); }
  void CheckHead();

  // Consumes one part of a request, and may run a handler. Returns false if
  // more input is needed.
  bool Step(absl::string_view* input);
  void OnInputEnd();
  // Rejects the request that is being read, and seals the pipeline.
  void Fail(int status, absl::string_view error);
  void ContinueIfDue();
  // Does nothing unless a body is being streamed.
  void EndStreamedBody(const absl::Status& status);
  void OnCut();

  // Input that waits for room in the pipeline. It counts toward the budget.
  void Defer(absl::string_view input);
  std::string TakeDeferred();
  void UpdateShare();
  // As UpdateShare, and then enforces the budget, which may cut the connection.
  void ChargeInput();

 private:
  void OnHead(Head head);
  absl::Status ReadJsonp();
  void AdmitBody(uint64_t content_length);
  void RefuseBody(Response response);
  void StartStreamedBody();
  void OnBody(absl::string_view bytes);
  void OnStreamedBody(absl::string_view bytes);
  void OnRequest();
  const std::string& ExecutorOnly() const;
  void RefuseAsNotExecutor();
  bool ChargeRequest();
  void EvictInput();

  const std::shared_ptr<ServerContext> context_;
  Pipeline& pipeline_;
  const io::Endpoint peer_;
  const std::shared_ptr<bool> open_ = std::make_shared<bool>(true);
  Parser parser_;
  uint64_t requests_ = 0;  // Heads read so far.
  std::string deferred_;
  MemoryBudget::Share input_share_;  // What no handler has been given yet.

  // The request that is being read, from its head on.
  Request request_;
  std::shared_ptr<Exchange> incoming_;
  size_t head_bytes_ = 0;      // The memory that its head takes.
  size_t body_bytes_ = 0;      // Received so far, even if dropped.
  bool continue_due_ = false;  // Its sender waits for 100 Continue.
  std::optional<uint64_t> unchecked_length_;  // Its Content-Length.
  bool is_gzip_ = false;
  bool dropping_body_ = false;          // It was refused at its head.
  std::shared_ptr<Exchange> streamed_;  // Its body is being streamed.
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_REQUEST_READER_H_
