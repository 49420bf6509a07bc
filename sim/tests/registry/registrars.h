// Registrars on three hosts, with a log among them, what they write, and the
// checkers that watch them.

#ifndef QUORATE_SIM_TESTS_REGISTRY_REGISTRARS_H_
#define QUORATE_SIM_TESTS_REGISTRY_REGISTRARS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/coordination/registry/registrar.h"
#include "core/protocol/link/port.h"
#include "sim/checkers/cluster/registry_linearizability.h"
#include "sim/checkers/log/log_agreement.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::registry {

inline constexpr int kHosts = 3;

io::Endpoint AddressOf(int host);
Operation AdmitAgent(const std::string& id);

// What any replica has learned, by position.
class History {
 public:
  struct Written {
    uint64_t position = 0;  // The position of the first part.
    size_t bytes = 0;
    size_t operation_bytes = 0;  // Since the previous snapshot.
  };

  void Add(uint64_t position, const std::string& entry);
  // Scans all entries. Lists the complete snapshots in `whole`, and counts
  // those that another entry interrupted in `broken`.
  void Scan();

  std::vector<Written> whole;
  int broken = 0;

 private:
  void ScanPayload(uint64_t position, const std::string& payload);

  std::map<uint64_t, std::string> entries_;
  std::optional<Written> part_;
  size_t operation_bytes_ = 0;
  bool introduced_ = false;
};

// Observes what one host learns, across all of its incarnations.
class Observer final : public log::LogObserver {
 public:
  // Forwards every event to `next`.
  Observer(History* history, log::LogObserver* next)
      : history_(history), next_(next) {}

  void OnOpened(const std::string& member) override;
  void OnPromised(uint64_t round, const std::string& member) override {
    next_->OnPromised(round, member);
  }
  void OnVoted(uint64_t position, uint64_t round, const std::string& member,
               const std::string& hash) override {
    next_->OnVoted(position, round, member, hash);
  }
  void OnProposed(uint64_t position, uint64_t round, const std::string& member,
                  const std::string& hash,
                  const std::vector<std::string>& members) override {
    next_->OnProposed(position, round, member, hash, members);
  }
  void OnConfig(uint64_t position,
                const std::vector<std::string>& members) override {
    next_->OnConfig(position, members);
  }
  void OnLearned(uint64_t position, const std::string& bytes) override;

  uint64_t first = 0;  // The first position learned in this incarnation.
  int bases_adopted = 0;
  std::function<void(const Snapshot&)> on_part;

 private:
  History* const history_;
  log::LogObserver* const next_;
  std::optional<uint64_t> learned_;  // The last position learned.
};

class Member final : public sim::Program {
 public:
  Member(io::Environment& environment, int host,
         const Registrar::Options& options, log::LogOptions log);

  Registrar& registrar() { return registrar_; }
  io::Clock& clock;
  absl::Status lost;

 private:
  Registrar registrar_;
  std::unique_ptr<wire::Port> port_;
};

class Registrars {
 public:
  static Registrar::Options Quick();
  // Returns options for a log that is quick to create.
  static log::LogOptions SmallLog() {
    return {.segment_bytes = 256 << 10, .reserve_bytes = 16 << 10};
  }

  explicit Registrars(uint64_t seed, Registrar::Options options = Quick(),
                      log::LogOptions log = SmallLog());
  // Expects a checker failure if and only if expects_failure_ is set.
  ~Registrars();

 protected:
  // The outcomes, in order of the answers.
  struct Outcomes {
    std::string text;
    size_t missing = 0;
  };

  // Restarts a registrar without the linearizability checker, for a test that
  // feeds it entries that are not in the log.
  void Unwatch(int i);
  void Start(int i);
  void Restart(int i);
  // The member must be running.
  Member& member(int i);
  void RunOn(int i, const std::function<void(Registrar&)>& callback);
  log::LogStatus LogOf(int i);
  std::string StateOf(int i);

  absl::Status Recover(int i);
  // Both admit agents. Apply() waits for the outcomes, and Submit() does not.
  std::shared_ptr<Outcomes> Submit(int i, const std::vector<std::string>& ids);
  std::string Apply(int i, const std::vector<std::string>& ids);
  // Admits `count` agents one after the other, each in an entry of its own.
  void Admit(int i, const std::string& prefix, int count);

  // Whether all members run and have learned the same entries.
  bool Converged();
  // Expects that the members converge soon and have the same state.
  void ExpectAgreement();

  History history_;
  std::vector<std::unique_ptr<Observer>> observers_;
  sim::World world_;
  sim::LogAgreement agreement_{world_};
  sim::RegistryLinearizability linearizability_{world_};
  std::set<int> unwatched_;
  bool expects_failure_ = false;
  sim::Network network_;
  const Registrar::Options options_;
  const log::LogOptions log_;
  std::vector<std::unique_ptr<sim::Host>> hosts_;
  std::vector<sim::Process*> processes_;
};

}  // namespace quorate::registry

#endif  // QUORATE_SIM_TESTS_REGISTRY_REGISTRARS_H_
