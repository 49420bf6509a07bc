// Founds or joins a cluster as `mesos init` and `mesos join` do, but changes
// nothing on this machine. It prints the host's files and flags as JSON.
//
//   host_tool DIRECTORY NAME IP (LIFETIME_SECONDS | TOKEN)

#include <chrono>
#include <iostream>
#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "core/base/json/copy.h"
#include "core/security/founding/joined_host.h"
#include "io/status_macros.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/platform/security/certificates.h"
#include "prod/platform/security/trust.h"
#include "prod/program.h"

namespace quorate::prod {
namespace {

absl::StatusOr<hosts::Files> FilesOf(const char* name, const char* ip,
                                     const char* word) {
  EventLoop loop;
  Environment environment(&loop, {});
  ASSIGN_OR_RETURN(
      const auto identity,
      hosts::Identity::New(OpenSslPki(), environment.random(), name, ip));
  if (int seconds = 0; absl::SimpleAtoi(word, &seconds)) {
    return founding::FoundCluster(OpenSslPki(), environment.random(), identity,
                                  loop.WallNow(),
                                  std::chrono::seconds(seconds));
  }
  ASSIGN_OR_RETURN(const auto token, hosts::ParseJoinToken(word));
  hosts::Joiner joiner(loop, TlsTrust(loop, environment.network()), token);
  std::optional<absl::StatusOr<hosts::Joiner::Joined>> joined;
  joiner.Join(identity, [&joined](const auto& result) { joined = result; });
  while (!joined) loop.RunOnce();
  if (!joined->ok()) return joined->status();
  return (*joined)->files;
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) {
  using namespace quorate;
  if (argc != 5) prod::FailUsage("host_tool", "expected four arguments");
  const auto files = prod::FilesOf(argv[2], argv[3], argv[4]);
  if (!files.ok()) prod::FailUsage("host_tool", files.status().message());
  std::string text;
  json::JsonWriter writer(&text);
  json::CopyJson(hosts::StringsJson(*files), writer.StartObject().Key("files"));
  for (const auto& [program, flags] :
       founding::JoinedHostFlags(argv[1], hosts::Role::kMaster)) {
    json::WriteStrings(flags, writer.Key(program));
  }
  writer.EndObject();
  std::cout << text << "\n";
}
