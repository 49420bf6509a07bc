#include "core/agent/images/pull_messages.h"

#include <algorithm>
#include <initializer_list>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/outside_call.h"

namespace quorate::agent {
namespace {

constexpr char kWhereCredentialsGo[] =
    "the cluster's logins (`mesos registry login`), "
    "the agent's --docker_config, or the task's own Docker configuration";

std::string AdviceFor(absl::string_view error, const ImageReference& image,
                      bool has_credentials) {
  const auto says = [error](std::initializer_list<absl::string_view> texts) {
    return std::ranges::any_of(texts, [error](absl::string_view text) {
      return absl::StrContains(error, text);
    });
  };
  if (IsRateLimit(error)) {
    return absl::StrCat("the registry's rate limit is used up; wait, or ",
                        has_credentials ? "use an account with a higher limit"
                                        : "log in to get a higher limit",
                        " with `mesos registry login`");
  }
  if (says({"unsupported docker v2s2 media type"})) {
    return "the image mixes Docker's manifest with zstd or OCI layers; push it "
           "with OCI's types, in BuildKit with oci-mediatypes=true";
  }
  if (says({"manifest unknown", "name unknown", "StatusCode: 404"})) {
    return "the registry has no such image; check its name and tag, or push it";
  }
  // Some registries give this answer for a repository that does not exist.
  if (says({"access to the resource is denied"})) {
    return absl::StrCat(
        "the image does not exist, or access to it is denied; check its name, "
        "and the credentials for ",
        image.registry, " in ", kWhereCredentialsGo);
  }
  if (says({"unauthorized", "authentication required",
            "invalid username/password", "StatusCode: 401"})) {
    return absl::StrCat(
        has_credentials
            ? "the registry refused the login; correct the credentials for "
            : "the registry requires a login; add credentials for ",
        image.registry, has_credentials ? " in " : " to ", kWhereCredentialsGo);
  }
  if (IsUntrustedServer(error)) {
    return "the registry has no trusted certificate; install its certificate "
           "authority on the agent, or add it to --insecure_registries";
  }
  if (IsUnreachableServer(error)) {
    return "the agent cannot reach the registry; check its address and that "
           "it is running";
  }
  return "";
}

}  // namespace

absl::Status ExplainPullError(const ImageReference& image, bool has_credentials,
                              const absl::Status& error) {
  const std::string advice = AdviceFor(error.message(), image, has_credentials);
  return absl::Status(
      error.code(),
      absl::StrCat("Failed to pull image '", image.ToString(), "': ",
                   advice.empty()
                       ? std::string(error.message())
                       : absl::StrCat(advice, " (", error.message(), ")")));
}

std::string SummarizePullError(const ImageReference& image,
                               bool has_credentials,
                               const absl::Status& error) {
  const std::string advice = AdviceFor(error.message(), image, has_credentials);
  return advice.empty() ? std::string(error.message()) : advice;
}

std::string ExplainLoginError(const absl::Status& error) {
  const absl::string_view text = error.message();
  if (absl::StrContains(text, "invalid username/password") ||
      absl::StrContains(text, "unauthorized"))
    return "the registry refused the username or the password";
  const std::string advice = AdviceFor(text, {}, /*has_credentials=*/true);
  return advice.empty() ? std::string(text)
                        : absl::StrCat(advice, " (", text, ")");
}

bool IsRegistryOutage(const absl::Status& error) {
  return IsPassingFault(error.message()) || absl::IsDeadlineExceeded(error);
}

std::string DownloadSizeText(uint64_t bytes) {
  if (bytes < (1 << 20)) return absl::StrCat(bytes >> 10, " KB");
  return absl::StrCat(bytes >> 20, ".", (bytes % (1 << 20) * 10) >> 20, " MB");
}

}  // namespace quorate::agent
