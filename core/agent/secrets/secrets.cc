#include "core/agent/secrets/secrets.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::Secret;

absl::StatusOr<std::string> Read(io::Disk& disk, const std::string& directory,
                                 const std::string& name) {
  if (directory.empty()) {
    return absl::FailedPreconditionError(
        "the agent was started without --secrets_dir");
  }
  const absl::StatusOr<std::string> root = disk.RealPath(directory);
  if (!root.ok()) return root.status();
  // One answer for both cases, so that a task cannot probe the agent's files.
  const absl::Status missing =
      absl::NotFoundError("there is no such file below --secrets_dir");
  if (absl::StrContains(name, '\0')) return missing;
  const auto path = disk.RealPath(absl::StrCat(*root, "/", name));
  if (!path.ok() ||
      !absl::StartsWith(*path,
                        absl::StrCat(absl::StripSuffix(*root, "/"), "/"))) {
    return missing;
  }
  const auto file = disk.OpenReal(*path);
  if (!file.ok()) return file.status();
  std::string content;
  RETURN_IF_ERROR((*file)->ReadAt(0, kMaxSecretBytes + 1, &content));
  if (content.size() > kMaxSecretBytes) {
    return absl::OutOfRangeError("the file is larger than 1 MiB");
  }
  return content;
}

}  // namespace

void SecretReferences::Add(Secret& secret, bool is_variable) {
  if (secret.has_reference()) references_.push_back({&secret, is_variable});
}

void SecretReferences::Add(mesos::v1::CommandInfo& command) {
  if (!command.has_environment()) return;
  for (auto& variable : *command.mutable_environment()->mutable_variables()) {
    if (variable.has_secret()) Add(*variable.mutable_secret(), true);
  }
}

void SecretReferences::Add(mesos::v1::ContainerInfo& container) {
  for (mesos::v1::Volume& volume : *container.mutable_volumes()) {
    if (!volume.source().has_secret()) continue;
    Add(*volume.mutable_source()->mutable_secret(), false);
  }
  if (container.mesos().image().docker().has_config()) {
    auto& image = *container.mutable_mesos()->mutable_image();
    Add(*image.mutable_docker()->mutable_config(), false);
  }
}

absl::Status SecretReferences::Resolve(io::Disk& disk,
                                       const std::string& secrets_dir) const {
  for (const auto& [secret, is_variable] : references_) {
    std::string name = secret->reference().name();
    if (secret->reference().has_key()) {
      absl::StrAppend(&name, "/", secret->reference().key());
    }
    absl::StatusOr<std::string> content = Read(disk, secrets_dir, name);
    if (content.ok() && is_variable && absl::StrContains(*content, '\0')) {
      content = absl::InvalidArgumentError(
          "an environment variable cannot hold a NUL byte");
    }
    if (!content.ok()) {
      return absl::Status(content.status().code(),
                          absl::StrCat("cannot resolve secret '", name,
                                       "': ", content.status().message()));
    }
    secret->Clear();
    secret->set_type(Secret::VALUE);
    secret->mutable_value()->set_data(*std::move(content));
  }
  return absl::OkStatus();
}

}  // namespace quorate::agent
