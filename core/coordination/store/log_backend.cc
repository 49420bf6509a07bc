// The backend on the replicated log. Each record is a log entry, the log's
// built-in election picks the leader, and Paxos fences the earlier ones. Every
// instance replays the entries as they are chosen, so a standby is warm.

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/coordination/election/master_names.h"
#include "core/coordination/store/backend.h"
#include "core/log/log_node.h"

namespace quorate::store {
namespace {

constexpr io::Duration kNameRefreshInterval = std::chrono::seconds(30);

log::LogOptions LogOptionsFor(const StoreOptions& options,
                              const Instance& self) {
  log::LogOptions log;
  log.directory = LogDirectory(options);
  const size_t instances = options.named_peers.empty()
                               ? options.peers.size()
                               : options.named_peers.size();
  log.quorum =
      options.log_declares_quorum ? static_cast<int>(instances / 2 + 1) : 0;
  log.auto_initialize = options.log_auto_initialize;
  log.address = self.endpoint;
  log.builtin_election = true;
  log.appends_on_full_disk = true;
  // A log that declares no quorum is one of the three on a master's host.
  log.rivalry = options.log_declares_quorum
                    ? log::LogOptions::Rivalry::kByUse
                    : log::LogOptions::Rivalry::kAsHostDecides;
  log.segment_bytes = options.log_segment_bytes;
  log.reserve_bytes = options.log_reserve_bytes;
  return log;
}

class LogBackend final : public Backend,
                         private Journal,
                         private log::LogNode::Listener {
 public:
  LogBackend(io::Environment& environment, const StoreOptions& options,
             Instance self, Backend::Listener* listener)
      : environment_(environment),
        self_(std::move(self)),
        peers_(options.peers),
        named_peers_(options.named_peers),
        listener_(listener),
        node_(environment, LogOptionsFor(options, self_), this) {}

  void Start() override {
    node_.Start();
    if (named_peers_.empty()) return node_.SetPeers(peers_);
    names_.emplace(environment_, named_peers_,
                   [this] { node_.SetPeers(names_->Endpoints()); });
    node_.SetPeers(names_->Endpoints());
    RefreshNamesLater();
  }

  void Resign() override {
    if (!std::exchange(leading_, false)) return;
    node_.TransferLeadershipTo(NextStandby());
  }

  bool HasStandby() const override { return !NextStandby().empty(); }

  std::optional<Instance> leader() const override {
    if (leading_) return self_;
    const auto endpoint = io::ParseEndpoint(leader_address_);
    if (!endpoint.ok() || *endpoint == self_.endpoint) return std::nullopt;
    // The name arrives with the leader's first batch.
    const bool named = replay_.leader_endpoint() == leader_address_;
    return Instance{named ? replay_.leader_name() : leader_address_, *endpoint};
  }

  std::string problem() const override {
    const log::LogStatus status = node_.status();
    if (status.remedy.empty()) return status.explanation;
    return absl::StrCat(status.explanation, "; ", status.remedy);
  }

  log::LogNode* log() override { return &node_; }

 private:
  // The address of the next healthy member in the cyclic order of the ids, so
  // that repeated handovers try every instance. Empty if there is none.
  std::string NextStandby() const {
    const log::LogStatus status = node_.status();
    std::string first;
    for (const log::LogStatus::Peer& peer : status.peers) {
      if (peer.state != "ok") continue;
      if (peer.id > status.member_id) return peer.address;
      if (first.empty()) first = peer.address;
    }
    return first;
  }

  void RefreshNamesLater() {
    refresh_ = environment_.clock().RunAfter(kNameRefreshInterval, [this] {
      names_->Refresh();
      RefreshNamesLater();
    });
  }

  const Replay& replay() const override { return replay_; }

  void Append(std::string record, Journal::OnAppended done) override {
    in_flight_ = record;
    node_.Append(std::move(record),
                 [this, done = std::move(done)](absl::StatusOr<uint64_t> at) {
                   if (!leading_ || failed_) return;
                   if (at.ok()) return done(*at);
                   FailUnlessDeposed(at.status());
                 });
  }

  bool Confirm(std::function<void()> done) override {
    node_.Barrier([this, done = std::move(done)](const absl::Status& status) {
      if (!leading_ || failed_) return;
      if (status.ok()) return done();
      FailUnlessDeposed(status);
    });
    return true;
  }

  void Truncate(uint64_t position) override {
    node_.Truncate(position, [this](const absl::StatusOr<uint64_t>& at) {
      if (leading_ && !at.ok()) FailUnlessDeposed(at.status());
    });
  }

  // The log answers Aborted just before OnLostLeadership.
  void FailUnlessDeposed(const absl::Status& status) {
    if (!absl::IsAborted(status)) Fail(status);
  }

  void Fail(const absl::Status& status) {
    if (!std::exchange(failed_, true)) listener_->OnFailed(status);
  }

  void OnCommitted(uint64_t /*position*/, absl::string_view record) override {
    if (failed_) return;
    if (record != std::exchange(in_flight_, std::nullopt)) OnOvertaken();
    if (absl::Status applied = replay_.Apply(record); !applied.ok()) {
      Fail(applied);
    }
  }

  void OnBase(uint64_t /*base*/) override {
    OnOvertaken();
    replay_ = Replay();
  }

  // A replica may learn the entries of its successor before the log reports the
  // loss of leadership. The term must end before they change the state.
  void OnOvertaken() {
    if (!leading_) return;
    OnLostLeadership(
        absl::AbortedError("another instance has written to the log"));
  }

  void OnLeading(uint64_t epoch) override {
    if (failed_) return;
    leading_ = true;
    listener_->OnElected(epoch, *this);
  }

  void OnLostLeadership(const absl::Status& reason) override {
    if (std::exchange(leading_, false)) listener_->OnDeposed(reason);
  }

  void OnLeaderChanged(const std::string& address,
                       uint64_t /*epoch*/) override {
    leader_address_ = address;
    listener_->OnLeaderChanged();
  }

  io::Environment& environment_;
  const Instance self_;
  const std::vector<io::Endpoint> peers_;
  const std::vector<election::NamedMaster> named_peers_;
  Backend::Listener* const listener_;

  Replay replay_;
  std::optional<std::string> in_flight_;  // The record of this leader's append.
  bool leading_ = false;
  bool failed_ = false;
  std::string leader_address_;
  log::LogNode node_;
  std::optional<election::MasterNames> names_;
  io::Timer refresh_;
};

}  // namespace

std::unique_ptr<Backend> NewLogBackend(io::Environment& environment,
                                       const StoreOptions& options,
                                       Instance self,
                                       Backend::Listener* listener) {
  return std::make_unique<LogBackend>(environment, options, std::move(self),
                                      listener);
}

}  // namespace quorate::store
