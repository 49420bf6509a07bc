#include "sim/checkers/events/event_watcher.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/http/client.h"
#include "core/base/http/recordio.h"
#include "core/master/state/limits.h"
#include "core/protocol/api/media.h"
#include "sim/checkers/events/event_fold.h"

namespace quorate::sim {
namespace {

using mesos::v1::master::Call;
using mesos::v1::master::Event;
using mesos::v1::master::Response;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr io::Duration kMaxPause = seconds(8);
constexpr io::Duration kSilence = 3 * master::kHeartbeatInterval;
constexpr uint64_t kResubscribeOneIn = 4;

std::string Lacking(const EventFold::Facts& some, const EventFold::Facts& all) {
  std::vector<std::string> lacking;
  std::ranges::set_difference(all, some, std::back_inserter(lacking));
  return absl::StrCat("{", absl::StrJoin(lacking, "; "), "}");
}

// One subscription.
class Session {
 public:
  // `on_end` may be called more than once, and must not destroy the session.
  Session(World& world, io::Environment& environment,
          const io::Endpoint& master, EventWatcher::Counts& counts,
          std::function<void()> on_end)
      : world_(world),
        clock_(environment.clock()),
        random_(environment.random()),
        counts_(counts),
        on_end_(std::move(on_end)),
        type_(random_.Below(2) == 0 ? api::MediaType::kJson
                                    : api::MediaType::kProtobuf),
        began_(clock_.Now()),
        stream_(clock_, environment.network(), master, {}),
        calls_(clock_, environment.network(), master, {}) {
    stream_.SendForStream(
        Request(Call::SUBSCRIBE),
        {.on_head =
             [this](const auto& head) { accepted_ = head.status == 200; },
         .on_data = [this](absl::string_view bytes) { OnData(bytes); },
         .on_closed = [this](const absl::Status&) { on_end_(); }});
    silence_ = clock_.RunAfter(kSilence, on_end_);
  }

 private:
  http::Request Request(Call::Type type) const {
    Call call;
    call.set_type(type);
    const std::string media(api::MediaTypeName(type_));
    return {.method = "POST",
            .target = "/api/v1",
            .headers = {{"Content-Type", media}, {"Accept", media}},
            .body = api::SerializeBody(type_, call)};
  }

  void Check(const absl::Status& status, absl::string_view what) {
    if (status.ok()) return;
    world_.Fail(absl::StrCat("the operator event stream is inconsistent: ",
                             what, ": ", status.message()));
  }

  void OnData(absl::string_view bytes) {
    if (!accepted_) return;
    silence_ = clock_.RunAfter(kSilence, on_end_);
    Check(decoder_.Feed(bytes,
                        [this](absl::string_view record) {
                          Event event;
                          Check(api::ParseBody(type_, record, &event), "event");
                          OnEvent(event);
                        }),
          "RecordIO");
  }

  void OnEvent(const Event& event) {
    ++counts_.events[Event::Type_Name(event.type())];
    if (!fold_) {
      if (event.type() != Event::SUBSCRIBED) {
        return Check(absl::InternalError("it is not SUBSCRIBED"),
                     "first event");
      }
      ++counts_.snapshots;
      fold_.emplace(event.subscribed().get_state());
      return AskLater();
    }
    const absl::Status applied = fold_->Apply(event);
    if (!applied.ok()) return Check(applied, event.ShortDebugString());
    if (event.type() == Event::HEARTBEAT) ++heartbeats_;
    if (asking_) seen_.insert(fold_->facts());
    Compare();
  }

  void AskLater() {
    ask_ = clock_.RunAfter(random_.Between(milliseconds(0), kMaxPause), [this] {
      asking_ = true;
      seen_ = {fold_->facts()};
      calls_.Send(Request(Call::GET_STATE), [this](const auto& response) {
        if (!response.ok() || response->status != 200) return on_end_();
        OnState(response->body);
      });
    });
  }

  void OnState(const std::string& body) {
    Response response;
    Check(api::ParseBody(type_, body, &response), "GET_STATE");
    expected_ = EventFold(response.get_state()).facts();
    // The master has sent at most this many heartbeats so far, even if its
    // clock runs twice as fast as ours.
    heartbeats_before_ =
        2 + 2 * (clock_.Now() - began_) / master::kHeartbeatInterval;
    Compare();
  }

  void Compare() {
    if (!expected_) return;
    if (seen_.contains(*expected_)) {
      ++counts_.matches;
      expected_.reset();
      asking_ = false;
      return random_.Below(kResubscribeOneIn) == 0 ? on_end_() : AskLater();
    }
    if (heartbeats_ <= heartbeats_before_) return;
    const EventFold::Facts facts = fold_->facts();
    Check(absl::InternalError(absl::StrCat(
              "the fold now lacks ", Lacking(facts, *expected_),
              " and has in addition ", Lacking(*expected_, facts))),
          "folding it never gave the answer of GET_STATE");
  }

  World& world_;
  io::Clock& clock_;
  io::Random& random_;
  EventWatcher::Counts& counts_;
  const std::function<void()> on_end_;
  const api::MediaType type_;
  const io::Instant began_;
  http::ClientConnection stream_;
  http::ClientConnection calls_;
  http::RecordDecoder decoder_;
  bool accepted_ = false;
  std::optional<EventFold> fold_;
  int64_t heartbeats_ = 0;

  // The state of the GET_STATE request in progress.
  bool asking_ = false;
  std::set<EventFold::Facts> seen_;  // The folds since it was sent.
  std::optional<EventFold::Facts> expected_;
  int64_t heartbeats_before_ = 0;

  io::Timer ask_;
  io::Timer silence_;
};

class Watcher final : public Program {
 public:
  Watcher(World& world, io::Environment& environment,
          EventWatcher::FindLeader find_leader, EventWatcher::Counts& counts)
      : world_(world),
        environment_(environment),
        find_leader_(std::move(find_leader)),
        counts_(counts) {
    SubscribeLater();
  }

 private:
  void SubscribeLater() {
    timer_ = environment_.clock().RunAfter(
        environment_.random().Between(milliseconds(100), seconds(3)), [this] {
          session_.reset();
          const std::optional<io::Endpoint> leader = find_leader_();
          if (!leader) return SubscribeLater();
          session_.emplace(world_, environment_, *leader, counts_,
                           [this] { SubscribeLater(); });
        });
  }

  World& world_;
  io::Environment& environment_;
  const EventWatcher::FindLeader find_leader_;
  EventWatcher::Counts& counts_;
  std::optional<Session> session_;
  io::Timer timer_;
};

}  // namespace

EventWatcher::EventWatcher(World& world, Network& network,
                           FindLeader find_leader)
    : host_(world, network, "watcher", "10.0.9.78") {
  host_.Start("watcher", [this, &world, find_leader = std::move(find_leader)](
                             io::Environment& environment) {
    return std::make_unique<Watcher>(world, environment, find_leader, counts_);
  });
}

}  // namespace quorate::sim
