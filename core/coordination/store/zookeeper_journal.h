// A journal in ZooKeeper:
//
//   <path>/store                 the head: epoch, first and next position
//   <path>/store/<position>      one record each
//
// Every write is one multi-operation that checks the writer's candidate znode,
// rewrites the head at its known version, and creates or deletes records. A new
// leader rewrites the head before it reads any record, so a deposed leader's
// write either came before that, and is read, or fails. The version also makes
// it safe to repeat a write whose reply was lost.
//
// With credentials, nobody else may read these znodes. A new leader hides the
// ones that were written without credentials or by an earlier release.
//
// Confirm makes the same two checks and changes no znode. It is a
// multi-operation because ZooKeeper orders those with all writes; a read may be
// stale, even after a sync.
//
// An error that another leader would meet as well, such as an exceeded quota,
// ends no term. The step is repeated until it succeeds.

#ifndef QUORATE_CORE_COORDINATION_STORE_ZOOKEEPER_JOURNAL_H_
#define QUORATE_CORE_COORDINATION_STORE_ZOOKEEPER_JOURNAL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/coordination/election/master_url.h"
#include "core/coordination/store/journal.h"
#include "io/environment.h"

namespace quorate::store {

// Lives for one term, on a ZooKeeper session of its own.
class ZooKeeperJournal final : public Journal,
                               private io::CoordinationSession::Listener {
 public:
  struct Options {
    election::ZooKeeperUrl url;
    io::Duration session_timeout{};
    // The znode that entitles this instance to write. If empty, the journal is
    // only read, and the leader is not disturbed.
    std::string candidate;
    uint64_t snapshot_records = UINT64_MAX;  // See StoreOptions.
  };
  // None of these may destroy the journal. After on_lost or on_failed it does
  // nothing more.
  struct Callbacks {
    // replay() is complete.
    std::function<void(uint64_t epoch)> on_open;
    // The session or the right to write is gone; a new journal may succeed.
    std::function<void(const absl::Status&)> on_lost;
    // The data is missing, damaged, foreign or protected.
    std::function<void(const absl::Status&)> on_failed;
    // refusal() has changed.
    std::function<void()> on_refusal = [] {};
  };

  // Starts to open the journal. `environment` outlives it.
  ZooKeeperJournal(io::Environment& environment, Options options,
                   Callbacks callbacks);
  ~ZooKeeperJournal() override;

  const Replay& replay() const override { return replay_; }
  void Append(std::string record, OnAppended done) override;
  bool Confirm(std::function<void()> done) override;
  bool IsCrowded() const override;
  void Truncate(uint64_t position) override;

  // Why ZooKeeper keeps refusing the current step, or empty.
  const std::string& refusal() const { return refusal_; }

 private:
  using Operation = io::CoordinationSession::Operation;

  enum class Step { kReadingHead, kTakingOver, kLoading, kOpen, kEnded };

  struct Head {
    uint64_t epoch = 0;
    uint64_t writer = 0;
    uint64_t first = 0;
    uint64_t next = 0;
    std::optional<int32_t> version;  // Absent while the znode does not exist.
    bool hidden = false;

    std::string Encode() const;
    static absl::StatusOr<Head> Decode(const io::Znode& znode);
  };
  struct Write {
    Head head;  // After the write.
    std::vector<Operation> operations;
    bool only_checks = false;
  };

  void OnConnected(int64_t session_id) override;
  void OnDisconnected() override;
  void OnExpired() override;
  void OnAuthenticationFailed() override;

  // Wraps a reply callback. A reply that a lost connection or a restarted step
  // has made obsolete is dropped; OnConnected repeats the current step.
  template <typename Result>
  std::function<void(Result)> Guard(std::function<void(Result)> callback);
  void Resume();
  void AwaitConnection();
  void OnRefused(const absl::Status& status);
  void SetRefusal(std::string message);
  void EndRefusals();

  void ReadHead();
  void OnHead(const absl::StatusOr<io::Znode>& znode);
  void CheckForForeignState();
  void TakeOver();

  void Load();
  void RequestRecords();
  void Hide(const std::string& path);
  void OnRecord(uint64_t position, const absl::StatusOr<io::Znode>& znode);
  void OnRecordMissing(uint64_t position);

  void WriteNext();
  void BeginWrite(Head head, std::vector<Operation> record_operations);
  void BeginConfirmation();
  void SendWrite();
  void OnWriteRefused(const absl::Status& status);
  void OnWritten();

  void Lose(const absl::Status& reason);
  void Fail(const absl::Status& status);
  std::string RecordPath(uint64_t position) const;

  io::Environment& environment_;
  const Options options_;
  const Callbacks callbacks_;
  const std::string head_path_;

  Step step_ = Step::kReadingHead;
  bool connected_ = false;
  uint64_t generation_ = 0;
  Head head_;
  Replay replay_;
  uint64_t loaded_ = 0;     // The records below are applied.
  uint64_t requested_ = 0;  // The records below have been asked for.

  bool hiding_ = false;  // Loading also hides the records.

  std::optional<Write> write_;  // In flight.
  std::string record_;          // To append, if on_appended_ is set.
  OnAppended on_appended_;
  std::function<void()> on_confirmed_;
  uint64_t truncate_to_ = 0;

  bool was_refused_ = false;
  std::string refusal_;
  io::Timer retry_;
  io::Timer connection_deadline_;
  std::unique_ptr<io::CoordinationSession> session_;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_ZOOKEEPER_JOURNAL_H_
