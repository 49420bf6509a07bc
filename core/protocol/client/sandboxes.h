// An agent's answers about sandboxes and their files.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_SANDBOXES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_SANDBOXES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct ExecutorRun {
  std::string id;
  std::string container;
  std::string directory;

  void Read(const Field& in);
};

struct FrameworkRuns {
  std::string id;
  std::vector<ExecutorRun> executors;  // The ended ones come first.

  void Read(const Field& in);
};

// The agent's /state.
struct AgentState {
  static constexpr char kSubject[] = "the agent's state";

  std::vector<FrameworkRuns> frameworks;  // The ended ones come first.

  void Read(const Field& in);
};

// /files/read with base64=true.
struct FilePiece {
  static constexpr char kSubject[] = "the piece of a file";

  int64_t offset = 0;
  // An agent of the original Mesos sends this instead of what follows.
  std::optional<std::string> text;
  std::string base64;
  int64_t begin = 0;
  int64_t end = 0;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_SANDBOXES_H_
