#include "prod/cmd/master/docker_registry.h"

#include <arpa/inet.h>
#include <glog/logging.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod {
namespace {

constexpr uint64_t kSpareDiskBytes = uint64_t{5} << 30;
constexpr io::Duration kRegistryRestartDelay = std::chrono::seconds(2);

absl::StatusOr<uint16_t> FreeLoopbackPort() {
  const UniqueFd probe(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address = {.sin_family = AF_INET,
                         .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof(address);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (bind(probe.get(), generic, size) != 0 ||
      getsockname(probe.get(), generic, &size) != 0)
    return ErrnoStatus(errno, "cannot find a port for docker-registry");
  return ntohs(address.sin_port);
}

class DockerRegistry final : public master::RegistryProgram {
 public:
  DockerRegistry(EventLoop* loop, std::string directory)
      : loop_(*loop), tools_(loop), directory_(std::move(directory)) {}

  absl::StatusOr<Address> Start() override {
    if (server_ != nullptr) return address_;
    if (loop_.Now() < restart_at_) return last_end_;
    ASSIGN_OR_RETURN(const uint16_t port, FreeLoopbackPort());
    const std::string secret = "/" + NewSecret() + "/";
    address_ = {{"127.0.0.1", port}, secret + "v2"};
    ASSIGN_OR_RETURN(
        ToolCall call,
        Call("serve", absl::StrCat("http: {relativeurls: true, addr: '",
                                   address_.endpoint.ToString(), "', prefix: ",
                                   secret, ", secret: s", NewSecret(), "}")));
    // It logs each blob that it lacks, and a tool's output is kept in memory.
    call.arguments.insert(call.arguments.begin(),
                          {"/bin/sh", "-c", R"(exec "$@" 2>/dev/null)", "sh"});
    server_ = tools_.Run(call, [this](const ToolResult& result) {
      last_end_ = absl::UnavailableError(
          absl::StrCat("docker-registry has ended: ", result.status.message()));
      LOG(WARNING) << last_end_.message();
      restart_at_ = loop_.Now() + kRegistryRestartDelay;
      server_.reset();
    });
    return address_;
  }

  bool HasData() override {
    return server_ != nullptr || access(directory_.c_str(), F_OK) == 0;
  }

  absl::Status CheckRoom() override {
    struct statvfs disk = {};
    if (statvfs((directory_ + "/..").c_str(), &disk) != 0)
      return HasData() ? ErrnoStatus(errno, directory_) : absl::OkStatus();
    const uint64_t spare =
        std::min<uint64_t>(kSpareDiskBytes, disk.f_blocks * disk.f_frsize / 10);
    if (disk.f_bavail * disk.f_frsize >= spare) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "the master stores no images while the disk of ", directory_,
        " has less than ", spare >> 20, " MiB free; make room there"));
  }

  std::unique_ptr<io::Job> Collect(io::Job::Done done) override {
    const auto call = Call("garbage-collect", "");
    if (!call.ok()) return tools_.Report(call.status(), std::move(done));
    return tools_.Run(*call, [done = std::move(done)](const ToolResult& end) {
      done(end.status);
    });
  }

 private:
  // The configuration is the program's input, which no other user can read. It
  // enables no cache, since that would outlast a collection.
  absl::StatusOr<ToolCall> Call(const char* verb, const std::string& http) {
    const auto program = FindTool("docker-registry");
    if (!program.ok())
      return absl::FailedPreconditionError(
          "a master needs the package docker-registry to store built images; "
          "install it on each master host, or add --registry=HOST[/PATH]");
    RETURN_IF_ERROR(MakePrivateDirectory(directory_));
    // A collection fails without these.
    for (const char* name : {"blobs", "repositories"}) {
      RETURN_IF_ERROR(MakePrivateDirectory(
          absl::StrCat(directory_, "/docker/registry/v2/", name)));
    }
    return ToolCall{
        .arguments = {*program, verb, "/dev/stdin"},
        .input = absl::StrCat(
            "version: 0.1\n"
            "log: {level: error, accesslog: {disabled: true}}\n"
            "storage:\n"
            "  delete: {enabled: true}\n"
            "  maintenance: {uploadpurging: {enabled: true, age: 12h, "
            "interval: 1h, dryrun: false}}\n"
            "  filesystem: {rootdirectory: ",
            json::ToText(json::Value(directory_)), "}\n", http, "\n")};
  }

  EventLoop& loop_;
  ToolRunner tools_;
  const std::string directory_;
  Address address_;
  std::unique_ptr<io::Job> server_;
  absl::Status last_end_ = absl::UnavailableError("");
  io::Instant restart_at_;
};

}  // namespace

std::shared_ptr<master::RegistryProgram> NewDockerRegistry(
    EventLoop* loop, const std::string& directory) {
  std::error_code unused;
  return std::make_shared<DockerRegistry>(
      loop, std::filesystem::absolute(directory, unused).string());
}

}  // namespace quorate::prod
