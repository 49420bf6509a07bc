#include "prod/containers/networks/cni_networks.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/value.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {
namespace {

// Moves the calling thread into a new namespace and mounts that on `path`.
absl::Status EnterNewNamespace(const std::string& path) {
  if (unshare(CLONE_NEWNET) != 0)
    return ErrnoStatus(errno, "unshare (which needs root)");
  const UniqueFd control(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  absl::string_view("lo").copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_flags = IFF_UP;
  if (!control || ioctl(control.get(), SIOCSIFFLAGS, &request) != 0) {
    return ErrnoStatus(errno, "cannot bring up the loopback interface");
  }
  if (mount("/proc/thread-self/ns/net", path.c_str(), nullptr, MS_BIND,
            nullptr) != 0) {
    return ErrnoStatus(errno, "cannot mount " + path);
  }
  return absl::OkStatus();
}

// A plugin that fails describes the error as JSON on its standard output.
absl::StatusOr<std::string> OutputOf(const ToolResult& result) {
  if (result.status.ok()) return result.output;
  const json::Value error = json::Parse(result.output).value_or(json::Value());
  if (error["msg"].AsString().empty()) return result.status;
  const absl::string_view details = error["details"].AsString();
  return absl::UnavailableError(absl::StrCat(
      error["msg"].AsString(), details.empty() ? "" : ": ", details));
}

class CniNetworks final : public io::ContainerNetworks {
 public:
  CniNetworks(EventLoop* loop, std::vector<std::string> plugin_dirs)
      : tools_(loop), plugin_dirs_(std::move(plugin_dirs)) {}

  std::unique_ptr<io::Job> Call(const io::CniCall& call,
                                OnResult done) override {
    const std::string search_path = absl::StrJoin(plugin_dirs_, ":");
    const absl::StatusOr<std::string> plugin =
        FindTool(call.plugin, plugin_dirs_);
    if (!plugin.ok()) {
      return tools_.Report(
          absl::NotFoundError(absl::StrCat(
              "it is not in the agent's --network_cni_plugins_dir (",
              search_path,
              "); the standard plugins are in the package "
              "containernetworking-plugins")),
          std::move(done));
    }
    const bool add = call.command == io::CniCall::Command::kAdd;
    return tools_.Run(
        {.arguments = {*plugin},
         .environment = {add ? "CNI_COMMAND=ADD" : "CNI_COMMAND=DEL",
                         "CNI_CONTAINERID=" + call.container_id,
                         "CNI_NETNS=" + call.network_namespace,
                         "CNI_IFNAME=" + call.interface,
                         "CNI_PATH=" + search_path},
         .input = call.configuration},
        [done = std::move(done)](const ToolResult& result) {
          done(OutputOf(result));
        });
  }

  absl::Status CreateNamespace(const std::string& path) override {
    absl::Status status = WriteFileWithMode(path, "", 0444);
    if (status.ok())
      std::thread([&] { status = EnterNewNamespace(path); }).join();
    return status;
  }

  bool HasNamespace(const std::string& path) override {
    struct statfs info;
    return statfs(path.c_str(), &info) == 0 && info.f_type == NSFS_MAGIC;
  }

  absl::Status RemoveNamespace(const std::string& path) override {
    if (HasNamespace(path) && umount2(path.c_str(), MNT_DETACH) != 0) {
      return ErrnoStatus(errno, "cannot unmount " + path);
    }
    if (unlink(path.c_str()) != 0 && errno != ENOENT)
      return ErrnoStatus(errno, path);
    return absl::OkStatus();
  }

  absl::Status WritePublicFile(const std::string& path,
                               const std::string& content) override {
    // A running container may read the file, so it is never emptied first.
    const UniqueFd fd(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    if (!fd || fchmod(fd.get(), 0644) != 0) return ErrnoStatus(errno, path);
    RETURN_IF_ERROR(WriteAll(fd.get(), content));
    return ftruncate(fd.get(), content.size()) == 0 ? absl::OkStatus()
                                                    : ErrnoStatus(errno, path);
  }

 private:
  ToolRunner tools_;
  const std::vector<std::string> plugin_dirs_;
};

}  // namespace

std::unique_ptr<io::ContainerNetworks> NewCniNetworks(
    EventLoop* loop, std::vector<std::string> plugin_dirs) {
  return std::make_unique<CniNetworks>(loop, std::move(plugin_dirs));
}

}  // namespace quorate::prod
