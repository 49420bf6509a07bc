// Marathon's Compose projects, and its choice of a rollback.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_PROJECTS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_PROJECTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"
#include "core/protocol/client/deployments.h"

namespace quorate::client {

struct ProjectFile {
  std::string path;
  std::string content;  // Only with embed=files.

  void Read(const Field& in) {
    in.Required("path", path);
    in.Optional("content", content);
  }
};

struct ProjectJob {
  std::string service;
  std::string name;  // In Chronos.
  std::string cron;
  std::string time_zone;
  bool stopped = false;
  std::string obstacle;  // Why Chronos is not known to have it.
  std::optional<ServiceVerdict> verdict = {};

  void Read(const Field& in) {
    in.Required("service", service);
    in.Required("name", name);
    in.Required("cron", cron);
    in.Optional("timeZone", time_zone);
    in.Optional("verdict", verdict);
    in.Required("stopped", stopped);
    in.Optional("obstacle", obstacle);
  }
};

struct ProjectVersion {
  int64_t number = 0;
  std::string time;
  bool interrupted = false;
  int64_t previous = 0;              // 0 unless it is kept.
  std::vector<std::string> changed;  // The services that differ from that one.
  std::vector<std::string> secrets;
  std::string user = {};
  std::string commit = {};
  std::vector<ProjectFile> files = {};
  bool differs_from_files = false;
  json::Value source = {};

  void Read(const Field& in) {
    in.Required("version", number);
    in.Required("time", time);
    in.Required("interrupted", interrupted);
    in.Optional("previous", previous);
    in.Optional("changed", changed);
    in.Required("secrets", secrets);
    in.Optional("user", user);
    in.Optional("commit", commit);
    in.Optional("files", files);
    in.Optional("differsFromFiles", differs_from_files);
    in.Read(source);
  }
};

struct Project {
  std::string id;
  std::string status;
  std::vector<std::string> services;
  int64_t instances = 0;
  int64_t available = 0;
  int64_t version = 0;                   // 0 during the first deployment.
  std::vector<ProjectVersion> versions;  // The newest comes first.
  json::Value source;
  std::vector<ProjectJob> jobs = {};

  void Read(const Field& in) {
    in.Required("id", id);
    in.Required("status", status);
    in.Required("services", services);
    in.Required("instances", instances);
    in.Required("available", available);
    in.Optional("version", version);
    in.Required("versions", versions);
    in.Optional("jobs", jobs);
    in.Read(source);
  }
};

struct ProjectList {
  static constexpr char kSubject[] = "Marathon's list of projects";
  static constexpr char kPath[] = "/v2/quorate/projects";

  std::vector<Project> projects;

  void Read(const Field& in) { in.Required("projects", projects); }
};

// /v2/quorate/rollback/ID. Exactly one field is set.
struct RollbackChoice {
  static constexpr char kSubject[] = "Marathon's choice of a rollback";

  std::string deployment;
  std::string version;
  std::string obstacle;
  std::vector<std::string> codes = {};  // The causes of `obstacle`.

  void Read(const Field& in) {
    in.Optional("deployment", deployment);
    in.Optional("obstacle", obstacle);
    in.Optional("codes", codes);
    in.RequiredIf(deployment.empty() && obstacle.empty(), "version", version);
  }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_PROJECTS_H_
