#include "core/haproxy/watcher.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/http/client.h"
#include "core/http/url.h"
#include "core/json/value.h"

namespace quorate::haproxy {
namespace {

constexpr char kEventsTarget[] =
    "/v2/events?event_type=instance_changed_event"
    "&event_type=instance_health_changed_event"
    "&event_type=group_change_success";
constexpr char kServicesPath[] = "/v2/quorate/services";

// A longer query is replaced by a read of all services.
constexpr size_t kMaxTargetBytes = 4000;
constexpr size_t kMaxEventBytes = 1 << 20;

absl::Status StatusOf(const http::Response& response) {
  if (response.status == 200) return absl::OkStatus();
  absl::string_view remedy;
  if (response.status == 401 || response.status == 403) {
    remedy = "; check --marathon_credentials";
  } else if (response.status < 500) {
    remedy = "; check that --marathon names Quorate's Marathon";
  }
  return absl::UnavailableError(
      absl::StrCat("it answered ", response.status, " ",
                   http::ReasonPhrase(response.status), remedy));
}

}  // namespace

// One attempt to follow one instance. Watcher::OnFailure destroys it.
class Watcher::Session {
 public:
  Session(Watcher& watcher, const MarathonAddress& address)
      : watcher_(watcher), clock_(watcher.clock_), address_(address) {
    ExpectData();
    // One name may stand for several instances.
    const size_t round = watcher.attempts_ / watcher.errors_.size();
    lookup_ = http::ResolveEndpoint(
        *address.network, address.host, address.port, round,
        [this](const absl::StatusOr<io::Endpoint>& server) {
          server.ok() ? Subscribe(*server)
                      : watcher_.OnFailure(server.status());
        });
  }

 private:
  http::Request RequestFor(std::string target, absl::string_view accept) const {
    http::Request request{.target = std::move(target)};
    request.headers.Set("Accept", accept);
    request.headers.Set("Host",
                        absl::StrCat(address_.host, ":", address_.port));
    const std::string& authorization = watcher_.options_.authorization;
    if (!authorization.empty()) {
      request.headers.Set("Authorization", authorization);
    }
    return request;
  }

  void Subscribe(const io::Endpoint& server) {
    for (auto* connection : {&events_, &reads_}) {
      *connection = std::make_unique<http::ClientConnection>(
          clock_, *address_.network, server,
          http::ClientOptions{.connect_timeout = kProbeInterval,
                              .response_timeout = kResponseTimeout});
    }
    events_->SendForStream(
        RequestFor(kEventsTarget, "text/event-stream"),
        {.on_head =
             [this](const http::Response& head) {
               if (head.status != 200)
                 return watcher_.OnFailure(StatusOf(head));
               Read();
             },
         .on_data = [this](absl::string_view bytes) { OnData(bytes); },
         .on_closed =
             [this](const absl::Status& status) {
               watcher_.OnFailure(status.ok() ? absl::UnavailableError(
                                                    "its event stream ended")
                                              : status);
             }});
  }

  void ExpectData() {
    silence_ = clock_.RunAfter(kSilenceTimeout, [this] {
      watcher_.OnFailure(absl::DeadlineExceededError("it has been silent"));
    });
  }

  void OnData(absl::string_view bytes) {
    ExpectData();
    absl::StrAppend(&partial_line_, bytes);
    absl::string_view rest = partial_line_;
    for (size_t end; (end = rest.find('\n')) != rest.npos;
         rest.remove_prefix(end + 1)) {
      absl::string_view line = rest.substr(0, end);
      if (absl::ConsumePrefix(&line, "data:")) OnEvent(line);
    }
    partial_line_ = std::string(rest);
    if (partial_line_.size() > kMaxEventBytes) {
      return watcher_.OnFailure(
          absl::ResourceExhaustedError("it sent an event of more than 1 MiB"));
    }
    if (idle_ && HasWork()) Read();
  }

