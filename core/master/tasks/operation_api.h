// The operator calls, classic endpoints and scheduler calls about operations.

#ifndef QUORATE_CORE_MASTER_TASKS_OPERATION_API_H_
#define QUORATE_CORE_MASTER_TASKS_OPERATION_API_H_

namespace quorate::master {

struct Context;
class Dispatch;
class Operations;

// `context` and `operations` outlive all requests.
void AddOperationApi(Dispatch& dispatch, Context& context,
                     Operations& operations);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_OPERATION_API_H_
