// The parts of apps, pods and jobs that refer to stored secrets.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_SECRET_REFERENCES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_SECRET_REFERENCES_H_

#include <map>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

// An entry of an app's `secrets`, or a job's variable.
struct SecretReference {
  std::string name;  // Empty for a plain variable.

  void Read(const Field& in) {
    in.Optional(in.Has("source") ? "source" : "secret", name);
  }
};

// One version of an app or a pod.
struct SpecSecrets {
  static constexpr char kSubject[] = "Marathon's definition";

  struct Task {
    std::string version;

    void Read(const Field& in) { in.Required("version", version); }
  };

  std::string id;
  std::string version;
  std::map<std::string, SecretReference> secrets;
  std::vector<Task> tasks;

  void Read(const Field& in) {
    in.Required("id", id);
    in.Required("version", version);
    in.Optional("secrets", secrets);
    in.Optional("tasks", tasks);
  }
};

// /v2/apps?embed=apps.tasks.
struct AppSecretsList {
  static constexpr char kSubject[] = "Marathon's list of apps";

  std::vector<SpecSecrets> apps;

  void Read(const Field& in) { in.Required("apps", apps); }
};

struct PodSecrets {
  struct Instance {
    std::string spec_path;  // The route that returns its version.

    void Read(const Field& in) { in.Required("specReference", spec_path); }
  };

  SpecSecrets spec;
  std::vector<Instance> instances;

  void Read(const Field& in) {
    in.Required("spec", spec);
    in.Required("instances", instances);
  }
};

// /v2/pods/::status.
struct PodSecretsList {
  static constexpr char kSubject[] = "Marathon's list of pods";
  static constexpr bool kMayBeArray = true;

  std::vector<PodSecrets> pods;

  void Read(const Field& in) { in.Read(pods); }
};

struct JobSecrets {
  std::string name;
  std::vector<SecretReference> variables;

  void Read(const Field& in) {
    in.Required("name", name);
    in.Optional("environmentVariables", variables);
  }
};

// /v1/scheduler/jobs.
struct JobSecretsList {
  static constexpr char kSubject[] = "Chronos' list of jobs";
  static constexpr bool kMayBeArray = true;

  std::vector<JobSecrets> jobs;

  void Read(const Field& in) { in.Read(jobs); }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_SECRET_REFERENCES_H_
