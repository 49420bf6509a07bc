// The programs of one host, as its service manager runs them.

#ifndef QUORATE_CORE_HOSTS_SETTINGS_DAEMONS_H_
#define QUORATE_CORE_HOSTS_SETTINGS_DAEMONS_H_

#include <string>

#include "core/hosts/setting_values.h"
#include "io/job.h"

namespace quorate::settings {

// One call is under way at a time. `done` never runs inside the call, and runs
// after a bounded time.
class Daemons {
 public:
  virtual ~Daemons() = default;

  // Asks the program whether it accepts these values of the host.
  virtual void Check(const Program& program, const Values& values,
                     io::Job::Done done) = 0;
  // Waits until it has started. Cancelled if the operator has stopped it, in
  // which case it stays stopped.
  virtual void Restart(const Program& program, io::Job::Done done) = 0;
  // A line that is new with each start, and then the FlagSet::Report of the
  // running process. Empty if there is none.
  virtual std::string RunningFlags(const Program& program) = 0;
};

}  // namespace quorate::settings

#endif  // QUORATE_CORE_HOSTS_SETTINGS_DAEMONS_H_
