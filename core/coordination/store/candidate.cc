#include "core/coordination/store/candidate.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/log/log_node.h"

namespace quorate::store {
namespace {

constexpr char kAcceptedLossKey[] = "accepted-loss";

// Marks the state as restored, once for each loss that an operator accepts.
Transaction NoteAcceptedLoss(const log::LogNode* log, const State& state) {
  const uint64_t position = log == nullptr ? 0 : log->status().accepted_loss_at;
  const auto noted = state.find(kAcceptedLossKey);
  Transaction change;
  if (position == 0 ||
      (noted != state.end() && noted->second == absl::StrCat(position)))
    return change;
  change.Put(kAcceptedLossKey, absl::StrCat(position));
  if (!state.contains(kRestoredKey))
    change.Put(std::string(kRestoredKey), "reverted");
  return change;
}

}  // namespace

std::string DescribeLocation(const StoreOptions& options) {
  if (!options.zookeeper) return absl::StrCat("--work_dir=", options.work_dir);
  return absl::StrCat("ZooKeeper path ", options.zookeeper->path);
}

Candidate::Candidate(io::Environment& environment, StoreOptions options,
                     std::string framework, Instance self, Listener* listener)
    : environment_(environment),
      options_(std::move(options)),
      framework_(std::move(framework)),
      self_(std::move(self)),
      listener_(listener),
      backend_(options_.zookeeper
                   ? NewZooKeeperBackend(environment, options_, self_, this)
                   : NewLogBackend(environment, options_, self_, this)) {}

Candidate::~Candidate() = default;

void Candidate::Resign() {
  EndTerm();
  backend_->Resign();
}

std::optional<Instance> Candidate::other_leader() const {
  std::optional<Instance> leader = backend_->leader();
  // ZooKeeper may still list this instance's previous process.
  if (leader && leader->endpoint == self_.endpoint) return std::nullopt;
  return leader;
}

void Candidate::OnElected(uint64_t epoch, Journal& journal) {
  if (absl::Status sound = journal.replay().Verify(framework_); !sound.ok()) {
    return OnFailed(sound);
  }
  journal_ = &journal;
  writer_ = std::make_unique<Writer>(
      environment_.clock(), journal,
      WriterOptions{.framework = framework_,
                    .leader_name = self_.name,
                    .leader_endpoint = self_.endpoint.ToString(),
                    .max_record_bytes = options_.max_record_bytes,
                    .snapshot_slack_bytes = options_.snapshot_slack_bytes},
      counters_);
  // The first batch announces this leader and proves that it can write.
  writer_->Commit(NoteAcceptedLoss(log(), writer_->state()), [this, epoch] {
    reported_elected_ = true;
    listener_->OnElected(epoch, *writer_);
  });
}

void Candidate::OnDeposed(const absl::Status& reason) {
  if (reported_elected_) listener_->OnDeposed(reason);
  EndTerm();
}

void Candidate::EndTerm() {
  reported_elected_ = false;
  writer_.reset();
  journal_ = nullptr;
}

void Candidate::OnFailed(const absl::Status& status) {
  environment_.Exit(io::kExitFailure, absl::StrCat(DescribeLocation(options_),
                                                   ": ", status.message()));
}

std::map<std::string, double> Candidate::metrics() const {
  std::map<std::string, double> metrics;
  if (log() != nullptr) metrics = log()->status().metrics;
  const auto set = [&metrics](const char* name, uint64_t value) {
    metrics[name] = static_cast<double>(value);
  };
  set("store/commits", counters_.commits);
  set("store/confirmations", counters_.confirmations);
  set("store/records_written", counters_.records);
  set("store/bytes_written", counters_.record_bytes);
  set("store/snapshots", counters_.snapshots);
  const bool leads = writer_ != nullptr;
  set("store/pending_bytes", leads ? writer_->pending_bytes() : 0);
  set("store/keys", leads ? writer_->state().size() : 0);
  set("store/state_bytes", leads ? journal_->replay().state_bytes() : 0);
  set("store/journal_bytes", leads ? journal_->replay().journal_bytes() : 0);
  return metrics;
}

}  // namespace quorate::store
