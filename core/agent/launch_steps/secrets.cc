#include "core/agent/launch_steps/secrets.h"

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
        "the agent was started without --secrets_dir, and no master has sent "
        "it a stored secret of this name");
  }
  ASSIGN_OR_RETURN(const std::string root, disk.RealPath(directory));
  // One answer for both cases, so that a task cannot probe the agent's files.
  const absl::Status missing =
      absl::NotFoundError("there is no such file below --secrets_dir");
  if (absl::StrContains(name, '\0')) return missing;
  const auto path = disk.RealPath(absl::StrCat(root, "/", name));
  if (!path.ok() ||
      !absl::StartsWith(*path,
                        absl::StrCat(absl::StripSuffix(root, "/"), "/"))) {
    return missing;
  }
  ASSIGN_OR_RETURN(const auto file, disk.OpenReal(*path));
  std::string content;
  RETURN_IF_ERROR(file->ReadAt(0, kMaxSecretBytes + 1, &content));
  if (content.size() > kMaxSecretBytes) {
    return absl::OutOfRangeError("the file is larger than 1 MiB");
  }
  return content;
}

std::string NameOf(const Secret& secret) {
  const Secret::Reference& reference = secret.reference();
  return reference.has_key()
             ? absl::StrCat(reference.name(), "/", reference.key())
             : reference.name();
}

absl::StatusOr<std::string> ValueOf(io::Disk& disk,
                                    const std::string& directory,
                                    const StoredSecrets& stored,
                                    const std::string& name) {
  const auto found = stored.find(name);
  if (found == stored.end()) return Read(disk, directory, name);
  const wire::StoredSecret& answer = found->second;
  if (answer.has_value()) return answer.value();
  if (answer.has_error()) return absl::FailedPreconditionError(answer.error());
  if (directory.empty()) return absl::NotFoundError(answer.absence());
  absl::StatusOr<std::string> content = Read(disk, directory, name);
  if (!absl::IsNotFound(content.status())) return content;
  return absl::NotFoundError(
      absl::StrCat(content.status().message(), ", and ", answer.absence()));
}

}  // namespace

void SecretReferences::Add(Secret& secret, Use use) {
  if (secret.has_reference()) references_.push_back({&secret, use});
}

void SecretReferences::Add(mesos::v1::CommandInfo& command) {
  if (!command.has_environment()) return;
  for (auto& variable : *command.mutable_environment()->mutable_variables()) {
    if (variable.has_secret()) Add(*variable.mutable_secret(), Use::kVariable);
  }
}

void SecretReferences::Add(mesos::v1::ContainerInfo& container) {
  for (mesos::v1::Volume& volume : *container.mutable_volumes()) {
    if (!volume.source().has_secret()) continue;
    Add(*volume.mutable_source()->mutable_secret(), Use::kVolume);
  }
  if (container.mesos().image().docker().has_config()) {
    auto& image = *container.mutable_mesos()->mutable_image();
    Add(*image.mutable_docker()->mutable_config(), Use::kImagePull);
  }
}

std::string SecretReferences::FirstWrittenOut(const StoredSecrets& stored,
                                              bool has_image) const {
  for (const auto& [secret, use] : references_) {
    const auto found = stored.find(NameOf(*secret));
    if (found != stored.end() && found->second.has_value() &&
        (use == Use::kVolume || (use == Use::kVariable && has_image))) {
      return found->first;
    }
  }
  return "";
}

absl::Status SecretReferences::Resolve(io::Disk& disk,
                                       const std::string& secrets_dir,
                                       const StoredSecrets& stored) const {
  for (const auto& [secret, use] : references_) {
    const std::string name = NameOf(*secret);
    absl::StatusOr<std::string> content =
        ValueOf(disk, secrets_dir, stored, name);
    if (content.ok() && use == Use::kVariable &&
        absl::StrContains(*content, '\0')) {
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
