#include "core/agent/networks/network_files.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "io/status_macros.h"
#include "sim/world/process_disk.h"

namespace quorate::agent {
namespace {

constexpr char kHosts[] = "/run/networks/c/hosts";

// Writes in place, as the real backend does.
class InPlaceBackend final : public io::ContainerNetworks {
 public:
  explicit InPlaceBackend(io::Disk& disk) : disk_(disk) {}

  std::unique_ptr<io::Job> Call(const io::CniCall&, OnResult) override {
    return nullptr;
  }
  absl::Status CreateNamespace(const std::string&) override { return {}; }
  bool HasNamespace(const std::string&) override { return true; }
  absl::Status RemoveNamespace(const std::string&) override { return {}; }
  absl::Status WritePublicFile(const std::string& path,
                               const std::string& content) override {
    ASSIGN_OR_RETURN(const auto file,
                     disk_.Open(path, io::Disk::Mode::kCreate));
    RETURN_IF_ERROR(file->WriteAt(0, content));
    return file->Truncate(content.size());
  }

 private:
  io::Disk& disk_;
};

TEST(NetworkFiles, AFullDiskLeavesTheFormerHostsFile) {
  sim::FileSystem files;
  sim::ProcessDisk disk(
      files, [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  InPlaceBackend backend(disk);
  const NetworkFiles network(backend, {.runtime_dir = "/run"});
  // The container has appended the last line.
  const std::string before =
      "10.0.0.2 web\n" + AliasLine("10.0.0.3", {"db"}) + "10.9.9.9 own\n";
  ASSERT_TRUE(disk.MakeDirectories("/run/networks/c").ok());
  ASSERT_TRUE(backend.WritePublicFile(kHosts, before).ok());
  const std::string aliases =
      AliasLine("10.0.0.3", {"db"}) + AliasLine("10.0.0.4", {"cache"});

  files.capacity = files.used() + 12;
  EXPECT_TRUE(
      absl::IsResourceExhausted(network.UpdateAliases(disk, "c", aliases)));
  EXPECT_EQ(disk.ReadFile(kHosts).value(), before);

  files.capacity = 0;
  EXPECT_TRUE(network.UpdateAliases(disk, "c", aliases).ok());
  EXPECT_EQ(disk.ReadFile(kHosts).value(),
            "10.0.0.2 web\n10.9.9.9 own\n" + aliases);
}

}  // namespace
}  // namespace quorate::agent
