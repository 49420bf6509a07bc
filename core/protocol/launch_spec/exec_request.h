// What `mesos exec`, `run` and `cp` ask of a session beyond a command line.
//
// The request travels as the arguments of a program that does not exist. An
// agent that does not know the request therefore fails the session.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_EXEC_REQUEST_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_EXEC_REQUEST_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace quorate::launch_spec {

inline constexpr char kExecProgram[] = "/quorate-exec-options";

struct ExecRequest {
  enum class Kind {
    kCommand,
    // `arguments`, or else the image's CMD, follow the image's ENTRYPOINT.
    kEntrypoint,
    // `arguments` are those of CopyFiles, which sees the container's files.
    kCopy,
  };

  Kind kind = Kind::kCommand;
  std::string
      user;  // USER[:GROUP] in the image. Empty for the container's own.
  std::string directory;
  std::vector<std::string> variables;  // Each is NAME=VALUE.
  std::vector<std::string> arguments;
};

// A plain command stays as it is. Any other result begins with kExecProgram.
std::vector<std::string> EncodeExec(const ExecRequest& request);
// A copy always gets the user root.
absl::StatusOr<ExecRequest> DecodeExec(const std::vector<std::string>& words);

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_EXEC_REQUEST_H_
