// The source of a project, as Marathon shows it at wire::kSourcesPath.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_SOURCES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_SOURCES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

// What the user has chosen.
struct SourceSettings {
  std::string repository;
  std::string branch;
  std::string path;
  std::string credentials;  // The name of a secret.
  std::string file;         // Instead of a repository.
  std::string variables;
  int64_t interval_seconds = 60;
  bool hold = false;  // The follower only plans.

  void Read(const Field& in) {
    in.Optional("repository", repository);
    in.Optional("branch", branch);
    in.Optional("path", path);
    in.Optional("credentials", credentials);
    in.Optional("file", file);
    in.Optional("variables", variables);
    in.Optional("intervalSeconds", interval_seconds);
    in.Optional("hold", hold);
  }
};

struct Source : SourceSettings {
  static constexpr char kSubject[] = "the source of a project";

  std::string id;
  // "waiting", "planning", "planned", "deploying", "deployed" or "failed".
  std::string state;
  // The state, or else "held", "cancelled", "rolled back" or "replaced".
  std::string status;
  int64_t request = 0;
  std::string commit;
  std::string running_commit;
  std::string waiting_commit;  // A newer one that has not begun.
  std::string operation;
  bool is_submitted = false;
  bool is_busy = false;  // A newer commit waits for the running deployment.
  bool retries = false;
  bool is_paused = false;      // Commits wait for `mesos start`.
  bool is_overruling = false;  // A rollback waits for that report.
  std::string error;
  std::string log;
  int64_t skipped_lines = 0;  // They preceded `log`.
  std::string fetch_error;
  std::string wait_reason;
  std::vector<std::string> held_services;
  std::string hook;
  std::string hook_url;

  // These are for the follower.
  int64_t hook_calls = 0;
  std::string known_hosts;
  std::string principal;
  std::string follower_version;
  bool builds = false;
  bool replaces_volumes = false;
  int64_t cpus = 0;
  int64_t mem = 0;

  // After a restore of the cluster, a head other than `commit` waits for a
  // user.
  bool is_restored = false;
  int64_t attempt = 1;  // That of the running build.

  void Read(const Field& in) {
    SourceSettings::Read(in);
    in.Required("id", id);
    in.Required("state", state);
    in.Optional("heldServices", held_services);
    status = held_services.empty() ? state : "held";
    in.Optional("status", status);
    in.Required("request", request);
    in.Optional("commit", commit);
    in.Optional("runningCommit", running_commit);
    in.Optional("operation", operation);
    is_submitted = in.Has("deploymentId");
    in.Optional("busy", is_busy);
    in.Optional("retries", retries);
    in.Optional("paused", is_paused);
    in.Optional("restored", is_restored);
    in.Optional("attempt", attempt);
    in.Optional("overruling", is_overruling);
    in.Optional("waitingCommit", waiting_commit);
    in.Optional("error", error);
    in.Optional("log", log);
    in.Optional("skippedLines", skipped_lines);
    in.Optional("fetchError", fetch_error);
    in.Optional("waitReason", wait_reason);
    in.Optional("hook", hook);
    in.Optional("hookUrl", hook_url);
    in.Optional("hookCalls", hook_calls);
    in.Optional("knownHosts", known_hosts);
    in.Optional("principal", principal);
    in.Optional("followerVersion", follower_version);
    in.Optional("builds", builds);
    in.Optional("replaceVolumes", replaces_volumes);
    in.Optional("cpus", cpus);
    in.Optional("mem", mem);
  }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_SOURCES_H_
