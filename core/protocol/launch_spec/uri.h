// Decides what a CommandInfo.URI asks the fetcher to do.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_URI_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_URI_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/fetcher.h"

namespace quorate::launch_spec {

struct FetchItem {
  std::string source;  // A URL or an absolute path.
  std::string file;    // Relative to the sandbox, and inside it.
  io::FetchTarget::Action action = io::FetchTarget::Action::kCopy;
  bool cache = false;
};

// A relative path is resolved against `frameworks_home`, and refused if that is
// empty.
absl::StatusOr<FetchItem> PlanFetch(const mesos::v1::CommandInfo::URI& uri,
                                    const std::string& frameworks_home);

// The URI without user, password and query, which may be credentials.
std::string RedactUri(absl::string_view uri);

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_URI_H_
