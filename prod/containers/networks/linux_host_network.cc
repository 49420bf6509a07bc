#include "prod/containers/networks/linux_host_network.h"

#include <sys/stat.h>

#include <filesystem>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "io/status_macros.h"
#include "prod/containers/networks/network_changes.h"
#include "prod/containers/networks/nftables_events.h"
#include "prod/containers/networks/nftables_reader.h"
#include "prod/containers/networks/probe_socket.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {

extern const char kHostNetworkScript[];  // The text of host_network.sh.

namespace {

constexpr size_t kMaxScriptErrorBytes = 500;

class LinuxHostNetwork final : public io::HostNetwork {
 public:
  LinuxHostNetwork(EventLoop* loop, std::string directory,
                   const std::string& launcher_dir, bool spares_udp_ports)
      : tools_(loop),
        rule_events_(loop),
        directory_(std::move(directory)),
        script_(directory_ + "/host_network.sh"),
        resolver_(std::filesystem::absolute(launcher_dir + "/mesos-resolver")),
        spares_udp_ports_(spares_udp_ports) {}

  std::unique_ptr<io::Job> Run(const io::HostCall& call,
                               OnOutput done) override {
    if (absl::Status status = Install(); !status.ok())
      return tools_.Report(std::move(status), std::move(done));
    const std::optional<std::string> inputs = changes_.InputsOf(call);
    std::optional<std::string>& passed = passed_with_[call.action];
    if (inputs && inputs == passed) {
      return tools_.Report(
          absl::OkStatus(),
          [done = std::move(done)](const auto&) { done(std::string()); });
    }
    passed.reset();
    ToolCall tool{.arguments = {"/bin/sh", script_, call.action},
                  .environment = {"RESOLVER=" + resolver_},
                  .input = call.input};
    if (spares_udp_ports_)
      tool.environment.emplace_back("SPARE_UDP_PORTS=true");
    tool.arguments.insert(tool.arguments.end(), call.arguments.begin(),
                          call.arguments.end());
    return tools_.Run(tool, [&passed, inputs,
                             done = std::move(done)](const ToolResult& result) {
      if (result.status.ok() && result.output.empty()) passed = inputs;
      if (result.status.ok()) return done(result.output);
      if (result.errors.empty()) return done(result.status);
      done(absl::UnavailableError(absl::StripAsciiWhitespace(result.errors)
                                      .substr(0, kMaxScriptErrorBytes)));
    });
  }

  void SendProbe(uint32_t address, uint32_t bytes) override {
    probes_.Send(address, bytes);
  }
  absl::StatusOr<std::vector<io::ProbeAnswer>> TakeAnswers() override {
    return probes_.TakeAnswers();
  }
  absl::StatusOr<std::vector<uint32_t>> Called(
      const std::string& table) override {
    return nftables_.Addresses(table, "called");
  }
  absl::StatusOr<uint32_t> RulesGeneration() override {
    return nftables_.Generation();
  }
  std::unique_ptr<io::Job> AwaitRules(std::function<void()> done) override {
    if (rule_events_.Subscribe()) return rule_events_.Await(std::move(done));
    // Without events, a change is possible at any time.
    return tools_.Report(absl::OkStatus(),
                         [done = std::move(done)](const auto&) { done(); });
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
  NftablesEvents rule_events_;
  ProbeSocket probes_;
  NftablesReader nftables_;
  const std::string directory_;
  const std::string script_;
  const std::string resolver_;
  const bool spares_udp_ports_;
  bool installed_ = false;
  NetworkChanges changes_{directory_, nftables_};
  // For each action, its inputs if its last run had nothing to report.
  std::map<std::string, std::optional<std::string>> passed_with_;
};

}  // namespace

std::unique_ptr<io::HostNetwork> NewLinuxHostNetwork(
    EventLoop* loop, std::string directory, const std::string& launcher_dir) {
  return NewLinuxHostNetwork(loop, std::move(directory), launcher_dir,
                             /*spares_udp_ports=*/false);
}

std::unique_ptr<io::HostNetwork> NewLinuxHostNetwork(
    EventLoop* loop, std::string directory, const std::string& launcher_dir,
    bool spares_udp_ports) {
  return std::make_unique<LinuxHostNetwork>(loop, std::move(directory),
                                            launcher_dir, spares_udp_ports);
}

}  // namespace quorate::prod
