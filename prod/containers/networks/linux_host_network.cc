#include "prod/containers/networks/linux_host_network.h"

#include <sys/stat.h>

#include <utility>

#include "absl/strings/ascii.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {

extern const char kHostNetworkScript[];  // The text of host_network.sh.

namespace {

constexpr size_t kMaxScriptErrorBytes = 500;

class LinuxHostNetwork final : public io::HostNetwork {
 public:
  LinuxHostNetwork(EventLoop* loop, std::string directory)
      : tools_(loop),
        directory_(std::move(directory)),
        script_(directory_ + "/host_network.sh") {}

  std::unique_ptr<io::Job> Run(const io::HostCall& call,
                               OnOutput done) override {
    if (absl::Status status = Install(); !status.ok())
      return tools_.Report(std::move(status), std::move(done));
    ToolCall tool{.arguments = {"/bin/sh", script_, call.action},
                  .input = call.input};
    tool.arguments.insert(tool.arguments.end(), call.arguments.begin(),
                          call.arguments.end());
    return tools_.Run(tool, [done = std::move(done)](const ToolResult& result) {
      if (result.status.ok()) return done(result.output);
      if (result.errors.empty()) return done(result.status);
      done(absl::UnavailableError(absl::StripAsciiWhitespace(result.errors)
                                      .substr(0, kMaxScriptErrorBytes)));
    });
  }

 private:
  absl::Status Install() {
    if (installed_) return absl::OkStatus();
    if (mkdir(directory_.c_str(), 0700) != 0 && errno != EEXIST)
      return ErrnoStatus(errno, directory_);
    RETURN_IF_ERROR(WriteFileWithMode(script_, kHostNetworkScript, 0600));
    installed_ = true;
    return absl::OkStatus();
  }

  ToolRunner tools_;
  const std::string directory_;
  const std::string script_;
  bool installed_ = false;
};

}  // namespace

std::unique_ptr<io::HostNetwork> NewLinuxHostNetwork(EventLoop* loop,
                                                     std::string directory) {
  return std::make_unique<LinuxHostNetwork>(loop, std::move(directory));
}

}  // namespace quorate::prod
