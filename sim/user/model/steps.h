// The steps of a run: what the user does, and what goes wrong. A step takes any
// object of the model that fits, in whatever state that is.
//
//   bool Restart(Model& m) {
//     Project& project = m.AnyProject();
//     if (project.state.empty()) return false;
//     Apply(m, project, {"restart " + project.name, effect, AllServices()});
//     return true;
//   }

#ifndef QUORATE_SIM_USER_MODEL_STEPS_H_
#define QUORATE_SIM_USER_MODEL_STEPS_H_

#include <vector>

#include "sim/user/model/changes.h"
#include "sim/user/model/edits.h"
#include "sim/user/model/model.h"
#include "sim/user/model/observation.h"

namespace quorate::sim::stack::model {

struct Step {
  const char* knob;  // Its value is the step's weight.
  int weight;        // In the plans that have this step.
  // Returns false, and has done nothing, if no object fits.
  bool (*run)(Model& model);
};

std::vector<Step> ProjectSteps();
std::vector<Step> CommitSteps();
std::vector<Step> VolumeSteps();
std::vector<Step> ClusterBackupSteps();
std::vector<Step> SecretSteps();
std::vector<Step> JobSteps();
std::vector<Step> FaultSteps();
std::vector<Step> HostSteps();
std::vector<Step> MasterHostSteps();
std::vector<Step> RevertSteps();
std::vector<Step> UserSteps();
std::vector<Step> AdminSteps();
std::vector<Step> MistakeSteps();
std::vector<Step> ZooKeeperSteps();
std::vector<Step> LawSteps();

// A restore and a revert take Marathon and Chronos back to an earlier moment.
struct Moment {
  bool is_sound;
  decltype(Followed::releases) commits;
};
bool MayGoBack(Model& m);
Moment MomentOf(Model& m);
// Tells the model that the work of that moment may be done again.
void GoBackTo(Model& m, const Moment& moment);

// Call before each step. It takes snapshots, and at the step steps-revert-at it
// reverts any disks to them. That makes the model outdated, and ends the run.
void MayRevertAnyDisks(Model& m, int step);

// Lets steps-skip-days pass after the last audit.
void SkipDays(Model& m);

// Uses what had to outlast the retention periods that have passed.
void UseWhatWasKept(Model& m);

// The phases and the laws use these parts of the steps. The results of the
// first five are those of Apply.
bool Scale(Model& m, Project& project, const std::string& name, int count,
           bool forces = false);
bool Stop(Model& m, Project& project);
bool Start(Model& m, Project& project);
bool TakeDown(Model& m, Project& project);
bool RollBackProject(Model& m, Project& project);
void StallMarathons(Model& m, io::Duration time);
bool PromoteCanaries(Model& m, Project& project);
// If `is_agent_sound`, the process must return although the cluster is not
// calm.
bool CrashAnyProcess(Model& m, bool is_agent_sound);
// Runs `mesos logs`, `ps` or `stats` for a drawn process, and checks the
// result. With `cuts_power`, the host of that process loses its power
// meanwhile.
bool ReadFromProcess(Model& m, bool cuts_power);
// Runs `mesos ps` for the service of that process, and checks its rows.
void ReadContainers(Model& m, const Instance& process);
// Restores a drawn backup or kept copy, and returns to a drawn version.
void RedeemData(Model& m);
void RedeemVersion(Model& m);
void UndoUpgrade(Model& m, Project& project, const std::string& id);
bool DrainAnyHost(Model& m);
bool MoveAnyVolume(Model& m);
void RunRebalance(Model& m, const std::string& line);
// The volume may return to its latest backup, on another host.
void PermitRestoreOfLost(Model& m, Volume& volume);
// Each of the project's volumes may return to its latest backup.
void PermitRestoreOf(Model& m, const Project& project);
void ReplaceReplica(Model& m, Volume& volume, bool forces);
void CheckFileSecrets(Model& m);
void CheckKeptBackups(Model& m);
void CheckEntries(Model& m);
// Another step may remove the entry of that name.
void DoubtEntry(Model& m, const std::string& name);
// Waits until all servers can know of the last change of the account.
void CheckLogins(Model& m);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_STEPS_H_
