#include "core/network/discovery/watcher.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/http/client.h"
#include "core/base/http/url.h"
#include "core/base/json/value.h"
#include "core/base/mutation.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/decode.h"

namespace quorate::discovery {
namespace {

constexpr char kEventsTarget[] =
    "/v2/events?event_type=instance_changed_event"
    "&event_type=instance_health_changed_event"
    "&event_type=group_change_success&event_type=quorate_change_event";
// An original Marathon reports its own health checks only in the second.
constexpr char kOriginalEvents[] =
    "&event_type=status_update_event&event_type=health_status_changed_event"
    "&event_type=pod_created_event&event_type=pod_updated_event"
    "&event_type=pod_deleted_event";
constexpr char kNameServerEvents[] = "&event_type=quorate_barrier_event";
constexpr char kServicesPath[] = "/v2/quorate/services";

// Probes find a silent leader, and bring the news that has no event:
// certificates and the peers of a floating address. They slow down where there
// is no instance to turn to, and neither can be urgent.
// An event ends the wait. Marathon forgets a name server after twice this time.
constexpr io::Duration kRestingProbeInterval = std::chrono::seconds(5);
constexpr io::Duration kQuietBeforeRest = std::chrono::minutes(2);
// A longer silence is more than a failover.
constexpr io::Duration kSilenceOfOutage = std::chrono::seconds(15);

// The few events of one launch or restart are read without kReadPause.
constexpr int kReadsWithoutPause = 4;

// Each change makes the owner rebuild its configuration from all services, so a
// long series of changes is read in batches that grow with their number. The
// longest pause is well below the 3 s for which a withdrawn instance lives on.
constexpr io::Duration kPausePerService = std::chrono::microseconds(250);
constexpr io::Duration kMaxRebuildPause = std::chrono::milliseconds(500);
constexpr int kRebuildsWithoutPause = 8;

// Each probe asks for up to 20 services that are being deployed. More of them
// take longer to start, and are asked for less often.
constexpr io::Duration kPollPausePerService = Watcher::kProbeInterval / 20;
constexpr io::Duration kMaxPollPause = std::chrono::seconds(10);

// A longer query is replaced by a read of all services.
constexpr size_t kMaxTargetBytes = 4000;
constexpr size_t kMaxEventBytes = 1 << 20;

absl::Status StatusOf(const http::Response& response, bool is_old_cluster) {
  if (response.status == 200) return absl::OkStatus();
  absl::string_view remedy;
  if (response.status == 403 && !is_old_cluster) {
    remedy =
        "; check --marathon_credentials, or the masters' --trusted_networks";
  } else if (response.status == 401 || response.status == 403) {
    remedy = is_old_cluster ? "; check --old_marathon_credentials"
                            : "; check --marathon_credentials";
  } else if (is_old_cluster && response.status / 100 == 3) {
    remedy =
        "; only the leader sends events, so name all instances in "
        "--old_marathon";
  } else if (response.status < 500) {
    remedy = is_old_cluster
                 ? "; check that --old_marathon names a Marathon"
                 : "; check that --marathon names Quorate's Marathon";
  }
  return absl::UnavailableError(
      absl::StrCat("it answered ", response.status, " ",
                   http::ReasonPhrase(response.status), remedy));
}

// Limits a series of actions to one for each `cost`, after a burst.
class ReadPace {
 public:
  // Returns the pause after an action that has just ended.
  io::Duration Charge(io::Instant now, io::Duration cost, int burst) {
    // The cost falls when services are deleted, and the debt falls with it.
    rested_ = std::clamp(rested_, now, now + burst * cost) + cost;
    return std::max(rested_ - now - burst * cost, io::Duration::zero());
  }

