// The problems that the leading master sees by itself.

#ifndef QUORATE_CORE_MASTER_PROBLEMS_CHECKS_H_
#define QUORATE_CORE_MASTER_PROBLEMS_CHECKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/master/leadership/quorum_report.h"
#include "core/master/state/context.h"
#include "core/protocol/problems/problem.h"
#include "core/protocol/problems/problems.pb.h"

namespace quorate::master {

class HostAuthority;
class HostTable;

using ProblemList = std::vector<problems::Problem>;

int64_t UnixSecondsOf(Context& context);

// Covers dead hosts, disks, clocks, the cluster's backups and abandoned tasks.
// `known` is the previous list.
void AddHostProblems(Context& context,
                     const std::vector<problems::Entry>& known,
                     ProblemList& out);
void AddCertificateProblems(Context& context, const HostAuthority& authority,
                            ProblemList& out);
// Covers the joined hosts that run a release before the previous one.
void AddReleaseProblems(Context& context, const HostTable& table,
                        ProblemList& out);
void AddTokenProblems(Context& context, ProblemList& out);
void AddQuorumProblems(Context& context, const QuorumReport& report,
                       ProblemList& out);
// `report` is the answer to GET /network.
void AddNetworkProblems(const std::string& report, ProblemList& out);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_PROBLEMS_CHECKS_H_
