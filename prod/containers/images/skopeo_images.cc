#include "prod/containers/images/skopeo_images.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/base/outside_call.h"
#include "core/protocol/wire/built_images.h"
#include "io/status_macros.h"
#include "prod/containers/images/copy_layers.h"
#include "prod/containers/images/implied_directories.h"
#include "prod/containers/images/overlay.h"
#include "prod/containers/images/unpack/whiteouts.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

// Go's runtime writes a few bytes to itself even while it is idle.
constexpr uint64_t kMinProgressBytes = 512;

// skopeo prints its progress only on a terminal. Nearly all that it writes is
// the blobs that it receives.
ToolCall::OnWritten ProgressOf(std::function<void(uint64_t)> on_progress) {
  if (on_progress == nullptr) return nullptr;
  return [on_progress = std::move(on_progress),
          reported = std::make_shared<uint64_t>(0)](
             const absl::StatusOr<uint64_t>& written) {
    // If the kernel does not count, a pull must not seem to have stalled.
    if (written.ok() && *written < *reported + kMinProgressBytes) return;
    on_progress(*reported = written.value_or(*reported));
  };
}

// skopeo waits for a rate limit as long as the registry asks, and says so only
// in its debug log. The caller's time limit would then hide the cause.
ToolCall WatchingRateLimit(ToolCall call) {
  constexpr double kLongestPauseSeconds = 10;
  call.arguments.insert(call.arguments.begin() + 1, "--debug");
  call.check_errors = [](absl::string_view log) {
    constexpr absl::string_view kPause = ": sleeping for ";
    const size_t at = log.rfind(kPause);
    if (at == log.npos || !IsRateLimit(log)) return absl::OkStatus();
    log.remove_prefix(at + kPause.size());
    double seconds = 0;
    return absl::SimpleAtod(log.substr(0, log.find(' ')), &seconds) &&
                   seconds > kLongestPauseSeconds
               ? absl::ResourceExhaustedError("status 429: too many requests")
               : absl::OkStatus();
  };
  return call;
}

// The debug log may have signed URLs, so only a fatal line is passed on.
absl::Status SkopeoStatus(const ToolResult& result) {
  if (result.status.ok() || absl::IsResourceExhausted(result.status))
    return result.status;
  if (absl::StrContains(result.errors, "level=fatal"))
    return WithLoggedMessage(result.status, result.errors);
  return absl::StrContains(result.status.message(), "level=debug")
             ? absl::UnavailableError("skopeo has crashed")
             : result.status;
}

// A container that runs may delete a file while it is being copied.
absl::Status TakeOverFiles(const std::string& from, const std::string& to,
                           bool in_use) {
  if (!in_use) return PosixDisk().Rename(from, to);
  constexpr int kAttempts = 3;
  absl::Status copied;
  for (int i = 0; i < kAttempts; ++i) {
    RETURN_IF_ERROR(PosixDisk().MakeDirectories(to));
    copied = CopyDirectory(from, to);
    if (copied.ok()) break;
    RETURN_IF_ERROR(PosixDisk().RemoveTree(to));
  }
  return copied;
}

absl::Status SyncFileSystemOf(const std::string& directory) {
  const UniqueFd fd(open(directory.c_str(), O_DIRECTORY | O_CLOEXEC));
  return fd && syncfs(fd.get()) == 0 ? absl::OkStatus()
                                     : ErrnoStatus(errno, directory);
}

// skopeo insists on storing a login that it has checked. It gets a private
// directory in memory, which goes with the job.
struct LoginJob final : io::Job {
  ~LoginJob() override {
    tool.reset();
    const absl::Status removed = PosixDisk().RemoveTree(directory);
    LOG_IF(ERROR, !removed.ok()) << removed;
  }

  std::string directory;
  std::unique_ptr<io::Job> tool;
};

