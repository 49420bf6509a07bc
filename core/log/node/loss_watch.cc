#include "core/log/node/loss_watch.h"

#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/log/paxos/missing_changes.h"
#include "core/log/paxos/usage.h"
#include "core/protocol/witness/changes.h"

namespace quorate::log {
namespace {

// An agent that is down may know a later epoch than those that have reported.
constexpr uint64_t kEpochMargin = 1'000'000;

}  // namespace

LossWatch::LossWatch(const LocalReplica& replica, const Applier& applier,
                     const ProposerDriver& proposer, AppendQueue& appends,
                     Leadership& leadership)
    : replica_(replica),
      applier_(applier),
      proposer_(proposer),
      appends_(appends),
      leadership_(leadership) {}

// A deposed leader lacks its successor's changes too. It cannot commit the
// record, and so raises no alarm.
bool LossWatch::CheckWitness(const witness::Changes& seen) {
  if (!proposer_.leading()) return true;
  bool has_all = true;
  witness::Changes news;
  for (witness::Change change : seen.changes()) {
    change.clear_owner();
    if (change.log_id() != replica_.cluster_id() ||
        !Lacks(applier_.usage(), replica_.identity().generation(), change))
      continue;
    has_all = false;
    // A report beyond the limit would displace others, and is repeated anyway.
    const auto covers = [&](const witness::Change& each) {
      return witness::Covers(each, change);
    };
    if (std::ranges::none_of(applier_.missing(), covers) &&
        applier_.missing().size() + recording_.changes_size() < kMaxLosses &&
        witness::Add(change, recording_, kMaxLosses))
      *news.add_changes() = change;
  }
  if (news.changes().empty()) return has_all;
  appends_.MarkMissing(news, [this](const absl::StatusOr<uint64_t>& position) {
    recording_.Clear();
    if (!position.ok() || applier_.missing().empty()) return;
    const std::string reason = DescribeMissing(applier_.missing());
    LOG(ERROR) << "the log's disks were reverted, because " << reason;
    if (leadership_.announced())
      leadership_.StepDown(absl::DataLossError(reason));
  });
  return false;
}

void LossWatch::AcceptLoss(LogNode::OnAppended done) {
  if (applier_.missing().empty()) return done(0);
  LOG(WARNING) << "an operator accepts that the log goes on although "
               << DescribeMissing(applier_.missing());
  Usage acceptance;
  uint64_t lost_epoch = applier_.usage().epoch_offset();
  for (const witness::Change& change : applier_.missing()) {
    *acceptance.mutable_accepted()->add_changes() = change;
    if (witness::IsElection(change))
      lost_epoch = std::max(lost_epoch, change.mark());
  }
  acceptance.set_epoch_offset(lost_epoch + kEpochMargin);
  appends_.MarkAccepted(std::move(acceptance), std::move(done));
}

void LossWatch::Publish() {
  if (!leadership_.announced()) return published_.reset();
  // This runs after each event, and usually ends here.
  const Usage::Mark& last = LastMark(applier_.usage());
  if (!on_change_ || (published_ && published_->is_complete() &&
                      published_->mark() == last.position()))
    return;
  auto latest = LatestChange(applier_.usage(), replica_.identity().generation(),
                             applier_.applied());
  // The change behind a mark follows at once, so the mark alone is not sent.
  if (!latest ||
      (!appends_.is_idle() && applier_.applied() == last.position() + 1))
    return;
  latest->set_log_id(replica_.cluster_id());
  if (published_ && witness::Covers(*published_, *latest)) return;
  published_ = std::move(latest);
  on_change_(*published_);
}

}  // namespace quorate::log
