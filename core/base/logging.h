// glog formats a line, including the local time, before it checks the log
// level. Code that logs for every task therefore checks the level first:
//
//   LOG_IF(INFO, LogsInfo()) << "launching task " << id;

#ifndef QUORATE_CORE_BASE_LOGGING_H_
#define QUORATE_CORE_BASE_LOGGING_H_

#include <glog/logging.h>

namespace quorate {

inline bool LogsInfo() { return FLAGS_minloglevel <= google::INFO; }

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_LOGGING_H_
