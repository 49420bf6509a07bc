// The user backs volumes up. VolumeSteps lists the steps.

#ifndef QUORATE_SIM_USER_MODEL_BACKUP_STEPS_H_
#define QUORATE_SIM_USER_MODEL_BACKUP_STEPS_H_

#include <string>
#include <vector>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

inline constexpr char kRepository[] =
    " --repository=s3:b --secret=backups/password";

bool HasBackup(const Volume& volume);
// That is a doubtful one only if all are.
const Backup& LatestOf(const Volume& volume);
// The ids of its own backups that Marathon lists, oldest first.
std::vector<std::string> ListedBackups(Model& m, const Volume& volume);
// Whether the volume surely exists, and nothing hinders a command about it.
bool IsSound(Model& m, const Volume& volume);
// "latest" is refused if the volume may have begun empty after some backup.
bool IsLatestClear(const Volume& volume);
// Whether one replica may stand for the others.
bool MayHaveCopies(Model& m, const Project& project);
// Lets the next command meet a run of a job that has a volume, if there is one.
void MayAwaitRun(Model& m, const Project& project);
std::string AnyForce(Model& m);
bool MayHaveSchedules(Model& m);

// Returns whether the command has completed.
bool BackUp(Model& m, Volume& volume, int keep, const std::string& flags);
// Backs up one replica of some service for all of them, if there is one.
void BackUpService(Model& m);

bool BackUpOnce(Model& m);
// Deploys a job that reads the database, and stops that for a backup.
bool BackUpDuringRun(Model& m);
bool BackUpProject(Model& m);
bool Schedule(Model& m);
bool BeginEmpty(Model& m);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_BACKUP_STEPS_H_
