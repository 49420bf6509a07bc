// The backend on ZooKeeper. Each instance has an ephemeral sequential znode
// <path>/candidates/candidate_<n>. The one with the lowest number opens the
// journal and leads. An instance takes part only once it knows that the store
// is its cluster's.

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/coordination/election/crash_watch.h"
#include "core/coordination/election/group.h"
#include "core/coordination/store/backend.h"
#include "core/coordination/store/owner_record.h"
#include "core/coordination/store/zookeeper_journal.h"

namespace quorate::store {
namespace {

constexpr char kLabel[] = "candidate";
// Keeps an instance that loses each term at once from flooding ZooKeeper.
constexpr io::Duration kRejoinDelay = std::chrono::milliseconds(200);
constexpr io::Duration kNameCheckTimeout = std::chrono::seconds(1);

// The content of a candidate's znode.
struct Candidacy {
  Instance instance;
  std::optional<io::Endpoint> named;  // See StoreOptions::named_address.
};

std::string EncodeCandidacy(const Candidacy& candidacy) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  writer.Key("name").String(candidacy.instance.name);
  writer.Key("endpoint").String(candidacy.instance.endpoint.ToString());
  if (candidacy.named) writer.Key("named").String(candidacy.named->ToString());
  writer.EndObject();
  return text;
}

std::optional<Candidacy> DecodeCandidacy(const std::string& text) {
  const absl::StatusOr<json::Value> value = json::Parse(text);
  if (!value.ok()) return std::nullopt;
  const auto endpoint = io::ParseEndpoint((*value)["endpoint"].AsString());
  if (!endpoint.ok()) return std::nullopt;
  Candidacy candidacy = {{std::string((*value)["name"].AsString()), *endpoint},
                         std::nullopt};
  const auto named = io::ParseEndpoint((*value)["named"].AsString());
  if (named.ok()) candidacy.named = *named;
  return candidacy;
}

class ZooKeeperBackend final : public Backend,
                               private election::Group::Listener {
 public:
  ZooKeeperBackend(io::Environment& environment, const StoreOptions& options,
                   Instance self, Backend::Listener* listener)
      : environment_(environment),
        options_(options),
        self_(std::move(self)),
        content_(EncodeCandidacy({self_, options.named_address})),
        listener_(listener),
        owns_store_(options.masters_path.empty()),
        crashes_(environment, options.zk_session_timeout,
                 [this](int32_t sequence) { group_->Remove(sequence); }) {}

  void Start() override {
    election::GroupOptions options{*options_.zookeeper,
                                   options_.zk_session_timeout,
                                   options_.zookeeper->path + "/store"};
    options.url.path = CandidatesPath();
    withdrawing_ = false;
    group_ = std::make_unique<election::Group>(
        environment_, std::move(options), kLabel,
        static_cast<election::Group::Listener*>(this));
    group_->Start();
    if (owns_store_) group_->Join(content_);
  }

  void Resign() override {
    if (std::exchange(leading_, false)) Leave();
  }

  bool HasStandby() const override { return candidates_ > 1; }
  std::optional<Instance> leader() const override { return leader_; }
  std::string problem() const override {
    return write_refusal().empty() ? problem_ : write_refusal();
  }
  std::string write_refusal() const override {
    return journal_ == nullptr ? "" : journal_->refusal();
  }

 private:
  std::string CandidatesPath() const {
    return absl::StrCat(options_.zookeeper->path, "/candidates");
  }

  void OnJoined(int32_t sequence) override { sequence_ = sequence; }

  void OnMembers(const std::optional<election::Members>& members) override {
    if (withdrawing_) return;
    members_ = members;
    if (!owns_store_) return CheckOwner();
    candidates_ = members ? members->size() : 0;
    const std::optional<int32_t> first = FindLeader();
    const bool is_first = first.has_value() && first == sequence_;
    if (journal_ != nullptr && !is_first) {
      return Withdraw(absl::AbortedError(
          members ? "another instance is first in the ZooKeeper election"
                  : "the ZooKeeper session was lost"));
    }
    if (journal_ == nullptr && is_first) OpenJournal();
    listener_->OnLeaderChanged();
  }

  // Sets `leader_`, watches it, and returns its sequence number.
  std::optional<int32_t> FindLeader() {
    election::CrashWatch::Candidates addresses;
    leader_.reset();
    for (const auto& [sequence, text] :
         members_.value_or(election::Members())) {
      std::optional<Candidacy> candidacy = DecodeCandidacy(text);
      if (!candidacy) {
        LOG(WARNING) << "ignoring the malformed candidate " << sequence
                     << " in " << CandidatesPath();
        continue;
      }
      // A silent server may have lost the request to close that session.
      if (sequence == former_sequence_ && sequence_ && sequence != sequence_ &&
          text == content_)
        group_->Remove(*std::exchange(former_sequence_, std::nullopt));
      // A name that this instance has too cannot lead to another one.
      if (candidacy->named && candidacy->named != options_.named_address &&
          sequence != unreachable_by_name_) {
        candidacy->instance.endpoint = *candidacy->named;
        if (!leader_) CheckName(sequence, *candidacy->named);
      }
      addresses[sequence] = candidacy->instance.endpoint;
      if (!leader_) leader_ = candidacy->instance;
    }
    if (options_.zk_fast_failover) crashes_.Update(addresses, sequence_);
    if (addresses.empty()) return std::nullopt;
    return addresses.begin()->first;
  }

  // The name may serve only clients, as a public one does. The leader is then
  // reached where it listens.
  void CheckName(int32_t leader, const io::Endpoint& named) {
    name_check_ = environment_.network().Connect(
        named, kNameCheckTimeout, [this, leader](const auto& connection) {
          if (connection.ok()) return;
          unreachable_by_name_ = leader;
          OnMembers(members_);
        });
  }

  // The group has created the store's path once it reports members.
  void CheckOwner() {
    if (!members_ || owner_) return;
    owner_.emplace(environment_, options_, [this](const absl::Status& verdict) {
      if (!verdict.ok()) return listener_->OnFailed(verdict);
      owns_store_ = true;
      group_->Join(content_);
      OnMembers(members_);
    });
  }

  void OnMembershipLost(const absl::Status& reason) override {
    Withdraw(reason);
  }

  void OnProblem(const std::string& problem) override { problem_ = problem; }

  void OpenJournal() {
    journal_ = std::make_unique<ZooKeeperJournal>(
        environment_,
        ZooKeeperJournal::Options{
            .url = *options_.zookeeper,
            .session_timeout = options_.zk_session_timeout,
            .candidate = absl::StrFormat("%s/%s_%010d", CandidatesPath(),
                                         kLabel, *sequence_),
            .snapshot_records = options_.zk_snapshot_records},
        ZooKeeperJournal::Callbacks{
            .on_open =
                [this](uint64_t epoch) {
                  if (withdrawing_) return;
                  leading_ = true;
                  listener_->OnElected(epoch, *journal_);
                },
            .on_lost = [this](const absl::Status& why) { Withdraw(why); },
            .on_failed =
                [this](const absl::Status& why) { listener_->OnFailed(why); },
            .on_refusal = [this] { listener_->OnLeaderChanged(); }});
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
    crashes_.Update({}, std::nullopt);
    journal_.reset();
    group_.reset();
    name_check_.reset();
    former_sequence_ = std::exchange(sequence_, std::nullopt);
    leader_.reset();
    timer_ = environment_.clock().RunAfter(kRejoinDelay, [this] { Start(); });
  }

  io::Environment& environment_;
  const StoreOptions options_;
  const Instance self_;
  const std::string content_;  // That of this instance's znode.
  Backend::Listener* const listener_;

  bool owns_store_;
  std::optional<OwnerRecord> owner_;
  election::CrashWatch crashes_;
  std::optional<election::Members> members_;
  std::optional<int32_t> sequence_;
  std::optional<int32_t> former_sequence_;
  std::optional<int32_t> unreachable_by_name_;
  std::unique_ptr<io::Connector> name_check_;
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
