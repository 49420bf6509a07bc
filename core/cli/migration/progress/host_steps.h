// The shell commands that exchange the packages of Mesos and Quorate on a host.
//
// Both packages own files of the same names, and Mesos' package enables its
// units whenever it is installed. The move therefore begins by saving the
// host's settings and the links of its units, and the return puts them back.
//
// Every command first looks at the state of the host. The whole block of either
// direction can thus be run after any part of both.

#ifndef QUORATE_CORE_CLI_MIGRATION_PROGRESS_HOST_STEPS_H_
#define QUORATE_CORE_CLI_MIGRATION_PROGRESS_HOST_STEPS_H_

#include <string>
#include <vector>

namespace quorate::migration {

// These fail if Quorate's agent would not start, or would lose a setting of the
// running one. `master` is one shell word, and `precheck` a call of `mesos`.
std::vector<std::string> CheckQuoratePackage(const std::string& master,
                                             const std::string& precheck);
std::vector<std::string> CheckMesosPackage(const std::string& precheck);

// `adopt` runs while no agent does, and Quorate's starts after it.
std::vector<std::string> InstallQuorate(const std::string& master,
                                        const std::string& adopt);

// Ends Quorate's agent with its tasks, if it is installed.
std::string StopQuorateAgent();
// `give_back` runs if Quorate is installed. Mesos' agent is not started.
std::vector<std::string> ReinstallMesos(const std::string& give_back);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_PROGRESS_HOST_STEPS_H_
