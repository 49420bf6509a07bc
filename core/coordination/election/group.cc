#include "core/coordination/election/group.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/coordination/election/ensemble_session.h"
#include "core/coordination/election/znode_path.h"
#include "io/urgent_session.h"

namespace quorate::election {
namespace {

constexpr io::Duration kGroupRetryDelay = std::chrono::seconds(1);
constexpr size_t kSequenceDigits = 10;
constexpr size_t kMaxMembers = 1000;

}  // namespace

std::string DoesNotAnswer(const ZooKeeperUrl& url) {
  return absl::StrCat("ZooKeeper at ", absl::StrJoin(url.servers, ","),
                      " does not answer");
}

std::string DescribeRefusal(const absl::Status& error) {
  return absl::StrCat(error.message(),
                      absl::IsPermissionDenied(error)
                          ? "; check the user and password in the zk:// URL"
                          : "");
}

// After each connection or reconnection, the group ensures that the path
// exists, reads the members, and joins if that was requested and it is not a
// member yet. Reading comes first so that a node whose create reply was lost
// with a connection is found by its owner, not created twice.
class Group::Core final : public io::CoordinationSession::Listener {
 public:
  Core(io::Environment& environment, GroupOptions options, std::string label,
       Group::Listener* listener)
      : environment_(environment),
        options_(std::move(options)),
        prefix_(label.empty() ? "" : absl::StrCat(label, "_")),
        listener_(listener) {}

  void Start() {
    doubt_.clear();
    auto session = OpenSession(environment_,
                               {.url = options_.url,
                                .timeout = options_.session_timeout,
                                .anchor = options_.anchor,
                                .on_doubt =
                                    [this](const std::string& doubt) {
                                      ReportProblem(doubt_ = doubt);
                                    }},
                               this);
    if (!session.ok()) {
      environment_.Exit(
          io::kExitFailure,
          absl::StrCat("cannot use ZooKeeper: ", session.status().message()));
      return;
    }
    session_ = *std::move(session);
    if (content_) io::Prioritize(*session_);
    unanswered_ =
        environment_.clock().RunAfter(options_.session_timeout, [this] {
          ReportUnknown();
          if (doubt_.empty()) ReportProblem(DoesNotAnswer(options_.url));
        });
  }

  void Join(std::string content) {
    content_ = std::move(content);
    if (session_ != nullptr) io::Prioritize(*session_);
    if (connected_ && read_) Create();
  }

  // The node is deleted after the next read, which shows its current owner.
  void Remove(int32_t sequence) {
    if (!owners_.contains(sequence)) return;
    dead_owner_ = owners_.at(sequence);
    if (connected_) Read();
  }

  void OnConnected(int64_t session_id) override {
    connected_ = true;
    const io::Duration granted =
        session_->negotiated_timeout().value_or(options_.session_timeout);
    LOG_IF(WARNING, session_id != session_id_ &&
                        std::chrono::abs(granted - options_.session_timeout) >=
                            std::chrono::milliseconds(1))
        << "ZooKeeper granted a session timeout of "
        << granted / std::chrono::milliseconds(1) << " ms instead of "
        << options_.session_timeout / std::chrono::milliseconds(1)
        << " ms; see minSessionTimeout and maxSessionTimeout of its servers";
    session_id_ = session_id;
    expiry_.Cancel();
    unanswered_.Cancel();
    EnsurePath();
  }

  void OnDisconnected() override {
    connected_ = false;
    creating_ = false;
    ++generation_;
    // The servers may be unreachable for longer than they keep the session, so
    // it must count as expired after its timeout.
    const io::Duration timeout =
        session_->negotiated_timeout().value_or(options_.session_timeout);
    expiry_ = environment_.clock().RunAfter(timeout, [this] {
      LoseSession(absl::UnavailableError(
          "no connection to ZooKeeper for a whole session timeout"));
    });
  }

  void OnExpired() override {
    LoseSession(absl::AbortedError("the ZooKeeper session expired"));
  }

  void OnAuthenticationFailed() override {
    session_.reset();
    environment_.Exit(io::kExitFailure,
                      "ZooKeeper refused the credentials of the zk:// URL");
  }

 private:
  // After a denial, only the read shows whether the path exists.
  void EnsurePath() {
    CreateWithAncestors(
        *session_, options_.url.path, "", [this](const absl::Status& status) {
          const bool is_denied = absl::IsPermissionDenied(status);
          if (!status.ok() && !absl::IsAlreadyExists(status) && !is_denied)
            return Retry(status);
          Read(is_denied ? status : absl::OkStatus());
        });
  }

