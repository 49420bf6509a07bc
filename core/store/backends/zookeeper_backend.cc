// The backend on ZooKeeper. Each instance has an ephemeral sequential znode
// <path>/candidates/candidate_<n>. The one with the lowest number opens the
// journal and leads.

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/election/group.h"
#include "core/json/value.h"
#include "core/json/writer.h"
#include "core/store/backends/backend.h"
#include "core/store/backends/zookeeper_journal.h"

namespace quorate::store {
namespace {

constexpr char kLabel[] = "candidate";
// Keeps an instance that loses each term at once from flooding ZooKeeper.
constexpr io::Duration kRejoinDelay = std::chrono::milliseconds(200);

std::string EncodeCandidate(const Instance& instance) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  writer.Key("name").String(instance.name);
  writer.Key("endpoint").String(instance.endpoint.ToString());
  writer.EndObject();
  return text;
}

std::optional<Instance> DecodeCandidate(const std::string& text) {
  const absl::StatusOr<json::Value> value = json::Parse(text);
  if (!value.ok()) return std::nullopt;
  const auto endpoint = io::ParseEndpoint((*value)["endpoint"].AsString());
  if (!endpoint.ok()) return std::nullopt;
  return Instance{std::string((*value)["name"].AsString()), *endpoint};
}

class ZooKeeperBackend final : public Backend,
                               private election::Group::Listener {
 public:
  ZooKeeperBackend(io::Environment& environment, const StoreOptions& options,
                   Instance self, Backend::Listener* listener)
      : environment_(environment),
        url_(*options.zookeeper),
        session_timeout_(options.zk_session_timeout),
        self_(std::move(self)),
        listener_(listener) {}

  void Start() override {
    election::GroupOptions options{url_, session_timeout_};
    options.url.path = CandidatesPath();
    withdrawing_ = false;
    group_ = std::make_unique<election::Group>(
        environment_, std::move(options), kLabel,
        static_cast<election::Group::Listener*>(this));
    group_->Start();
    group_->Join(EncodeCandidate(self_));
  }

  void Resign() override {
    if (std::exchange(leading_, false)) Leave();
  }

  bool HasStandby() const override { return candidates_ > 1; }
  std::optional<Instance> leader() const override { return leader_; }
  std::string problem() const override { return problem_; }

 private:
  std::string CandidatesPath() const {
    return absl::StrCat(url_.path, "/candidates");
  }

  void OnJoined(int32_t sequence) override { sequence_ = sequence; }

  void OnMembers(const std::optional<election::Members>& members) override {
    if (withdrawing_) return;
    candidates_ = members ? members->size() : 0;
    std::optional<int32_t> first;
    leader_.reset();
    for (const auto& [sequence, text] : members.value_or(election::Members())) {
      leader_ = DecodeCandidate(text);
      if (!leader_) {
        LOG(WARNING) << "ignoring the malformed candidate " << sequence
                     << " in " << CandidatesPath();
        continue;
      }
      first = sequence;
      break;
    }
    const bool is_first = first.has_value() && first == sequence_;
    if (journal_ != nullptr && !is_first) {
      return Withdraw(absl::AbortedError(
          members ? "another instance is first in the ZooKeeper election"
                  : "the ZooKeeper session was lost"));
    }
    if (journal_ == nullptr && is_first) OpenJournal();
    listener_->OnLeaderChanged();
  }

  void OnMembershipLost(const absl::Status& reason) override {
    Withdraw(reason);
  }

  void OnProblem(const std::string& problem) override { problem_ = problem; }

  void OpenJournal() {
    journal_ = std::make_unique<ZooKeeperJournal>(
        environment_,
        ZooKeeperJournal::Options{
            .url = url_,
            .session_timeout = session_timeout_,
            .candidate = absl::StrFormat("%s/%s_%010d", CandidatesPath(),
                                         kLabel, *sequence_)},
        ZooKeeperJournal::Callbacks{
            .on_open =
                [this](uint64_t epoch) {
                  if (withdrawing_) return;
                  leading_ = true;
                  listener_->OnElected(epoch, *journal_);
                },
            .on_lost = [this](const absl::Status& why) { Withdraw(why); },
            .on_failed =
                [this](const absl::Status& why) { listener_->OnFailed(why); }});
  }

  // Called from callbacks of the group and the journal, which must not destroy
  // them. Until the next turn of the loop the journal is fenced as always.
  void Withdraw(const absl::Status& reason) {
    if (std::exchange(withdrawing_, true)) return;
    timer_ = environment_.clock().RunAfter(io::Duration::zero(), [=, this] {
      LOG(WARNING) << "rejoining the election: " << reason.message();
      leader_.reset();
      problem_ = std::string(reason.message());
      if (std::exchange(leading_, false)) listener_->OnDeposed(reason);
      Leave();
      listener_->OnLeaderChanged();
    });
  }

  void Leave() {
    journal_.reset();
    group_.reset();
    sequence_.reset();
    leader_.reset();
    timer_ = environment_.clock().RunAfter(kRejoinDelay, [this] { Start(); });
  }

  io::Environment& environment_;
  const election::ZooKeeperUrl url_;
  const io::Duration session_timeout_;
  const Instance self_;
  Backend::Listener* const listener_;

  std::optional<int32_t> sequence_;
  size_t candidates_ = 0;
  std::optional<Instance> leader_;
  std::string problem_;
  bool leading_ = false;
  bool withdrawing_ = false;
  io::Timer timer_;
  std::unique_ptr<election::Group> group_;
  std::unique_ptr<ZooKeeperJournal> journal_;
};

}  // namespace

std::unique_ptr<Backend> NewZooKeeperBackend(io::Environment& environment,
                                             const StoreOptions& options,
                                             Instance self,
                                             Backend::Listener* listener) {
  return std::make_unique<ZooKeeperBackend>(environment, options,
                                            std::move(self), listener);
}

}  // namespace quorate::store
