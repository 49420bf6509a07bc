// The cluster record states which cluster's masters use a ZooKeeper path. It is
// the persistent znode <path>/log_replicas/cluster_id, which the first leader
// writes. It outlives the masters' disks, so that masters that have lost their
// disks, or that were given another cluster's path, do not form a new cluster
// there.
//
// The first release kept it at <path>/cluster_id, where clients take it for the
// leader's znode. Every lookup first moves such a record.
//
//   ClusterRecord record(environment, group, "", [&](const auto& content) {
//     const absl::StatusOr<std::string> id = ParseClusterRecord(url, content);
//   }, [&](const std::string& problem) {...});

#ifndef QUORATE_CORE_COORDINATION_ELECTION_CLUSTER_RECORD_H_
#define QUORATE_CORE_COORDINATION_ELECTION_CLUSTER_RECORD_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/coordination/election/group.h"
#include "io/environment.h"

namespace quorate::election {

// Returns the record's path for messages: "/mesos/log_replicas/cluster_id".
std::string ClusterRecordPath(const ZooKeeperUrl& url);

// Returns the 16-byte cluster id in the record, or "" if there is no record.
// Returns FailedPrecondition with a message for the operator if the content is
// not an id. That includes an empty znode, whose cluster cannot be known.
absl::StatusOr<std::string> ParseClusterRecord(
    const ZooKeeperUrl& url, const std::optional<std::string>& content);

// One lookup of the record. It retries until it has an answer, on its own
// session, which ends with the object.
class ClusterRecord final : public io::CoordinationSession::Listener {
 public:
  // Receives the znode's content, or nullopt if there is no record. It is
  // called at most once and may destroy this object.
  using OnFound =
      std::function<void(const std::optional<std::string>& content)>;
  // Receives a message for the operator on why there is no answer yet.
  using OnProblem = std::function<void(const std::string& message)>;

  // `group.url.path` is the masters' path. If `claim` is not empty and there is
  // no record, one is created with that content. `environment` must outlive the
  // object. Exits the process if ZooKeeper rejects the credentials.
  ClusterRecord(io::Environment& environment, GroupOptions group,
                std::string claim, OnFound found, OnProblem problem);
  ~ClusterRecord() override;

  void OnConnected(int64_t session_id) override;
  void OnDisconnected() override;
  void OnExpired() override;
  void OnAuthenticationFailed() override;

 private:
  void WaitForAnswer();
  void Connect();
  void Look();
  // Reports OK if the znode exists.
  void Probe(const std::string& path, io::CoordinationSession::OnStatus done);
  void OnFormerRecord(absl::StatusOr<io::Znode> former);
  void OnCopied(const std::string& content);
  void Report(const std::string& problem);
  // `created` is the result of the attempt to create the record, if any.
  void Get(const absl::Status& created);
  void Create();
  void Retry(const absl::Status& status);
  void Found(std::optional<std::string> content);

  io::Environment& environment_;
  const GroupOptions group_;
  const std::string path_;
  const std::string former_path_;
  const std::string claim_;
  // The content at former_path_, while it is being moved.
  std::optional<std::string> former_;
  const OnFound found_;
  const OnProblem problem_;
  bool connected_ = false;
  io::Timer timer_;
  io::Timer unanswered_;
  std::unique_ptr<io::CoordinationSession> session_;
};

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_CLUSTER_RECORD_H_