  void Retry(const absl::Status& status) {
    // A broken connection is repaired by OnConnected.
    if (absl::IsUnavailable(status) || absl::IsAborted(status)) return;
    LOG(WARNING) << "ZooKeeper group " << options_.url.path << ": " << status;
    ReportProblem(absl::StrCat("ZooKeeper refused an operation on ",
                               options_.url.path, ": ",
                               DescribeRefusal(status)));
    retry_ = environment_.clock().RunAfter(kGroupRetryDelay, [this] {
      if (connected_) EnsurePath();
    });
  }

  // `denial` explains why the path may be missing.
  void Read(const absl::Status& denial = absl::OkStatus()) {
    const uint64_t generation = ++generation_;
    session_->GetChildren(
        options_.url.path,
        [this, generation] {
          if (generation == generation_ && connected_) Read();
        },
        [this, generation,
         denial](absl::StatusOr<std::vector<std::string>> names) {
          if (generation != generation_) return;
          if (absl::IsNotFound(names.status()) && !denial.ok())
            return Retry(denial);
          if (!names.ok()) return Retry(names.status());
          OnNames(generation, *names);
        });
  }

  // Reads every node again, because a known name may have a new owner by now.
  void OnNames(uint64_t generation, const std::vector<std::string>& names) {
    nodes_.clear();
    for (const std::string& name : names) {
      int32_t sequence = 0;
      if (nodes_.size() < kMaxMembers && ParseSequence(name, &sequence)) {
        nodes_[name].sequence = sequence;
      }
    }
    missing_ = 1;  // This call itself, so that it is reported once, at its end.
    for (const auto& [name, node] : nodes_) Fetch(generation, name);
    OnFetched();
  }

  void Fetch(uint64_t generation, const std::string& name) {
    ++missing_;
    session_->Get(PathOf(name), nullptr,
                  [this, generation, name](absl::StatusOr<io::Znode> znode) {
                    if (generation != generation_) return;
                    if (znode.ok()) {
                      Node& node = nodes_[name];
                      node.content = std::move(znode->data);
                      node.owner = znode->ephemeral_owner;
                    } else if (absl::IsNotFound(znode.status())) {
                      nodes_.erase(name);
                    } else {
                      return Retry(znode.status());
                    }
                    OnFetched();
                  });
  }

  void OnFetched() {
    if (--missing_ > 0) return;
    read_ = true;
    Members members;
    std::optional<int32_t> own;
    owners_.clear();
    for (const auto& [name, node] : nodes_) {
      if (node.owner == dead_owner_) DeleteDead(name);
      if (node.owner == 0 && (content_ || joined_)) DeleteCopy(name);
      if (node.owner == 0) continue;
      members[node.sequence] = node.content;
      owners_[node.sequence] = node.owner;
      if (node.owner == session_id_) own = node.sequence;
    }
    // The listener never destroys this object in a callback: it outlives the
    // group, and exits the process instead.
    const bool lost = joined_.has_value() && !own.has_value();
    const bool won = !joined_.has_value() && own.has_value();
    joined_ = own;
    if (won) {
      content_.reset();
      listener_->OnJoined(*own);
    }
    // Report the loss first, because another member may have the number by now.
    if (lost) {
      listener_->OnMembershipLost(
          absl::NotFoundError("someone removed this member's znode"));
    }
    if (members != reported_) {
      reported_ = members;
      reported_unknown_ = false;
      listener_->OnMembers(reported_);
    }
    if (content_.has_value() && !joined_.has_value()) return Create();
    ReportProblem(nodes_.contains(kept_copy_) ? kept_copy_problem_ : "");
  }

  std::string PathOf(const std::string& name) const {
    return absl::StrCat(options_.url.path, "/", name);
  }

  void DeleteDead(const std::string& name) {
    session_->Delete(PathOf(name), -1, [this, name](const auto& status) {
      // The read after the next connection repeats this.
      if (absl::IsUnavailable(status)) return;
      dead_owner_.reset();
      LOG_IF(INFO, status.ok()) << "removed the znode " << PathOf(name)
                                << ", whose process has ended";
      LOG_IF(WARNING, !status.ok() && !absl::IsNotFound(status))
          << "cannot remove a dead leader's znode, and so waits for its "
             "session to expire: "
          << DescribeRefusal(status);
    });
  }

