// One instance's part in a framework's election. The winner gets the Store.
//
//   store::Candidate candidate(environment, options, "Marathon", self, this);
//   candidate.Start();     // OnElected(epoch, store), OnDeposed(reason), ...

#ifndef QUORATE_CORE_COORDINATION_STORE_CANDIDATE_H_
#define QUORATE_CORE_COORDINATION_STORE_CANDIDATE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/store/backend.h"
#include "core/coordination/store/instance.h"
#include "core/coordination/store/options.h"
#include "core/coordination/store/store.h"
#include "core/coordination/store/writer.h"
#include "io/environment.h"

namespace quorate::store {

// "ZooKeeper path /marathon" or "--work_dir=/var/lib/marathon", for messages.
std::string DescribeLocation(const StoreOptions& options);

// Ends the process if the stored data is damaged, belongs to another framework
// or has an unknown format.
class Candidate final : private Backend::Listener {
 public:
  // Neither these callbacks nor commit callbacks may destroy the candidate or
  // call Resign.
  class Listener {
   public:
    virtual ~Listener() = default;
    // `store` is valid until OnDeposed returns or Resign is called.
    virtual void OnElected(uint64_t epoch, Store& store) = 0;
    // Only after OnElected. The candidate campaigns again by itself.
    virtual void OnDeposed(const absl::Status& reason) = 0;
    // other_leader() may have changed.
    virtual void OnLeaderChanged() = 0;
  };

  // `environment` and `listener` outlive the candidate.
  Candidate(io::Environment& environment, StoreOptions options,
            std::string framework, Instance self, Listener* listener);
  ~Candidate() override;

  void Start() { backend_->Start(); }
  // Ends the term without OnDeposed and lets another instance go first.
  void Resign();
  // Whether another instance is known that could take over from this leader.
  bool HasStandby() const { return backend_->HasStandby(); }

  // The leader, if one is known and it is not this instance.
  std::optional<Instance> other_leader() const;
  // Why no leader is known, for the operator. May be empty.
  std::string problem() const { return backend_->problem(); }
  // See Backend::write_refusal.
  std::string write_refusal() const { return backend_->write_refusal(); }
  // The replica of the log; null with ZooKeeper. The owner passes it the links
  // that arrive at this instance's endpoint.
  log::LogNode* log() const { return backend_->log(); }

  std::map<std::string, double> metrics() const;

 private:
  void OnElected(uint64_t epoch, Journal& journal) override;
  void OnDeposed(const absl::Status& reason) override;
  void OnLeaderChanged() override { listener_->OnLeaderChanged(); }
  void OnFailed(const absl::Status& status) override;
  void EndTerm();

  io::Environment& environment_;
  const StoreOptions options_;
  const std::string framework_;
  const Instance self_;
  Listener* const listener_;

  WriterCounters counters_;
  const std::unique_ptr<Backend> backend_;
  // Both are set for the duration of a term.
  const Journal* journal_ = nullptr;
  std::unique_ptr<Writer> writer_;
  bool reported_elected_ = false;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_CANDIDATE_H_
