// Reads an image from the OCI image layout that a pull has written.

#ifndef QUORATE_CORE_AGENT_IMAGES_MANIFEST_H_
#define QUORATE_CORE_AGENT_IMAGES_MANIFEST_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/agent/images/image.pb.h"
#include "core/base/json/value.h"
#include "io/disk.h"

namespace quorate::agent {

// Fills in the id, the layers and the configuration. A layer that occurs
// several times is listed once, at its highest position, which gives the same
// file system. Blocks. Returns Aborted if the manifest is not valid JSON.
absl::StatusOr<StoredImage> ReadImageLayout(io::Disk& disk,
                                            const std::string& layout_directory,
                                            const std::string& blob_directory);

// Fills in what an image's configuration says.
void ReadImageConfiguration(const json::Value& document, StoredImage& image);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_MANIFEST_H_
