// The author's edits of a project's file.

#ifndef QUORATE_SIM_USER_MODEL_EDITS_H_
#define QUORATE_SIM_USER_MODEL_EDITS_H_

#include <string>

#include "sim/user/model/model.h"

namespace quorate::sim::stack::model {

// Gives the service a new container with drawn attributes, and adds it to
// `file` if it is missing.
Release& Renew(Model& m, Project& project, State& file,
               const std::string& name);
// Draws only the attributes that apply to running containers.
void EditInPlace(Model& m, Project& project, State& file,
                 const std::string& name);
Defect DrawDefect(Model& m, const Release& release);
// The defect lasts for good, or until the next checkpoint.
void GiveDefect(Model& m, Release& release, Defect defect);
void BeginEpisode(Model& m, const Episode& episode);
// Whether the service may have only one replica.
bool IsSingle(const std::string& name, const Release& release);

// Adds the services that others need, and starts those that are stopped.
void CompleteFile(Model& m, Project& project, State& file);
// The author starts from what runs, or from the last file if that is unknown,
// and corrects half of the defects in it.
State EditedFile(Model& m, Project& project);

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_EDITS_H_
