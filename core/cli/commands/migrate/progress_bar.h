// One line on standard error that shows how far a command has come. It appears
// only on a terminal, and only for work that takes a while.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_PROGRESS_BAR_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_PROGRESS_BAR_H_

#include <cstddef>
#include <string>

#include "core/cli/commands/session.h"
#include "io/clock.h"

namespace quorate::cli::commands {

class ProgressBar {
 public:
  ProgressBar(Session& session, std::string label);
  // Erases the line.
  ~ProgressBar();

  void Update(size_t done, size_t total);

 private:
  Session& session_;
  const std::string label_;
  const bool on_terminal_;
  io::Instant next_drawing_;
  bool drawn_ = false;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_PROGRESS_BAR_H_
