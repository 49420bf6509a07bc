// What clients conclude from answers.

#ifndef QUORATE_CORE_PROTOCOL_ANSWERS_MEANINGS_H_
#define QUORATE_CORE_PROTOCOL_ANSWERS_MEANINGS_H_

#include <string>

namespace quorate::answers {

class DeploymentProgress;
class Operation;
class Reservation;
class Transfer;
class Verdict;
class Volume;

inline constexpr char kProjectsPath[] = "/v2/quorate/projects";
// In ProjectList::features: the routes of a project take lists of its services
// in the body. Before 4.0 they take them in the URL.
inline constexpr char kListsInBodyFeature[] = "lists-in-body";

// The step of a drain in which all kills have begun.
inline constexpr char kStoppingStep[] = "waiting for the tasks to stop";

// Ends the first part of an operation's note that is also in `left_down`.
inline constexpr char kLeftDown[] = ", which leaves it down";

bool HasEnded(const DeploymentProgress& deployment);
bool HasEnded(const Operation& operation);
bool HasEnded(const Transfer& transfer);

// True if further waiting is of no use.
bool HasExpired(const Verdict& verdict);

bool IsReleased(const Reservation& reservation);

// The masters no longer know the name of a host that has left, so this prefers
// the name that Marathon has kept.
const std::string& HostOf(const Volume& volume);

}  // namespace quorate::answers

#endif  // QUORATE_CORE_PROTOCOL_ANSWERS_MEANINGS_H_