// A built image comes from the master that its login names.
absl::StatusOr<io::PullSpec> Routed(io::PullSpec spec) {
  if (!spec.reference.starts_with(absl::StrCat(wire::kBuiltRegistry, "/")))
    return spec;
  const json::Value config =
      json::Parse(spec.credentials).value_or(json::Value());
  const auto login = crypto::ParseBasicAuthorization(absl::StrCat(
      "Basic ", config["auths"][wire::kBuiltRegistry]["auth"].AsString()));
  if (!login)
    return absl::PermissionDeniedError(
        "a built image is named by its digest, and runs only for the team of "
        "its project");
  absl::string_view master = login->secret;
  master = master.substr(0, master.find(' '));
  spec.insecure = absl::ConsumePrefix(&master, "http://");
  absl::ConsumePrefix(&master, "https://");
  spec.reference.replace(0, sizeof(wire::kBuiltRegistry) - 1,
                         std::string(master));
  absl::StrReplaceAll({{wire::kBuiltRegistry, master}}, &spec.credentials);
  return spec;
}

class SkopeoImages final : public io::Images {
 public:
  SkopeoImages(EventLoop* loop, std::string unpacker, std::string ca_file)
      : tools_(loop),
        unpacker_(std::move(unpacker)),
        ca_file_(std::move(ca_file)) {}

  absl::Status CheckAvailable() override {
    if (geteuid() != 0)
      return absl::PermissionDeniedError("it does not run as root");
    const absl::Status skopeo = FindTool("skopeo").status();
    return skopeo.ok() ? FindTool(unpacker_).status() : skopeo;
  }

  std::unique_ptr<io::Job> Pull(const io::PullSpec& given,
                                io::Job::Done done) override {
    const absl::StatusOr<io::PullSpec> routed = Routed(given);
    if (!routed.ok()) return tools_.Report(routed.status(), std::move(done));
    const io::PullSpec& spec = *routed;
    const absl::StatusOr<std::string> skopeo = FindTool("skopeo");
    if (!skopeo.ok()) return tools_.Report(skopeo.status(), std::move(done));
    // Signatures are checked against the machine's policy, but an OCI layout
    // cannot store them.
    ToolCall call{
        .arguments = {*skopeo, "copy", "--quiet", "--remove-signatures",
                      "--dest-oci-accept-uncompressed-layers",
                      "--dest-shared-blob-dir=" + spec.blob_directory,
                      spec.credentials.empty() ? "--src-no-creds"
                                               : "--src-authfile=/dev/stdin"},
        .input = spec.credentials,
        .directory = spec.layout_directory,
        .on_written = ProgressOf(spec.on_progress)};
    if (spec.reference != given.reference) TrustMasters(call);
    if (spec.keep_digest) call.arguments.push_back("--preserve-digests");
    if (spec.insecure) call.arguments.push_back("--src-tls-verify=false");
    call.arguments.push_back("docker://" + spec.reference);
    call.arguments.push_back("oci:.:image");
    return tools_.Run(WatchingRateLimit(call),
                      [done = std::move(done)](const ToolResult& result) {
                        done(SkopeoStatus(result));
                      });
  }

  std::string Architecture() override {
    utsname host = {};
    uname(&host);
    const std::string machine = host.machine;
    if (machine == "x86_64") return "amd64";
    return machine == "aarch64" ? "arm64" : machine;
  }

  std::unique_ptr<io::Job> Inspect(const io::PullSpec& given, Document document,
                                   const OnDocument& done) override {
    const absl::StatusOr<io::PullSpec> routed = Routed(given);
    if (!routed.ok()) return tools_.Report(routed.status(), done);
    const io::PullSpec& spec = *routed;
    const absl::StatusOr<std::string> skopeo = FindTool("skopeo");
    if (!skopeo.ok()) return tools_.Report(skopeo.status(), done);
    ToolCall call{
        .arguments = {*skopeo, "inspect", "--raw",
                      spec.credentials.empty() ? "--no-creds"
                                               : "--authfile=/dev/stdin"},
        .input = spec.credentials};
    if (spec.reference != given.reference) TrustMasters(call);
    if (document == Document::kConfiguration)
      call.arguments.push_back("--config");
    if (spec.insecure) call.arguments.push_back("--tls-verify=false");
    call.arguments.push_back("docker://" + spec.reference);
    return tools_.Run(WatchingRateLimit(call),
                      [done](const ToolResult& result) {
                        if (result.status.ok()) return done(result.output);
                        done(SkopeoStatus(result));
                      });
  }

