// A stored operation, in the one form in which the masters and Marathon list
// theirs.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_OPERATIONS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_OPERATIONS_H_

#include <string>
#include <vector>

#include "core/base/json/writer.h"
#include "core/protocol/client/decode.h"

namespace quorate::client {

struct Operation {
  static constexpr char kSubject[] = "the state of an operation";

  std::string id;
  std::string kind;     // Such as "drain" or "rollback".
  std::string subject;  // A host, or the id of an app, a group or a volume.
  // It is "running" or "cancelling" until it has "succeeded", "failed" or was
  // "cancelled". A guard ends it as "refused", and a server that cannot take
  // part as "unsupported".
  std::string state;
  std::string step;                  // Such as "moving instances".
  std::vector<std::string> waiting;  // What that step waits for.
  std::vector<std::string> notes;
  std::string error;    // Why it has not succeeded.
  std::string started;  // A time in the form of ISO 8601.
  bool cancellable = false;
  // The notes of a drain about services that have found no room at all.
  std::vector<std::string> left_down = {};
  std::vector<std::string> codes = {};  // The causes of `error`.

  bool ended() const { return state != "running" && state != "cancelling"; }
  void Read(const Field& in);
  void Write(json::JsonWriter& writer) const;
};

// The step of a drain in which all kills have begun.
inline constexpr char kStoppingStep[] = "waiting for the tasks to stop";

// Ends the first part of a note that is also in `left_down`.
inline constexpr char kLeftDown[] = ", which leaves it down";

// The masters' /maintenance/drains, and Marathon's /v2/quorate/operations.
struct OperationList {
  static constexpr char kSubject[] = "the list of operations";

  std::vector<Operation> operations;

  void Read(const Field& in) { in.Required("operations", operations); }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_OPERATIONS_H_
