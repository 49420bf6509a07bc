// Resolves the name that a user gives to an app, a pod or a job. "/web" is an
// app or a pod, "job:web" is a job, and "web" is whichever of them exists. A
// name never matches in part.

#ifndef QUORATE_CORE_CLI_WORKLOADS_NAMES_H_
#define QUORATE_CORE_CLI_WORKLOADS_NAMES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/json/value.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/jobs.h"

namespace quorate::cli {

inline constexpr char kJobPrefix[] = "job:";

struct Workload {
  enum class Kind { kApp, kPod, kJob };
  Kind kind = Kind::kApp;
  std::string id;       // "/shop/web", or the name of a job.
  json::Value summary;  // The app's or job's item in the list of apps or jobs.

  answers::AppSummary app() const {
    return client::As<answers::AppSummary>(summary);
  }
  client::JobSummary job() const {
    return client::As<client::JobSummary>(summary);
  }
  bool is_job() const { return kind == Kind::kJob; }
  bool is_pod() const { return kind == Kind::kPod; }
  // "/shop/web" or "job:nightly".
  std::string FullName() const { return is_job() ? kJobPrefix + id : id; }
  // The path of its definition in the framework's API.
  std::string Path() const;
};

// From the checked answers to /v2/quorate/apps and /v1/scheduler/jobs/summary,
// either of which may be null.
std::vector<Workload> ListWorkloads(const json::Value& apps,
                                    const json::Value& jobs);

bool MayBeApp(absl::string_view word);
bool MayBeJob(absl::string_view word);

// Returns the one of `full_names` that `word` stands for. NotFound with a
// suggestion, or InvalidArgument if `word` stands for both an app and a job.
absl::StatusOr<std::string> ResolveName(
    const std::string& word, const std::vector<std::string>& full_names);

absl::StatusOr<Workload> FindWorkload(const std::string& word,
                                      const std::vector<Workload>& workloads);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WORKLOADS_NAMES_H_
