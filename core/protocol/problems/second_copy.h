// The summary and the remedy for a repository in which another copy of the
// cluster has lately made backups; see backup::Rivals.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_SECOND_COPY_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_SECOND_COPY_H_

namespace quorate::problems {

inline constexpr char kSecondCopy[] =
    "another copy of this cluster writes to the same repository, so no backup "
    "is removed";
inline constexpr char kSecondCopyRemedy[] =
    "find the hosts of a mistaken restore or of the original, and switch one "
    "copy off; this ends three backups later";

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_SECOND_COPY_H_
