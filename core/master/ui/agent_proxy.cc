#include "core/master/ui/agent_proxy.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/http/client.h"

namespace quorate::master::ui {
namespace {

void CopyHeader(absl::string_view name, const http::Headers& from,
                http::Headers& to) {
  if (const auto value = from.Get(name)) to.Set(name, *value);
}

http::Request RequestToAgent(absl::string_view path,
                             const http::Request& request) {
  http::Request passed{.target = std::string(path)};
  const char* separator = "?";
  for (const char* key : {"path", "offset", "length"}) {
    const auto it = request.query.find(key);
    if (it == request.query.end()) continue;
    absl::StrAppend(&passed.target, std::exchange(separator, "&"), key, "=",
                    http::PercentEncode(it->second));
  }
  CopyHeader("Authorization", request.headers, passed.headers);
  CopyHeader("Accept-Encoding", request.headers, passed.headers);
  return passed;
}

// The headers of a successful response.
http::Headers HeadersFor(absl::string_view path, const http::Request& request) {
  const auto file = request.query.find("path");
  if (path != "/files/download" || file == request.query.end()) {
    return {{"Content-Type", "application/json"}};
  }
  const std::string name = file->second.substr(file->second.rfind('/') + 1);
  return {{"Content-Type", "application/octet-stream"},
          {"Content-Disposition", absl::StrCat("attachment; filename*=UTF-8''",
                                               http::PercentEncode(name))}};
}

}  // namespace

class AgentProxy::Exchange {
 public:
  // `remove` destroys the exchange.
  Exchange(AgentProxy& proxy, const io::Endpoint& agent, http::Headers headers,
           http::Responder responder, std::function<void()> remove)
      : clock_(proxy.clock_),
        headers_(std::move(headers)),
        responder_(std::move(responder)),
        remove_(std::move(remove)),
        agent_(proxy.clock_, proxy.network_, agent,
               {.response_timeout = kTimeout}) {}

  ~Exchange() { Fail(503, "this master has stopped leading"); }

  void Send(http::Request request) {
    agent_.SendForStream(
        std::move(request),
        {.on_head = [this](const http::Response& head) { OnHead(head); },
         .on_data = [this](absl::string_view bytes) { OnData(bytes); },
         .on_closed = [this](const absl::Status& status) { End(status); }});
  }

 private:
  void OnHead(const http::Response& head) {
    if (head.status != 200 && head.status < 400) {
      return End(absl::InternalError(
          absl::StrCat("it answered with status ", head.status)));
    }
    if (head.status != 200) {
      headers_ = {{"Content-Type", "text/plain; charset=utf-8"}};
    }
    headers_.Set("Cache-Control", "no-store");
    headers_.Set("Content-Security-Policy", "default-src 'none'; sandbox");
    headers_.Set("X-Content-Type-Options", "nosniff");
    CopyHeader("Content-Encoding", head.headers, headers_);
    CopyHeader("WWW-Authenticate", head.headers, headers_);
    uint64_t length = 0;
    const bool has_length = absl::SimpleAtoi(
        head.headers.Get("Content-Length").value_or(""), &length);
    stream_ =
        std::exchange(responder_, std::nullopt)
            ->StartStream(head.status, std::move(headers_),
                          has_length ? std::optional(length) : std::nullopt);
    stream_->OnClosed([this] { End(absl::CancelledError("the caller left")); });
    stream_->OnWritable([this] {
      agent_.ResumeStream();
      AwaitData();
    });
    AwaitData();
  }

  void OnData(absl::string_view bytes) {
    if (stream_->Write(bytes)) return AwaitData();
    agent_.PauseStream();
    timer_.Cancel();
  }

  void AwaitData() {
    timer_ = clock_.RunAfter(
        kTimeout, [this] { End(absl::DeadlineExceededError("it stalled")); });
  }

  // A stream that is not closed is cut, so the caller sees the truncation.
  void End(const absl::Status& status) {
    if (stream_ != nullptr && status.ok()) stream_->Close();
    Fail(502, status.message());
    std::exchange(remove_, nullptr)();
  }

  void Fail(int status, absl::string_view cause) {
    if (!responder_) return;
    std::exchange(responder_, std::nullopt)
        ->Send(http::Response::Text(
            status, absl::StrCat("The master could not read from the agent at ",
                                 agent_.server().ToString(), ": ", cause,
                                 ". Check that the agent runs and that the "
                                 "master can reach that port.")));
  }

  io::Clock& clock_;
  http::Headers headers_;
  std::optional<http::Responder> responder_;  // Until the head is sent.
  std::function<void()> remove_;
  std::unique_ptr<http::Stream> stream_;
  io::Timer timer_;
  http::ClientConnection agent_;
};

AgentProxy::AgentProxy(io::Clock& clock, io::Network& network)
    : clock_(clock), network_(network) {}

AgentProxy::~AgentProxy() = default;

void AgentProxy::Forward(const io::Endpoint& agent, absl::string_view path,
                         const http::Request& request,
                         http::Responder responder) {
  if (exchanges_.size() >= kMaxRequests) {
    return responder.Send(http::Response::Text(
        503, "The master is passing too many requests to agents; try again."));
  }
  const uint64_t id = next_id_++;
  std::unique_ptr<Exchange>& exchange = exchanges_[id];
  exchange = std::make_unique<Exchange>(*this, agent, HeadersFor(path, request),
                                        std::move(responder),
                                        [this, id] { exchanges_.erase(id); });
  exchange->Send(RequestToAgent(path, request));
}

}  // namespace quorate::master::ui
