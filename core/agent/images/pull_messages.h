// What a framework is told about a pull.

#ifndef QUORATE_CORE_AGENT_IMAGES_PULL_MESSAGES_H_
#define QUORATE_CORE_AGENT_IMAGES_PULL_MESSAGES_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "core/agent/images/reference.h"

namespace quorate::agent {

// Names the image, and adds the cause and the remedy to the errors that
// registries commonly give. The original text comes last.
absl::Status ExplainPullError(const ImageReference& image, bool has_credentials,
                              const absl::Status& error);
// Only the cause and the remedy, or else only the original text.
std::string SummarizePullError(const ImageReference& image,
                               bool has_credentials, const absl::Status& error);

// "12.3 MB", or "45 KB" for less than a megabyte.
std::string DownloadSizeText(uint64_t bytes);

// Whether the error of a request says nothing about the image or the login.
bool IsRegistryOutage(const absl::Status& error);

// Says why a registry has not accepted a login.
std::string ExplainLoginError(const absl::Status& error);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_PULL_MESSAGES_H_
