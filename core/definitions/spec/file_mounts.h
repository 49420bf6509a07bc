// The uploaded files in a definition: external volumes of the provider "files".

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_FILE_MOUNTS_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_FILE_MOUNTS_H_

#include <map>
#include <optional>
#include <string>

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

bool IsFiles(const VolumeSpec& volume);

// The key in RunSpec::secrets, if `files` holds a secret instead of an upload.
std::optional<std::string> SecretOf(const ExternalVolume& files);

// The digests of the uploads, each with the first path at which it is mounted.
std::map<std::string, std::string> UploadsOf(const RunSpec& spec);

// The digests of the uploads whose changes an agent keeps, by their paths in
// the container.
using WritableUploads = std::map<std::string, std::string>;
WritableUploads WritableUploadsOf(const RunSpec& spec);

// Whether an instance of `spec` would continue the copy of one of `uploads`.
bool ContinuesAnyOf(const RunSpec& spec, const WritableUploads& uploads);

// Whether an instance of `after` continues files of its predecessor on the same
// agent: all of them after a restart, and writable uploads after an upgrade.
bool InheritsFiles(const RunSpec& before, const RunSpec& after);

// An upload belongs to one app, and is stored and requested under this name.
std::string UploadName(const std::string& app_id, const std::string& digest);

// Whether an upload of this size also serves the other apps of its app's group.
// Smaller ones are stored for each app, where release 3.5 looks for them.
bool IsSharedUpload(const std::string& app_id, size_t bytes);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_FILE_MOUNTS_H_