 private:
  io::Instant rested_;  // When all pauses would have ended.
};

// Leaves it to HAProxy's own check to find out when the restarting instances
// are back. Returns whether there were any.
bool ServeRestarting(Service& service) {
  bool found = false;
  for (ServicePort& port : service.ports) {
    found |= !port.restarting.empty();
    port.servers.merge(std::exchange(port.restarting, {}));
  }
  for (Service& version : service.versions) found |= ServeRestarting(version);
  return found;
}

}  // namespace

// One attempt to follow one instance. Watcher::OnFailure destroys it.
class Watcher::Session {
 public:
  Session(Watcher& watcher, size_t attempt)
      : watcher_(watcher),
        clock_(watcher.clock_),
        address_(watcher.options_.marathons[attempt % watcher.errors_.size()]) {
    ExpectData();
    // One name may stand for several instances. The lookup may end at once, and
    // a failure must not destroy a session that is being constructed.
    lookup_ = http::ResolveEndpoint(
        *address_.network, address_.host, address_.port,
        attempt / watcher.errors_.size(),
        [this](const absl::StatusOr<io::Endpoint>& server) {
          next_read_ = clock_.RunAfter(io::Duration::zero(), [this, server] {
            server.ok() ? Subscribe(*server) : Fail(server.status());
          });
        });
  }

  // In WatcherOptions::marathons; their number if it is not among them.
  size_t index() const {
    const auto& all = watcher_.options_.marathons;
    return std::ranges::find(all, address_) - all.begin();
  }
  // True once the instance has opened its event stream.
  bool subscribed() const { return subscribed_; }
  bool following() const { return following_; }
  io::Instant asked_at() const { return asked_at_; }

  void Wake() {
    if (idle_ && HasWork()) Read();
  }

  void SendPut() {
    if (!following_ || !watcher_.put_) return;
    http::Request request =
        RequestFor(watcher_.put_->target, "application/json");
    request.method = "PUT";
    request.headers.Set("Content-Type", "application/json");
    request.body = watcher_.put_->body;
    // A new connection drops the callback of a document that is replaced.
    if (!std::exchange(may_reuse_puts_, false))
      puts_ = NewConnection(reads_->server());
    puts_->Send(std::move(request), [this](const auto& response) {
      if (!response.ok() || response->status >= 500) return;
      may_reuse_puts_ = true;
      std::exchange(watcher_.put_, std::nullopt)->on_answer(response->status);
    });
  }

