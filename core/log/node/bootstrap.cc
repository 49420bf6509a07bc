#include "core/log/node/bootstrap.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/log/paxos/messages.h"

namespace quorate::log {

Bootstrap::Bootstrap(io::Clock& clock, const LogOptions& options,
                     LocalReplica& replica, const Applier& applier,
                     HelloSender& hellos, std::function<void()> on_genesis)
    : clock_(clock),
      options_(options),
      replica_(replica),
      applier_(applier),
      hellos_(hellos),
      on_genesis_(std::move(on_genesis)) {}

void Bootstrap::Start(bool has_peers) {
  std::optional<Config> pinned;
  if (replica_.identity().status() == PINNED) {
    pinned = replica_.identity().members();
  }
  formation_.emplace(
      replica_.me(),
      Formation::Options{.quorum = std::max(options_.quorum, 1),
                         .auto_initialize = options_.auto_initialize,
                         .record = options_.record,
                         .delay = options_.formation_delay,
                         .initialized = replica_.identity().initialized()},
      std::move(pinned));
  formation_->set_others(has_peers);
}

void Bootstrap::SetHasPeers(bool has_peers) {
  if (formation_) formation_->set_others(has_peers);
}

void Bootstrap::OnHello(const LogMessage& message) {
  Formation::Output output;
  formation_->OnHello(clock_.Now(), message.from(),
                      {message.cluster_id(), message.generation()},
                      message.hello(), &output);
  CarryOut(std::move(output));
}

void Bootstrap::OnTick(io::Instant now) {
  Formation::Output output;
  formation_->OnTick(now, &output);
  CarryOut(std::move(output));
}

namespace {

// A script that goes from one master to three may ask for the empty log that
// the masters have just begun by themselves. Both generations are times.
bool HasJustSucceeded(const SuperblockProto& identity,
                      const Reinitialize& request) {
  constexpr int64_t kMaxSeconds = 3600;
  return identity.members().reason() ==
             SuccessionReason(identity.generation()) &&
         int64_t{request.generation()} - identity.generation() < kMaxSeconds;
}

// Gives such a script the two answers that it expects.
absl::Status ConfirmSuccession(const SuperblockProto& identity,
                               const Reinitialize& request) {
  const std::string id = ShortId(identity.cluster_id());
  if (request.confirm() == id) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the masters have already replaced the removed log by themselves, so "
      "nothing remains to be done; the command changes nothing, and succeeds, "
      "with --confirm=",
      id));
}

}  // namespace

void Bootstrap::OnReinitialize(
    const Reinitialize& request,
    std::function<void(const absl::Status&, const std::string& ask)> done) {
  if (!formation_) {
    const bool is_resent =
        request.generation() > 0 &&
        request.generation() == replica_.identity().generation() &&
        request.confirm() == ShortId(replica_.cluster_id());
    if (is_resent) return done(absl::OkStatus(), "");
    if (HasJustSucceeded(replica_.identity(), request)) {
      return done(ConfirmSuccession(replica_.identity(), request), "");
    }
    return done(absl::AlreadyExistsError(absl::StrCat(
                    "the replica at ", options_.address.ToString(),
                    " has a log, of cluster ",
                    absl::BytesToHexString(replica_.cluster_id()),
                    ", so nothing was changed; see 'mesos status'")),
                "");
  }
  Formation::Output output;
  std::string ask;
  const absl::Status status =
      formation_->OnReinitialize(request, &ask, &output);
  if (!status.ok()) return done(status, ask);
  LOG(WARNING) << "beginning an empty log as generation "
               << request.generation() << ", at an operator's request";
  CarryOut(std::move(output),
           [done = std::move(done)] { done(absl::OkStatus(), ""); });
}

void Bootstrap::CarryOut(Formation::Output output,
                         std::function<void()> on_active) {
  SuperblockProto identity = replica_.identity();
  if (output.genesis) {
    identity.set_status(ACTIVE);
    identity.set_cluster_id(output.genesis->cluster_id);
    identity.set_generation(output.genesis->generation);
    *identity.mutable_members() = output.genesis->members;
    LOG_IF(WARNING, identity.generation() > 0 &&
                        IsMember(identity.members(), replica_.me()))
        << "the recorded log is given up for an empty one. If its directory "
           "still exists, 'mesos-log force --after_generation="
        << identity.generation() << "' there brings it back";
    formation_.reset();
    replica_.SaveIdentity(identity, [this, on_active = std::move(on_active)] {
      on_genesis_();
      LOG(INFO) << "the log of cluster " << ShortId(replica_.cluster_id())
                << " began with " << applier_.config().members_size()
                << " members; this replica is "
                << (applier_.Votes(replica_.me()) ? "one of them"
                                                  : "not one of them");
      hellos_.Send();
      if (on_active) on_active();
    });
  } else if (output.pin) {
    identity.set_status(PINNED);
    *identity.mutable_members() = *output.pin;
    replica_.SaveIdentity(identity, [this] {
      formation_->OnPinned(replica_.identity().members());
      hellos_.Send();
      OnTick(clock_.Now());
    });
  }
}

Explanation Bootstrap::Explain() const {
  return formation_ ? formation_->Explain() : Explanation{"forming a log", ""};
}

void Bootstrap::CheckRecord(std::string cluster_id, LogNode::OnDone done) {
  recorded_ = std::move(cluster_id);
  record_done_ = std::move(done);
  // `done` must not run inside this call.
  record_timer_ =
      clock_.RunAfter(io::Duration::zero(), [this] { AnswerRecord(); });
}

void Bootstrap::AnswerRecord() {
  if (!record_done_ || !replica_.opened()) return;
  record_timer_.Cancel();
  if (formation_) formation_->OnRecord(recorded_);
  const std::string& mine = replica_.identity().cluster_id();
  const LogNode::OnDone done = std::exchange(record_done_, nullptr);
  if (mine.empty() || recorded_.empty() || mine == recorded_) {
    return done(absl::OkStatus());
  }
  done(absl::FailedPreconditionError(absl::StrCat(
      options_.record, " names cluster ", absl::BytesToHexString(recorded_),
      ", and the log in ", options_.directory, " is of cluster ",
      absl::BytesToHexString(mine))));
}

}  // namespace quorate::log
