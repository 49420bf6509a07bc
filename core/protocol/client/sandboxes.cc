#include "core/protocol/client/sandboxes.h"

namespace quorate::client {

void ExecutorRun::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("container", container);
  in.Optional("directory", directory);
}

void FrameworkRuns::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("completed_executors", executors);
  in.Optional("executors", executors);
}

void AgentState::Read(const Field& in) {
  in.Optional("completed_frameworks", frameworks);
  in.Required("frameworks", frameworks);
}

void FilePiece::Read(const Field& in) {
  in.Required("offset", offset);
  in.Optional("data", text);
  in.RequiredIf(!text, "base64", base64);
  in.RequiredIf(!text, "begin", begin);
  in.RequiredIf(!text, "end", end);
}

}  // namespace quorate::client
