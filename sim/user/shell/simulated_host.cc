#include "sim/user/shell/simulated_host.h"

#include <algorithm>
#include <utility>

#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {
namespace {

constexpr char kProgramDirectory[] = "/usr/bin/";

using Owner = std::pair<std::string, std::string>;

void SetOwnerBelow(FileSystem::Node& node,
                   const std::shared_ptr<const Owner>& owner) {
  node.user_and_group = owner;
  for (const auto& [name, child] : node.children) SetOwnerBelow(*child, owner);
}

class NoUnits final : public io::Units {
 public:
  bool IsAvailable() override { return true; }
  absl::StatusOr<std::vector<State>> States(const Names& names) override {
    return std::vector<State>(names.size());
  }
  absl::Status Start(const Names&) override { return Error(); }
  absl::Status Stop(const Names&) override { return Error(); }
  absl::Status Enable(const Names&) override { return Error(); }
  absl::Status Disable(const Names&) override { return Error(); }
  absl::Status Signal(const std::string&, bool) override { return Error(); }
  absl::StatusOr<std::string> Journal(const std::string&) override {
    return Error();
  }

 private:
  static absl::Status Error() {
    return absl::NotFoundError("this host has no units");
  }
};

}  // namespace

void SimulatedHost::SetVariable(const std::string& name,
                                const std::optional<std::string>& value) {
  variables_.erase(name);
  if (value) variables_[name] = *value;
}

int64_t SimulatedHost::ProcessId() {
  const auto& all = process_.host().processes();
  return std::ranges::find(all, &process_, &std::unique_ptr<Process>::get) -
         all.begin() + 1;
}

absl::StatusOr<FileSystem::NodePtr> SimulatedHost::NodeAt(
    const std::string& path) {
  RETURN_IF_ERROR(disk().Stat(path).status());
  return process_.host().files().Find(path, /*follow_last=*/true);
}

absl::StatusOr<std::string> SimulatedHost::ReadFile(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string whole, AbsolutePath(path));
  return disk().ReadFile(whole);
}

absl::Status SimulatedHost::WriteFile(const std::string& path,
                                      absl::string_view content,
                                      uint32_t mode) {
  ASSIGN_OR_RETURN(const auto file,
                   disk().Open(path, io::Disk::Mode::kCreateEmpty));
  RETURN_IF_ERROR(SetMode(path, mode));
  return file->Append(content);
}

absl::Status SimulatedHost::CreateFile(const std::string& path,
                                       absl::string_view content,
                                       uint32_t mode) {
  ASSIGN_OR_RETURN(const std::string whole, AbsolutePath(path));
  if (disk().Stat(whole).ok())
    return absl::AlreadyExistsError("cannot create " + path + ": File exists");
  const std::string draft = whole + ".draft";
  RETURN_IF_ERROR(WriteFile(draft, content, mode));
  ASSIGN_OR_RETURN(const auto file, disk().Open(draft, io::Disk::Mode::kRead));
  RETURN_IF_ERROR(file->Sync());
  return disk().Rename(draft, whole);
}

absl::Status SimulatedHost::ReplaceFile(const std::string& path,
                                        absl::string_view content,
                                        uint32_t mode) {
  const io::FileInfo old = disk().Stat(path).value_or(
      io::FileInfo{.mode = mode, .user = "root", .group = "root"});
  const std::string draft = path + ".draft";
  RETURN_IF_ERROR(WriteFile(draft, content, old.mode));
  RETURN_IF_ERROR(SetOwnerOfTree(draft, old.user, old.group));
  ASSIGN_OR_RETURN(const auto file, disk().Open(draft, io::Disk::Mode::kRead));
  RETURN_IF_ERROR(file->Sync());
  RETURN_IF_ERROR(disk().Rename(draft, path));
  return disk().SyncDirectory(path.substr(0, path.rfind('/') + 1));
}

absl::Status SimulatedHost::SetMode(const std::string& path, uint32_t mode) {
  ASSIGN_OR_RETURN(const auto node, NodeAt(path));
  node->mode = mode;
  return absl::OkStatus();
}

absl::Status SimulatedHost::SetGroup(const std::string& path,
                                     const std::string& group) {
  if (!groups.contains(group))
    return absl::NotFoundError("the group " + group + " does not exist");
  ASSIGN_OR_RETURN(const auto node, NodeAt(path));
  node->user_and_group = std::make_shared<const Owner>(
      node->user_and_group ? node->user_and_group->first : "root", group);
  return absl::OkStatus();
}

absl::Status SimulatedHost::SetOwnerOfTree(const std::string& path,
                                           const std::string& user,
                                           const std::string& group) {
  ASSIGN_OR_RETURN(const auto node, NodeAt(path));
  SetOwnerBelow(*node, std::make_shared<const Owner>(user, group));
  return absl::OkStatus();
}

uint32_t SimulatedHost::SetFileMask(uint32_t mask) {
  return std::exchange(static_cast<ProcessDisk&>(disk()).file_mask, mask);
}

absl::StatusOr<std::vector<io::InterfaceAddress>> SimulatedHost::Addresses() {
  return std::vector<io::InterfaceAddress>{{"lo", "127.0.0.1"},
                                           {"eth0", process_.host().ip()}};
}

absl::StatusOr<std::vector<io::HostRoute>> SimulatedHost::Routes() {
  return std::vector<io::HostRoute>{{"eth0", 10U << 24, 16}};
}

absl::StatusOr<std::string> SimulatedHost::SourceAddress(
    const io::Endpoint& server) {
  return server.ip.starts_with("127.") ? "127.0.0.1" : process_.host().ip();
}

// The simulated network has neither UDP nor a loopback address.
absl::StatusOr<std::shared_ptr<void>> SimulatedHost::HoldPort(
    const io::Endpoint& at, bool is_tcp) {
  if (!is_tcp) return nullptr;
  ASSIGN_OR_RETURN(
      std::shared_ptr<io::Acceptor> held,
      process_.network().Listen({"0.0.0.0", at.port}, [](auto&&...) {}));
  return held;
}

io::Units& SimulatedHost::units() {
  static auto& none = *new NoUnits;
  return service_manager != nullptr ? *service_manager : none;
}

absl::StatusOr<std::string> SimulatedHost::Find(const std::string& name) {
  const std::string base(absl::StripPrefix(name, kProgramDirectory));
  if (installed.contains(base)) return kProgramDirectory + base;
  return absl::NotFoundError(name + " is not installed");
}

io::Programs::Result SimulatedHost::Run(const Call& call) {
  const absl::StatusOr<std::string> path = Find(call.arguments.front());
  if (!path.ok()) return {path.status()};
  return installed.at(path->substr(path->rfind('/') + 1))(call);
}

}  // namespace quorate::sim
