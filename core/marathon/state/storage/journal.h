// Collects the writes of one turn of the event loop into one transaction, and
// holds back their effects until that transaction is durable.
//
//   journal.Save(instance);
//   journal.After([&] { SendAccept(); });
//
// A crash therefore never leaves a part of what one handler changed, and
// nothing outside the process has seen a change that is lost.

#ifndef QUORATE_CORE_MARATHON_STATE_STORAGE_JOURNAL_H_
#define QUORATE_CORE_MARATHON_STATE_STORAGE_JOURNAL_H_

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "core/coordination/store/store.h"
#include "core/marathon/state/state.h"
#include "io/clock.h"

namespace quorate::marathon {

class Journal {
 public:
  // `before_commit` runs at the end of each turn that used the journal. Its
  // writes join the transaction.
  Journal(io::Clock& clock, store::Store& store,
          std::function<void()> before_commit);

  void SaveFrameworkId(const std::string& id);
  void Save(const GroupSpec& group);
  void Delete(const GroupSpec& group);
  void Save(const RunSpec& version);
  void Delete(const RunSpec& version);
  void Save(const Workload& workload, const Catalog& catalog);
  // Deletes the workload's versions too.
  void Delete(const Workload& workload);
  void Save(const std::string& id, const RevisionTree& tree);
  void DeleteRevisions(const std::string& id);
  void Save(const Instance& instance);
  void Delete(const Instance& instance);
  void Save(const Reservation& reservation);
  void Delete(const Reservation& reservation);
  void Save(const VolumeCopy& copy);
  void Delete(const VolumeCopy& copy);
  // See UnrecordedVolumes.
  void SaveUnrecorded(const std::string& instance_id, const std::string& host);
  void DeleteUnrecorded(const std::string& instance_id);
  void EndSearch();
  void Save(const Change& change);
  void Delete(const Change& change);
  void Save(const DeploymentPlan& plan);
  void SaveStep(const Deployment& deployment);
  // Deletes the deployment's step too.
  void Delete(const DeploymentPlan& plan);
  void Save(const DeploymentOutcome& outcome);
  void Delete(const DeploymentOutcome& outcome);
  // For the records that State does not hold.
  void Put(std::string key, std::string value);
  void Erase(std::string key);

  // Runs `effect` when all writes up to the end of this turn are durable.
  // Effects run in the order of the calls, and never inside one.
  void After(std::function<void()> effect);

  // Makes the effects of this turn wait for proof that this instance still
  // leads, even if the turn writes nothing.
  void ConfirmLeadership();

  // Makes `before_commit` run even if nothing is written.
  void Schedule();

  // True if everything is durable and no effect waits.
  bool idle() const { return !scheduled_ && in_flight_.empty(); }

 private:
  using Effects = std::vector<std::function<void()>>;

  void Commit();
  void OnDurable();

  io::Clock& clock_;
  store::Store& store_;
  const std::function<void()> before_commit_;
  store::Transaction transaction_;
  Effects effects_;
  std::deque<Effects> in_flight_;  // One entry for each pending commit.
  bool scheduled_ = false;
  bool needs_barrier_ = false;
  io::Timer end_of_turn_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_STORAGE_JOURNAL_H_