  std::unique_ptr<io::Job> CheckLogin(const Login& login,
                                      const io::Job::Done& done) override {
    const absl::StatusOr<std::string> skopeo = FindTool("skopeo");
    if (!skopeo.ok()) return tools_.Report(skopeo.status(), done);
    std::string directory = "/dev/shm/mesos-login.XXXXXX";
    if (mkdtemp(directory.data()) == nullptr)
      return tools_.Report(ErrnoStatus(errno, directory), done);
    auto job = std::make_unique<LoginJob>();
    job->directory = directory;
    ToolCall call{.arguments = {*skopeo, "login", "--username=" + login.user,
                                "--password-stdin",
                                "--authfile=" + directory + "/auth.json"},
                  .input = login.password};
    if (login.insecure) call.arguments.push_back("--tls-verify=false");
    call.arguments.insert(call.arguments.end(), {"--", login.registry});
    job->tool = tools_.Run(
        WatchingRateLimit(call),
        [done](const ToolResult& result) { done(SkopeoStatus(result)); });
    return job;
  }

  std::unique_ptr<io::Job> Unpack(const std::string& blob,
                                  const std::string& directory,
                                  io::Job::Done done) override {
    return tools_.Run({.arguments = {unpacker_, blob, directory}},
                      [done = std::move(done)](const ToolResult& result) {
                        done(result.status);
                      });
  }

  absl::Status MakePrivateDirectory(const std::string& path) override {
    return prod::MakePrivateDirectory(path);
  }

  absl::Status MountRoot(const std::vector<std::string>& layers,
                         const std::string& bundle) override {
    RETURN_IF_ERROR(IsOnOverlay(bundle) || IsOnOverlay(layers.front())
                        ? CopyLayers(layers, bundle + "/rootfs")
                        : MountOverlay(layers, bundle));
    return RestoreImpliedDirectories(layers, bundle + "/rootfs");
  }

  absl::Status MountLastingRoot(const std::vector<std::string>& layers,
                                const std::string& bundle,
                                const std::string& previous,
                                bool in_use) override {
    const bool is_copy = IsOnOverlay(bundle) || IsOnOverlay(layers.front());
    const char* files = is_copy ? "/rootfs" : io::kRootChangesDirectory;
    bool inherits = !previous.empty();
    if (inherits) {
      const absl::Status taken =
          TakeOverFiles(previous + files, bundle + files, in_use);
      inherits = taken.ok();
      LOG_IF(WARNING, !inherits)
          << bundle << " starts with only the files of its image: " << taken;
    }
    if (is_copy && !inherits)
      RETURN_IF_ERROR(CopyLayers(layers, bundle + files));
    if (inherits ? in_use : is_copy) RETURN_IF_ERROR(SyncFileSystemOf(bundle));
    if (!is_copy) RETURN_IF_ERROR(MountLastingOverlay(layers, bundle));
    return inherits ? absl::OkStatus()
                    : RestoreImpliedDirectories(layers, bundle + "/rootfs");
  }

  absl::Status UnmountRoot(const std::string& bundle) override {
    return UnmountOverlay(bundle);
  }

 private:
  void TrustMasters(ToolCall& call) const {
    call.environment.emplace_back("NO_PROXY=*");
    if (!ca_file_.empty())
      call.environment.push_back("SSL_CERT_FILE=" + ca_file_);
  }

  ToolRunner tools_;
  const std::string unpacker_;
  const std::string ca_file_;
};

}  // namespace

std::unique_ptr<io::Images> NewSkopeoImages(EventLoop* loop,
                                            const std::string& launcher_dir) {
  return NewSkopeoImages(loop, launcher_dir, "");
}

std::unique_ptr<io::Images> NewSkopeoImages(EventLoop* loop,
                                            const std::string& launcher_dir,
                                            const std::string& ca_file) {
  return std::make_unique<SkopeoImages>(loop, launcher_dir + "/mesos-unpack",
                                        ca_file);
}

}  // namespace quorate::prod
