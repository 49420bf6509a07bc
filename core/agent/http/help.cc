#include "core/agent/http/help.h"

namespace quorate::agent {
namespace {

constexpr const char* kRoutes[][3] = {
    {"POST", "/api/v1", "The operator API."},
    {"POST", "/api/v1/executor", "The executor API."},
    {"GET", "/containers",
     "Running containers with their status and usage. Parameter: "
     "container_id. With usage=SECONDS, the usage of the host or of one "
     "service=NAME of framework_id=ID, now and in that many seconds before."},
    {"GET", "/files/browse",
     "Lists a directory of a sandbox. Parameter: path."},
    {"GET", "/files/debug", "The paths that /files serves."},
    {"GET", "/files/download", "Downloads a file. Parameter: path."},
    {"GET", "/files/read",
     "Reads part of a file. Parameters: path, offset, length; "
     "rotated=true includes the rotated files of a log, and base64=true keeps "
     "bytes that are not UTF-8. lines=true returns a log's lines with their "
     "times, and takes since, until, search, tail and whole."},
    {"GET", "/flags", "The agent's flags."},
    {"GET", "/health", "Answers 200 while the agent runs."},
    {"GET", "/help", "This list. Parameter: format=json."},
    {"*", "/logging/toggle",
     "Shows the logging level, or raises it for a time. Parameters: level, "
     "duration."},
    {"GET", "/metrics", "The metrics in Prometheus' text format."},
    {"GET", "/metrics/snapshot", "The metrics as JSON."},
    {"GET", "/monitor/statistics", "The resource usage of executors."},
    {"GET", "/state", "Resources, frameworks, executors and tasks."},
    {"GET", "/system/stats.json", "The machine's load and memory."},
    {"GET", "/version", "The version of the agent."},
};

constexpr const char* kCalls[][2] = {
    {"GET_HEALTH", "Whether the agent is healthy."},
    {"GET_FLAGS", "The agent's flags."},
    {"GET_VERSION", "The version of the agent."},
    {"GET_METRICS", "The metrics."},
    {"GET_LOGGING_LEVEL", "The logging level."},
    {"SET_LOGGING_LEVEL", "Raises the logging level for a time."},
    {"LIST_FILES", "Lists a directory of a sandbox."},
    {"READ_FILE", "Reads part of a file."},
    {"GET_STATE", "Frameworks, executors and tasks."},
    {"GET_CONTAINERS", "Running containers with their status and usage."},
    {"GET_FRAMEWORKS", "Current and completed frameworks."},
    {"GET_EXECUTORS", "Current and completed executors."},
    {"GET_OPERATIONS", "The operations whose status is not acknowledged."},
    {"GET_TASKS", "Current and completed tasks."},
    {"GET_AGENT",
     "The agent's description, and its drain if one is in progress."},
    {"GET_RESOURCE_PROVIDERS", "Always an empty list."},
    {"LAUNCH_CONTAINER", "Launches a nested container."},
    {"WAIT_CONTAINER", "Waits for the end of a nested container."},
    {"KILL_CONTAINER", "Signals a nested container."},
    {"REMOVE_CONTAINER", "Forgets an ended nested container."},
    {"LAUNCH_NESTED_CONTAINER", "The older form of LAUNCH_CONTAINER."},
    {"WAIT_NESTED_CONTAINER", "The older form of WAIT_CONTAINER."},
    {"KILL_NESTED_CONTAINER", "The older form of KILL_CONTAINER."},
    {"REMOVE_NESTED_CONTAINER", "The older form of REMOVE_CONTAINER."},
    {"LAUNCH_NESTED_CONTAINER_SESSION",
     "Runs a command inside a container and streams its output."},
    {"ATTACH_CONTAINER_INPUT", "Streams input to a container."},
    {"ATTACH_CONTAINER_OUTPUT", "Streams the output of a container."},
};

}  // namespace

std::vector<monitoring::HelpEntry> HelpEntries() {
  std::vector<monitoring::HelpEntry> entries;
  for (const auto& [method, path, help] : kRoutes)
    entries.push_back({method, path, help});
  for (const auto& [type, help] : kCalls) entries.push_back({"", type, help});
  return entries;
}

}  // namespace quorate::agent