  void Get(std::string target, const OnBody& on_answer) {
    gets_ = NewConnection(reads_->server());
    gets_->Send(RequestFor(std::move(target), "application/json"),
                [on_answer](absl::StatusOr<http::Response> response) {
                  if (!response.ok()) return;
                  on_answer(response->status, std::move(response->body));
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

  bool is_old_cluster() const { return watcher_.options_.is_old_cluster; }

  void Fail(const absl::Status& status) { watcher_.OnFailure(*this, status); }

  std::unique_ptr<http::ClientConnection> NewConnection(
      const io::Endpoint& server) const {
    return std::make_unique<http::ClientConnection>(
        clock_, *address_.network, server,
        http::ClientOptions{.connect_timeout = kConnectTimeout,
                            .response_timeout = original_
                                                    ? kOriginalResponseTimeout
                                                    : kResponseTimeout});
  }

  void Subscribe(const io::Endpoint& server) {
    events_ = NewConnection(server);
    reads_ = NewConnection(server);
    events_->SendForStream(
        RequestFor(
            absl::StrCat(kEventsTarget, is_old_cluster() ? kOriginalEvents : "",
                         watcher_.passed_barrier_ ? kNameServerEvents : ""),
            "text/event-stream"),
        {.on_head =
             [this](const http::Response& head) {
               if (head.status != 200) {
                 return Fail(StatusOf(head, is_old_cluster()));
               }
               subscribed_ = true;
               if (Mutated(NamedBug("dns.reconnect_reads_nothing"))) {
                 all_changed_ = watcher_.services_.empty();
               }
               Read();
             },
         .on_data = [this](absl::string_view bytes) { OnData(bytes); },
         .on_closed =
             [this](const absl::Status& status) {
               Fail(status.ok()
                        ? absl::UnavailableError("its event stream ended")
                        : status);
             }});
  }

  void ExpectData() {
    silence_ = clock_.RunAfter(kSilenceTimeout, [this] {
      Fail(absl::DeadlineExceededError("it has been silent"));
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
      return Fail(
          absl::ResourceExhaustedError("it sent an event of more than 1 MiB"));
    }
    Wake();
  }

  void OnEvent(absl::string_view data) {
    last_event_ = clock_.Now();
    const json::Value event = json::Parse(data).value_or(json::Value());
    const absl::string_view type = event["eventType"].AsString();
    if (std::exchange(change_is_named_, type == "quorate_change_event") &&
        type == "group_change_success")
      return;
    // After an event that is not understood, everything is read again.
    const std::string id = client::As<client::Event>(event).app_id;
    if (id.empty()) {
      all_changed_ = true;
    } else {
      changed_.emplace(id);
    }
  }

  bool HasWork() const {
    return all_changed_ || !changed_.empty() ||
           (watcher_.passed_barrier_ &&
            watcher_.passed_barrier_() != reported_barrier_);
  }

  void Read() {
    idle_ = false;
    asked_at_ = clock_.Now();
    next_read_.Cancel();
    if (following_) {
      watcher_.awaited_since_ = clock_.Now();
      watcher_.wait_limit_ = clock_.RunAfter(
          original_ ? kResponseTimeout : watcher_.TimeUntilRival(),
          [&watcher = watcher_] { watcher.OnSilence(); });
    }
    std::set<std::string> ids = std::exchange(changed_, {});
    // No app has the id "/", so without further ids the answer is empty.
    std::string target = absl::StrCat(kServicesPath, "?id=/");
    for (const std::string& id : ids) {
      absl::StrAppend(&target, "&id=", http::PercentEncode(id));
    }
    const bool all =
        std::exchange(all_changed_, false) || target.size() > kMaxTargetBytes;
    if (all) target = kServicesPath;
    if (watcher_.options_.with_instances) {
      absl::StrAppend(&target, all ? "?" : "&", "embed=instances");
    }
    if (watcher_.passed_barrier_) {
      reported_barrier_ = watcher_.passed_barrier_();
      absl::StrAppend(&target, target == kServicesPath ? "?" : "&",
                      "nameServer=", http::PercentEncode(watcher_.name_server_),
                      "&barrier=", reported_barrier_);
    }
    if (original_) target = kOriginalAppsTarget;
    reads_->Send(
        RequestFor(std::move(target), "application/json"),
        [this, all,
         ids = std::move(ids)](const absl::StatusOr<http::Response>& response) {
          if (!response.ok()) return Fail(response.status());
          if (response->status == 404 && is_old_cluster() && !original_) {
            return TurnToOriginal();
          }
          const absl::Status status = StatusOf(*response, is_old_cluster());
          if (!status.ok()) return Fail(status);
          original_ ? OnOriginalApps(response->body)
                    : OnResponse(response->body, all, ids);
        });
  }

  void TurnToOriginal() {
    original_ = true;
    reads_ = NewConnection(reads_->server());
    Read();
  }

  void OnOriginalApps(absl::string_view body) {
    absl::StatusOr<Services> read =
        ParseOriginalApps(body, watcher_.serving_tasks_);
    if (!read.ok()) return Fail(read.status());
    watcher_.OnAnswer(*this);
    resolver_ = std::make_unique<ServerResolver>(
        clock_, *address_.network, watcher_.addresses_, *std::move(read),
        [this](absl::StatusOr<Services> services) {
          if (!services.ok()) return Fail(services.status());
          const bool changed = !following_ || *services != watcher_.services_;
          watcher_.services_ = *std::move(services);
          OnRead(changed);
        });
  }

  void OnResponse(absl::string_view body, bool all,
                  const std::set<std::string>& ids) {
    MarathonInfo info;
    absl::StatusOr<Services> read = ParseServices(body, info);
    if (!read.ok()) return Fail(read.status());
    watcher_.OnAnswer(*this);
    Services& services = watcher_.services_;
    // A new leader does not know the master until it has subscribed.
    if (info.master.ip.empty()) info.master = watcher_.info_.master;
    if (info.agents.empty()) info.agents = watcher_.info_.agents;
    // Events may lag behind this answer, so only a complete read passes a
    // barrier.
    if (!all && info.barrier != watcher_.info_.barrier) {
      info.barrier = watcher_.info_.barrier;
      all_changed_ |= watcher_.passed_barrier_ != nullptr;
    }
    bool changed = std::exchange(watcher_.info_, info) != info || all;
    if (all) {
      if (!following_ && Mutated(NamedBug("dns.reconnect_keeps_deleted"))) {
        read->merge(services);
      }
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
    OnRead(changed);
  }

  void OnRead(bool changed) {
    const Services& services = watcher_.services_;
    if (!std::exchange(following_, true)) {
      LOG(INFO) << "following Marathon at " << address_.host << ":"
                << address_.port << ", which has " << services.size()
                << " apps";
      std::ranges::fill(watcher_.errors_, absl::OkStatus());
      SendPut();
    }
    const io::Instant now = clock_.Now();
    io::Duration pause = read_pace_.Charge(now, kReadPause, kReadsWithoutPause);
    if (changed) {
      const io::Duration cost =
          std::min(std::ssize(services) * kPausePerService, kMaxRebuildPause);
      pause = std::max(pause,
                       rebuild_pace_.Charge(now, cost, kRebuildsWithoutPause));
    }
    next_read_ = clock_.RunAfter(original_ ? kOriginalReadPause : pause,
                                 [this] { OnPauseEnded(); });
    if (changed) watcher_.on_change_(services);
  }

  void OnPauseEnded() {
    if (HasWork()) return Read();
    idle_ = true;
    next_read_ = clock_.RunAfter(ProbeInterval(), [this] {
      if (!watcher_.options_.with_instances) NoteDeployingServices();
      Read();
    });
  }

  // A load balancer must learn of the end of a deployment, which has no event
  // here. Name servers, which read the instances, need not.
  void NoteDeployingServices() {
    if (clock_.Now() < next_deployment_poll_) return;
    for (const auto& [id, service] : watcher_.services_) {
      if (!service.deploying.empty()) changed_.insert(id);
    }
    next_deployment_poll_ =
        clock_.Now() +
        std::min(std::ssize(changed_) * kPollPausePerService, kMaxPollPause);
  }

  io::Duration ProbeInterval() const {
    if (original_) return kOriginalProbeInterval;
    const bool is_quiet = http::IsIpv4Address(address_.host) &&
                          clock_.Now() - last_event_ > kQuietBeforeRest;
    const bool awaits_peers =
        !watcher_.passed_barrier_ && !watcher_.info_.floating_address.empty();
    const bool rests = watcher_.options_.marathons.size() == 1 &&
                       !awaits_peers &&
                       (is_quiet || watcher_.services_.empty());
    return rests ? kRestingProbeInterval : kProbeInterval;
  }

  Watcher& watcher_;
  io::Clock& clock_;
  const MarathonAddress address_;
  std::unique_ptr<io::Connector> lookup_;
  std::unique_ptr<http::ClientConnection> events_;
  std::unique_ptr<http::ClientConnection> reads_;
  std::unique_ptr<http::ClientConnection> puts_;
  std::unique_ptr<http::ClientConnection> gets_;
  std::unique_ptr<ServerResolver> resolver_;
  std::string partial_line_;
  io::Instant last_event_ = clock_.Now();
  io::Instant asked_at_;  // When the last read began.
  io::Instant next_deployment_poll_ = clock_.Now();
  ReadPace read_pace_, rebuild_pace_;
  // What events have named since the last read began.
  bool all_changed_ = true;
  std::set<std::string> changed_;
  // The last event has named all that the next one is about.
  bool change_is_named_ = false;
  int64_t reported_barrier_ = 0;
  bool idle_ = false;      // Neither reading nor pausing.
  bool original_ = false;  // The instance lacks kServicesPath.
  bool may_reuse_puts_ = false;
  bool subscribed_ = false;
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

bool Watcher::following() const { return session_ && session_->following(); }

void Watcher::SetAuthorization(std::string authorization) {
  options_.authorization = std::move(authorization);
}

void Watcher::ReportAsNameServer(std::string name,
                                 std::function<int64_t()> passed) {
  name_server_ = std::move(name);
  passed_barrier_ = std::move(passed);
}

void Watcher::ReportBarrier() {
  if (session_) session_->Wake();
}

void Watcher::Put(std::string target, std::string body,
                  std::function<void(int status)> on_answer) {
  put_ = {std::move(target), std::move(body), std::move(on_answer)};
  if (session_) session_->SendPut();
}

void Watcher::Get(std::string target, const OnBody& on_answer) {
  if (following()) session_->Get(std::move(target), on_answer);
}

void Watcher::SetMarathons(std::vector<MarathonAddress> marathons) {
  if (marathons == options_.marathons) return;
  options_.marathons = std::move(marathons);
  errors_.assign(options_.marathons.size(), absl::OkStatus());
  rival_.reset();
  if (session_ && session_->index() == errors_.size()) Connect();
}

std::unique_ptr<Watcher::Session> Watcher::NewSession() {
  const size_t count = options_.marathons.size();
  if (session_ && count > 1 && attempts_ % count == session_->index()) {
    ++attempts_;
  }
  return std::make_unique<Session>(*this, attempts_++);
}

void Watcher::Connect() {
  if (!awaited_since_) awaited_since_ = clock_.Now();
  session_ = NewSession();
  wait_limit_ = clock_.RunAfter(TimeUntilRival(), [this] { OnSilence(); });
}

// Every instance relays to the leader, so each rival adds to the work of a slow
// one. The first five seconds of a sudden silence, which cover a failover, pass
// at the full rate.
io::Duration Watcher::TimeUntilRival() const {
  const io::Instant now = clock_.Now();
  const io::Duration silence = now - awaited_since_.value_or(now);
  return std::clamp(std::max(2 * answer_time_, silence / 10), kWaitLimit,
                    kResponseTimeout);
}

void Watcher::OnSilence() {
  if (options_.marathons.size() == 1 &&
      http::IsIpv4Address(options_.marathons.front().host)) {
    return;
  }
  // A rival that has subscribed is reading all services, which may take long.
  if (!rival_ || !rival_->subscribed()) rival_ = NewSession();
  wait_limit_ = clock_.RunAfter(TimeUntilRival(), [this] { OnSilence(); });
}

void Watcher::OnAnswer(Session& session) {
  awaited_since_.reset();
  answered_at_ = clock_.Now();
  answer_time_ = std::max(answer_time_ / 2, clock_.Now() - session.asked_at());
  wait_limit_.Cancel();
  if (&session == rival_.get()) session_ = std::move(rival_);
  rival_.reset();
}

void Watcher::OnFailure(Session& session, const absl::Status& status) {
  const MarathonAddress& address = options_.marathons[session.index()];
  LOG_IF(WARNING, std::exchange(errors_[session.index()], status) != status)
      << "cannot follow Marathon at " << address.host << ":" << address.port
      << ", so its last known instances are served: " << status.message();
  // The next session reads all services, which undoes this.
  if (!following() && !options_.with_instances &&
      clock_.Now() - answered_at_ >= kSilenceOfOutage) {
    bool changed = false;
    for (auto& [id, service] : services_) changed |= ServeRestarting(service);
    if (changed) on_change_(services_);
  }
  // An instance that fails at once is not slow, so the next rival need not
  // wait.
  if (!absl::IsDeadlineExceeded(status)) awaited_since_ = clock_.Now();
  if (&session == rival_.get()) return rival_.reset();
  session_ = std::move(rival_);
  if (session_) return;
  if (Mutated(NamedBug("dns.outage_empties_zone"))) {
    services_.clear();
    on_change_(services_);
  }
  wait_limit_.Cancel();
  reconnect_ = clock_.RunAfter(kReconnectPause, [this] { Connect(); });
}

}  // namespace quorate::discovery
