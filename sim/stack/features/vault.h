// A Compose project whose database writes each row to two named volumes.
//
// It fails the run if the database runs twice, if its volumes are of different
// moments, or if it starts without an acknowledged row, unless the user has
// asked for that earlier state.

#ifndef QUORATE_SIM_STACK_FEATURES_VAULT_H_
#define QUORATE_SIM_STACK_FEATURES_VAULT_H_

#include <string>
#include <vector>

#include "sim/stack/stack.h"

namespace quorate::sim::stack {

class Vault {
 public:
  // A moment between the two at which the database had these rows.
  struct Moment {
    bool Has(const std::string& rows) const;

    std::string earliest;
    std::string latest;
  };

  // `stack` outlives this object.
  Vault(Stack& stack, const std::string& project);

  // The project's file, for that image.
  static std::string Yaml(const char* image);
  const std::string& app() const { return app_; }
  const std::string& volume() const { return volume_; }
  // Null unless the database runs.
  const Instance* db() const;

  void OnStarted(const Instance& instance);
  void Tick();

  // The acknowledged rows.
  const std::string& rows() const { return rows_; }
  // The moments to which the database may be set back.
  std::vector<Moment> requested;
  // The rows that it had before each time that it was set back.
  const std::vector<std::string>& replaced() const { return replaced_; }
  // The rows in the copy of a named volume, on whichever agent has it.
  std::string RowsOfCopy(const std::string& copy_id) const;

 private:
  Stack& stack_;
  const std::string app_;
  const std::string volume_;
  std::vector<std::string> directories_;  // Those of the running database.
  std::string rows_;
  std::vector<std::string> replaced_;
  int attempts_ = 0;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_FEATURES_VAULT_H_
