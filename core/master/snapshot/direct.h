// Answers that are produced at once from the live state, without a cache.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_DIRECT_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_DIRECT_H_

#include <string>

#include "core/master/snapshot/query.h"
#include "core/master/state/context.h"

namespace quorate::master {

// Whether the query names one agent or one task, so that its answer is small.
bool IsLookup(const Query& query);

// Unless the query is a lookup, this takes time in proportion to the size of
// the cluster.
std::string AnswerDirectly(const Context& context, Query query);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_DIRECT_H_
