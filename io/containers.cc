#include "io/containers.h"

#include <algorithm>
#include <csignal>

#include "absl/strings/ascii.h"
#include "io/isolation.h"

namespace quorate::io {

bool IsContainerId(absl::string_view id) {
  return !id.empty() && id.size() <= kMaxContainerIdBytes && id != "." &&
         id != ".." && std::all_of(id.begin(), id.end(), [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
         });
}

absl::Status Containers::Terminate(const std::string& id) {
  return Signal(id, SIGTERM);
}

IsolationSupport Containers::Support() {
  return {.explanation = "this container backend has no isolation"};
}

absl::Status Containers::Update(const std::string&, const ContainerLimits&) {
  return absl::UnimplementedError("this container backend has no limits");
}

absl::StatusOr<ContainerUsage> Containers::Usage(const std::string&) {
  return absl::UnimplementedError("this container backend measures no usage");
}

void Containers::MeasureDirectory(const std::string&, OnMeasured done) {
  done(absl::UnimplementedError("this container backend measures no usage"));
}

void Containers::CountInodes(const std::string&, OnMeasured done) {
  done(absl::UnimplementedError("this container backend counts no inodes"));
}

void Containers::Sockets(const std::string&, const OnSockets& done) {
  done(absl::UnimplementedError("this container backend lists no sockets"));
}

}  // namespace quorate::io
