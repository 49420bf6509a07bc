// The audit log: one JSON object per line for each change and each refusal.
//
//   {"time":"2026-01-05T09:30:00.000Z","principal":"ops","peer":"10.0.0.7",
//    "action":"TEARDOWN","object":"4ad0...-0001","outcome":"ok","status":200}
//
// A change is acknowledged only after its record is in the file, so a crash can
// lose only the records of requests that had no answer yet.

#ifndef QUORATE_CORE_SECURITY_AUTH_AUDIT_LOG_H_
#define QUORATE_CORE_SECURITY_AUTH_AUDIT_LOG_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "io/environment.h"

namespace quorate::auth {

struct AuditRecord {
  std::optional<std::string> principal;  // Nothing: anonymous.
  std::string peer;                      // An IP address; may be empty.
  std::string action;
  std::string object;
  // The HTTP status that describes the outcome.
  int status = 200;
  // More about the change, such as "deployment" and its ID.
  std::map<std::string, std::string> details = {};
};

class AuditLog {
 public:
  // Further refusals within a second are only counted, so that a client without
  // a password cannot fill the disk.
  static constexpr int kMaxRefusalsPerSecond = 100;
  // Longer fields are cut, and end in "...": in a refusal, and in a change.
  static constexpr size_t kMaxFieldBytes = 1024;
  static constexpr size_t kMaxChangeFieldBytes = 16 << 10;
  // With more than this waiting for the disk, or after an error of the disk,
  // records go to the process's log instead.
  static constexpr size_t kMaxQueuedBytes = 16 << 20;

  // With an empty `path`, records go to the process's log. The file is opened
  // for each write, so it can be rotated by renaming it. `environment` outlives
  // the object.
  AuditLog(io::Environment& environment, std::string path);

  bool has_file() const { return !path_.empty(); }
  void Write(const AuditRecord& record);
  // Calls `done` when the record is durable, or is in the process's log because
  // the disk is slow or has failed. A refusal is not waited for.
  void WriteDurably(const AuditRecord& record, std::function<void()> done);
  // Records that the link of an agent or a replica failed to authenticate.
  void WriteRefusedLink(const io::Endpoint& peer, const absl::Status& reason);
  // Records a change of a replicated log's members; see LogNode::WatchMembers.
  void WriteMembers(const std::string& members, const std::string& reason);

 private:
  bool AdmitsRefusal();
  void Append(const std::string& line);
  void Flush();
  void OnFlushed();
  void OnStalled();

  io::Environment& environment_;
  const std::string path_;
  io::Instant refusals_since_;
  int refusals_ = 0;
  uint64_t omitted_ = 0;
  io::Timer report_omitted_;
  std::string queued_;
  std::vector<std::function<void()>> await_queued_;
  std::vector<std::function<void()>> await_writing_;
  io::Timer stall_;
  bool stalled_ = false;
  // The work queue owns these two while `writing_` is not empty.
  std::string writing_;
  absl::Status written_;
  // Last, so that it waits for a write before the other members are destroyed.
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_AUDIT_LOG_H_