  void OnEvent(absl::string_view data) {
    const json::Value event = json::Parse(data).value_or(json::Value());
    const absl::string_view id = event["runSpecId"].AsString();
    if (id.empty()) {
      all_changed_ = true;
    } else {
      changed_.emplace(id);
    }
  }

  bool HasWork() const { return all_changed_ || !changed_.empty(); }

  void Read() {
    idle_ = false;
    next_read_.Cancel();
    std::set<std::string> ids = std::exchange(changed_, {});
    // No app has the id "/", so without further ids the answer is empty.
    std::string target = absl::StrCat(kServicesPath, "?id=/");
    for (const std::string& id : ids) {
      absl::StrAppend(&target, "&id=", http::PercentEncode(id));
    }
    const bool all =
        std::exchange(all_changed_, false) || target.size() > kMaxTargetBytes;
    reads_->Send(RequestFor(all ? kServicesPath : target, "application/json"),
                 [this, all, ids = std::move(ids)](
                     const absl::StatusOr<http::Response>& response) {
                   const absl::Status status =
                       response.ok() ? StatusOf(*response) : response.status();
                   if (!status.ok()) return watcher_.OnFailure(status);
                   OnResponse(response->body, all, ids);
                 });
  }

  void OnResponse(absl::string_view body, bool all,
                  const std::set<std::string>& ids) {
    absl::StatusOr<Services> read = ParseServices(body);
    if (!read.ok()) return watcher_.OnFailure(read.status());
    Services& services = watcher_.services_;
    bool changed = all;
    if (all) {
      services = *std::move(read);
    } else {
      for (const std::string& id : ids) {
        const auto before = services.extract(id);
        auto after = read->extract(id);
        changed |= before.empty() != after.empty() ||
                   (!after.empty() && before.mapped() != after.mapped());
        services.insert(std::move(after));
      }
    }
    if (!std::exchange(following_, true)) {
      LOG(INFO) << "following Marathon at " << address_.host << ":"
                << address_.port << ", which has " << services.size()
                << " apps";
      std::ranges::fill(watcher_.errors_, absl::OkStatus());
    }
    next_read_ = clock_.RunAfter(kReadPause, [this] { OnPauseEnded(); });
    if (changed) watcher_.on_change_(services);
  }

  void OnPauseEnded() {
    if (HasWork()) return Read();
    idle_ = true;
    next_read_ = clock_.RunAfter(kProbeInterval, [this] { Read(); });
  }

  Watcher& watcher_;
  io::Clock& clock_;
  const MarathonAddress& address_;
  std::unique_ptr<io::Connector> lookup_;
  std::unique_ptr<http::ClientConnection> events_;
  std::unique_ptr<http::ClientConnection> reads_;
  std::string partial_line_;
  // What events have named since the last read began.
  bool all_changed_ = true;
  std::set<std::string> changed_;
  bool idle_ = false;  // Neither reading nor pausing.
  bool following_ = false;
  io::Timer next_read_;
  io::Timer silence_;
};

Watcher::Watcher(io::Clock& clock, WatcherOptions options, OnChange on_change)
    : clock_(clock),
      options_(std::move(options)),
      on_change_(std::move(on_change)),
      errors_(options_.marathons.size()) {
  Connect();
}

Watcher::~Watcher() = default;

void Watcher::Connect() {
  session_ = std::make_unique<Session>(*this, options_.marathons.at(current_));
}

void Watcher::OnFailure(const absl::Status& status) {
  const MarathonAddress& address = options_.marathons[current_];
  LOG_IF(WARNING, std::exchange(errors_[current_], status) != status)
      << "cannot follow Marathon at " << address.host << ":" << address.port
      << ", so HAProxy keeps its configuration: " << status.message();
  current_ = ++attempts_ % options_.marathons.size();
  reconnect_ = clock_.RunAfter(kReconnectPause, [this] { Connect(); });
  session_.reset();
}

}  // namespace quorate::haproxy
