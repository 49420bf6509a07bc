// The table of all flags of Mesos 1.11 and of the LIBPROCESS_* variables, with
// what this release does about each one that it does not implement.
//
// A flag that a program defines with FlagSet::Add takes the place of its entry.

#ifndef QUORATE_CORE_FLAGS_MESOS_MESOS_FLAGS_H_
#define QUORATE_CORE_FLAGS_MESOS_MESOS_FLAGS_H_

#include <string>
#include <vector>

#include "core/flags/flags.h"

namespace quorate::flags {

enum class MesosProgram { kMaster, kAgent, kExecute };

// Declares the unsupported flags and variables of that program. The master and
// the agent also recognize each other's flags.
void AddMesosFlags(MesosProgram program, FlagSet* flags);

// The two parts of the table, for tests and documentation.
std::vector<std::string> ImplementedMesosFlags(MesosProgram program);
std::vector<Unsupported> UnsupportedMesosFlags(MesosProgram program);

}  // namespace quorate::flags

#endif  // QUORATE_CORE_FLAGS_MESOS_MESOS_FLAGS_H_
