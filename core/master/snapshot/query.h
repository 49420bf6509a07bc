// What a client asks about the cluster's state.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_QUERY_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_QUERY_H_

#include <cstddef>
#include <optional>
#include <string>

#include "core/master/snapshot/records.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {

// Which tasks of all, newest first unless `ascending`.
struct TaskQuery {
  size_t limit = 100;
  size_t offset = 0;
  bool ascending = false;
  std::string framework_id;  // Empty: of all.
  std::string task_id;
};

struct Query {
  enum class Kind {
    // In both the classic and the v1 form: /state and GET_STATE, and so on.
    kState,
    kAgents,
    kFrameworks,
    kTasks,
    // Classic only.
    kSummary,
    // v1 only.
    kExecutors,
    kSubscribed,  // The first record of an event stream.
  };

  // The records that the answer needs.
  Format format() const;

  Kind kind = Kind::kState;
  Encoding encoding = Encoding::kClassic;
  auth::ViewFilter filter;
  // Classic only. Of kAgents and kFrameworks: the only one to show, or empty.
  std::string id;
  TaskQuery tasks;
  std::optional<mesos::v1::MasterInfo> leader;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_QUERY_H_
