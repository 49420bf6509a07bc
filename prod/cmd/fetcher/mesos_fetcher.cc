// mesos-fetcher: fetches one URI for the agent. It reads the request from its
// standard input and writes the reason for a failure to its standard error.

#include <unistd.h>

#include <iostream>

#include "io/status_macros.h"
#include "prod/containers/fetcher/program/fetch.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/runtime/helper_version.h"

namespace quorate::prod {
namespace {

constexpr size_t kMaxRequestBytes = 1 << 20;

absl::Status Run() {
  ASSIGN_OR_RETURN(const std::string input,
                   ReadAll(STDIN_FILENO, kMaxRequestBytes));
  const absl::StatusOr<FetchRequest> request = DecodeFetchRequest(input);
  return request.ok() ? CarryOut(*request) : request.status();
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) {
  if (quorate::prod::PrintVersionIfAsked("mesos-fetcher", argc, argv)) return 0;
  if (argc > 1 || isatty(STDIN_FILENO)) {
    std::cerr
        << "mesos-fetcher is started by mesos-agent and takes no arguments\n";
    return 1;
  }
  const absl::Status status = quorate::prod::Run();
  if (!status.ok()) std::cerr << status.message() << '\n';
  return status.ok() ? 0 : 1;
}