  void DeleteCopy(const std::string& name) {
    session_->Delete(PathOf(name), -1, [this, name](const auto& status) {
      LOG_IF(WARNING, status.ok())
          << "removed the znode " << PathOf(name) << ", which had no session";
      if (status.ok() || absl::IsNotFound(status) ||
          absl::IsUnavailable(status) || absl::IsAborted(status))
        return;
      kept_copy_ = name;
      kept_copy_problem_ = absl::StrCat(
          "ZooKeeper's znode ", PathOf(name),
          " has no session, as after a copy, and misleads other clients; "
          "delete it by hand, because ZooKeeper refused that (",
          status.message(), ")");
      if (joined_) ReportProblem(kept_copy_problem_);
    });
  }

  void ReportProblem(const std::string& message) {
    if (problem_ == message) return;
    problem_ = message;
    listener_->OnProblem(message);
  }

  void Create() {
    if (creating_ || joined_.has_value()) return;
    creating_ = true;
    session_->Create(PathOf(prefix_), *content_,
                     {.ephemeral = true, .sequential = true},
                     [this](absl::StatusOr<std::string> path) {
                       creating_ = false;
                       if (!path.ok()) return Retry(path.status());
                       // The watch on the children fires too; this is only
                       // sooner.
                       Read();
                     });
  }

  void LoseSession(const absl::Status& reason) {
    LOG(WARNING) << "ZooKeeper group " << options_.url.path << ": " << reason;
    session_.reset();
    connected_ = read_ = creating_ = false;
    ++generation_;
    nodes_.clear();
    dead_owner_.reset();
    expiry_.Cancel();
    retry_ =
        environment_.clock().RunAfter(kGroupRetryDelay, [this] { Start(); });
    const bool was_member = std::exchange(joined_, std::nullopt).has_value();
    ReportUnknown();
    if (was_member) listener_->OnMembershipLost(reason);
    ReportProblem(absl::StrCat("the session with ZooKeeper at ",
                               absl::StrJoin(options_.url.servers, ","),
                               " is lost: ", reason.message()));
  }

  // Reports unknown members once, until they are known again. It does so even
  // if they never were known, because the listener may remember an earlier
  // group's.
  void ReportUnknown() {
    reported_.reset();
    if (!std::exchange(reported_unknown_, true))
      listener_->OnMembers(std::nullopt);
  }

  bool ParseSequence(absl::string_view name, int32_t* sequence) const {
    if (!absl::ConsumePrefix(&name, prefix_)) return false;
    // A minus sign takes the place of a digit, except in the longest numbers.
    const bool negative = absl::StartsWith(name, "-");
    return (name.size() == kSequenceDigits ||
            (negative && name.size() == kSequenceDigits + 1)) &&
           absl::SimpleAtoi(name, sequence);
  }

  struct Node {
    int32_t sequence = 0;
    std::string content;
    int64_t owner = 0;
  };

  io::Environment& environment_;
  const GroupOptions options_;
  const std::string prefix_;
  Group::Listener* const listener_;

  bool connected_ = false;
  bool read_ = false;      // Members were read in this session.
  bool creating_ = false;  // A Create of the own node is under way.
  int64_t session_id_ = 0;
  // Incremented whenever the operations in flight are superseded.
  uint64_t generation_ = 0;
  size_t missing_ = 0;  // Fetches under way.
  std::map<std::string, Node> nodes_;
  std::map<int32_t, int64_t> owners_;  // As of the last complete read.
  std::optional<int64_t> dead_owner_;  // Its node is to be deleted.
  // The name of a persistent node that could not be deleted, and the message.
  std::string kept_copy_;
  std::string kept_copy_problem_;
  std::string doubt_;                   // See SessionOptions::on_doubt.
  std::optional<std::string> content_;  // The content of a pending Join.
  std::optional<int32_t> joined_;
  std::optional<Members> reported_;
  bool reported_unknown_ = false;
  std::optional<std::string> problem_;  // The problem last reported.
  io::Timer expiry_;
  io::Timer unanswered_;
  io::Timer retry_;
  // Declared last so that it is destroyed first, and no callback sees a partly
  // destroyed object.
  std::unique_ptr<io::CoordinationSession> session_;
};

Group::Group(io::Environment& environment, GroupOptions options,
             std::string label, Listener* listener)
    : core_(std::make_unique<Core>(environment, std::move(options),
                                   std::move(label), listener)) {}
Group::~Group() = default;
void Group::Start() { core_->Start(); }
void Group::Join(std::string content) { core_->Join(std::move(content)); }
void Group::Remove(int32_t sequence) { core_->Remove(sequence); }

}  // namespace quorate::election
