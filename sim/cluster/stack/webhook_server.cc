#include "sim/cluster/stack/webhook_server.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/base/json/value.h"
#include "core/protocol/problems/formats.h"

namespace quorate::sim::stack {
namespace {

class WebhookSender final : public problems::Sender {
 public:
  explicit WebhookSender(WebhookServer& server) : server_(server) {}

  std::unique_ptr<io::Job> Send(io::Environment& environment,
                                problems::WebhookRequest request,
                                io::Job::Done done) const override {
    struct Call : io::Job {
      io::Timer timer;
    };
    auto call = std::make_unique<Call>();
    io::Clock& clock = environment.clock();
    const io::Instant late = clock.Now() + std::chrono::seconds(5);
    call->timer = clock.RunAfter(
        std::chrono::milliseconds(500),
        [this, &clock, late, body = std::move(request.body),
         done = std::move(done)] { done(Receive(body, clock.Now() > late)); });
    return call;
  }

 private:
  absl::Status Receive(const std::string& body, bool is_late) const {
    if (server_.refuses) return absl::UnavailableError("HTTP status 503");
    if (!server_.rejected_text.empty() &&
        body.find(server_.rejected_text) != body.npos) {
      ++server_.rejections;
      return absl::InvalidArgumentError("HTTP status 400");
    }
    if (body.starts_with("Cluster ")) {
      for (const absl::string_view line : absl::StrSplit(body, '\n')) {
        if (absl::StartsWith(line, "[resolved]")) {
          ++server_.chat_ends;
        } else if (line.substr(0, 1) == "[" &&
                   !absl::StrContains(line, "a test")) {
          ++server_.chat_beginnings;
        }
      }
      return absl::OkStatus();
    }
    server_.heartbeats += body.empty();
    const std::set<std::string> before = server_.firing;
    const json::Value alerts = json::Parse(body.empty() ? "[]" : body).value();
    int ends = 0;
    for (const json::Value& alert : alerts.items()) {
      const std::string id(alert["labels"]["id"].AsString());
      if (id.starts_with("test:")) continue;
      if (alert["endsAt"].is_null()) {
        server_.beginnings += server_.firing.insert(id).second ? 1 : 0;
        if (is_late) server_.left_to_expire.insert(id);
      } else {
        ++ends;
        if (server_.firing.erase(id) > 0) server_.ended.insert(id);
      }
    }
    if (ends == problems::kMaxInNotice)
      server_.left_to_expire.insert(before.begin(), before.end());
    server_.news += server_.firing != before;
    return absl::OkStatus();
  }

  WebhookServer& server_;
};

}  // namespace

std::shared_ptr<const problems::Sender> WebhookServer::NewSender() {
  return std::make_shared<WebhookSender>(*this);
}

bool WebhookServer::Fires(const std::string& prefix) const {
  return std::ranges::any_of(
      firing, [&](const std::string& id) { return id.starts_with(prefix); });
}

}  // namespace quorate::sim::stack
