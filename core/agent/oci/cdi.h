// Reads GPUs from the files of the Container Device Interface, such as those of
// `nvidia-ctk cdi generate`.

#ifndef QUORATE_CORE_AGENT_OCI_CDI_H_
#define QUORATE_CORE_AGENT_OCI_CDI_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/agent/oci/device_edits.h"
#include "core/base/json/value.h"
#include "io/disk.h"

namespace quorate::agent {

struct Gpu {
  std::string name;  // "nvidia.com/gpu=0"
  DeviceEdits own;
  DeviceEdits shared;  // With the other devices of its file.
};

struct CdiFiles {
  // A device in a later directory replaces one of the same name.
  std::vector<std::string> directories;
  // Returns the document with its scalars as they were written.
  std::function<absl::StatusOr<json::Value>(absl::string_view)> parse_yaml;
};

// Returns the devices of all kinds VENDOR/gpu, ordered by name. Vendors list a
// GPU under several names and in groups such as "all"; here it appears once.
// InvalidArgument, with the file, for one above 4 MiB or a malformed one, and
// for an edit that cannot be carried out.
absl::StatusOr<std::vector<Gpu>> ReadGpus(io::Disk& disk,
                                          const CdiFiles& files);

// Adds what `to` does not have yet.
void MergeEdits(const DeviceEdits& from, DeviceEdits& to);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_CDI_H_
