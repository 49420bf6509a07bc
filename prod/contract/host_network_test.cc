// Each case runs in a new network namespace, whose only link leads nowhere.

#include <sched.h>
#include <stdlib.h>

#include <cstdio>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "core/overlay/contract/host_network_contract.h"
#include "prod/containers/networks/linux_host_network.h"

namespace quorate::overlay {
namespace {

std::set<std::string> WordsFrom(const std::string& script) {
  FILE* pipe = popen(("PATH=$PATH:/usr/sbin; " + script).c_str(), "r");
  std::string output(1 << 16, '\0');
  output.resize(fread(output.data(), 1, output.size(), pipe));
  EXPECT_EQ(pclose(pipe), 0) << script;
  return absl::StrSplit(output, absl::ByAnyChar(" \n"), absl::SkipEmpty());
}

std::string NewDirectory() {
  std::string path = testing::TempDir() + "host.XXXXXX";
  EXPECT_NE(mkdtemp(path.data()), nullptr);
  return path;
}

class LinuxHost final : public ContractHost {
 public:
  LinuxHost() {
    WordsFrom(absl::Substitute(
        "ip link set lo up && ip link add wire up type veth peer name end && "
        "ip link set end up && ip address add $0/24 dev wire",
        kAddress));
  }
  ~LinuxHost() override {
    EXPECT_EQ(Run({"remove"}).status(), absl::OkStatus());
  }

  absl::StatusOr<std::string> Run(const io::HostCall& call) override {
    std::optional<absl::StatusOr<std::string>> result;
    const auto job =
        network_->Run(call, [&](const auto& output) { result = output; });
    while (!result) loop_.RunOnce();
    return *result;
  }

  void FlushRules() override { WordsFrom("nft flush ruleset"); }

  // Each datagram is a new flow, and the kernel records where it was sent.
  std::set<std::string> BackendsOf(const std::string& address) override {
    std::set<std::string> backends = WordsFrom(absl::Substitute(
        "conntrack -F 2>/dev/null; "
        "bash -c 'for _ in {1..40}; do echo >/dev/udp/$0/9; done' 2>/dev/null; "
        "conntrack -L -p udp --orig-dst $0 2>/dev/null | "
        "sed -E 's/.* src=([0-9.]+) .*/\\1/'",
        address));
    backends.erase(address);
    return backends;
  }

  std::string TunnelTo(const std::string& address) override {
    std::string hop = address;
    for (const char* step :
         {"ip route get $0 | sed -nE 's/.* via ([0-9.]+) .*/\\1/p'",
          "ip neighbour show $0 | sed -nE 's/.* lladdr (\\S+) .*/\\1/p'",
          "bridge fdb show | sed -nE 's/^$0 .* dst (\\S+) .*/\\1/p'"}) {
      const std::set<std::string> next = WordsFrom(absl::Substitute(step, hop));
      if (next.empty()) return "";
      EXPECT_EQ(next.size(), 1) << step;
      hop = *next.begin();
    }
    return hop;
  }

  std::set<std::string> Resolve(const std::string& name) override {
    return WordsFrom(absl::Substitute("dig -r +short @$0 $1", kGateway, name));
  }

 private:
  prod::EventLoop loop_;
  const std::unique_ptr<io::HostNetwork> network_ =
      prod::NewLinuxHostNetwork(&loop_, NewDirectory(), "prod");
};

std::unique_ptr<ContractHost> NewLinuxHost() {
  if (unshare(CLONE_NEWNET) != 0) return nullptr;
  return std::make_unique<LinuxHost>();
}

TEST(LinuxHostNetwork, NamesAMissingResolver) {
  if (unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "this needs root";
  prod::EventLoop loop;
  const std::string directory = NewDirectory();
  WordsFrom(absl::Substitute("echo >$0/settings", directory));
  const auto network = prod::NewLinuxHostNetwork(&loop, directory, directory);
  std::optional<absl::Status> status;
  const auto job = network->Run(
      {"resolver"}, [&](const auto& output) { status = output.status(); });
  while (!status) loop.RunOnce();
  EXPECT_EQ(status->message(),
            directory + "/mesos-resolver is missing; copy it from the release");
}

TEST(LinuxHostNetwork, AnnouncesOnlyLaterChangesOfTheRules) {
  if (unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "this needs root";
  prod::EventLoop loop;
  const auto network = prod::NewLinuxHostNetwork(&loop, NewDirectory(), "prod");
  const auto run_briefly = [&loop] {
    const io::Timer end = loop.RunAfter(std::chrono::milliseconds(20), [] {});
    loop.RunOnce();
  };
  int changes = 0;
  for (const int round : {0, 1}) {
    const auto job = network->AwaitRules([&changes] { ++changes; });
    run_briefly();
    EXPECT_EQ(changes, round);
    WordsFrom(absl::Substitute("nft add table ip test$0", round));
    run_briefly();
    run_briefly();
    EXPECT_EQ(changes, round + 1);
  }
}

}  // namespace

INSTANTIATE_TEST_SUITE_P(Prod, HostNetworkContract,
                         testing::Values(&NewLinuxHost));

}  // namespace quorate::overlay
