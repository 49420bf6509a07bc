// Each case runs in a new network namespace, whose only link leads nowhere.

#include <linux/capability.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include <cstdio>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "core/network/overlay/contract/host_network_contract.h"
#include "core/network/overlay/host_plan.h"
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
  explicit LinuxHost(bool spares_udp_ports = true)
      : network_(prod::NewLinuxHostNetwork(&loop_, NewDirectory(), "prod",
                                           spares_udp_ports)) {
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
  const std::unique_ptr<io::HostNetwork> network_;
};

constexpr char kNeeds[] = "this needs root with CAP_NET_ADMIN";

// In a container, root may be able to create a namespace but not to set it up.
bool EnterNewNetwork() {
  return prctl(PR_CAPBSET_READ, CAP_NET_ADMIN) == 1 &&
         unshare(CLONE_NEWNET) == 0;
}

std::unique_ptr<ContractHost> NewLinuxHost() {
  if (!EnterNewNetwork()) return nullptr;
  return std::make_unique<LinuxHost>();
}

// A range for documentation stands in for that of the metadata service.
void WritePlan(HostPlan& plan, ContractHost& host) {
  for (io::HostCall call :
       plan.TakeAll({.tag = ContractHost::kTag,
                     .range = "10.200.0.0/14",
                     .port = 4799,
                     .address = *ParseAddress(ContractHost::kAddress),
                     .subnet = *ParseAddress("10.200.32.0"),
                     .link_mtu = 1500})) {
    absl::StrReplaceAll({{"169.254.0.0/16", "203.0.113.0/25"}}, &call.input);
    ASSERT_EQ(host.Run(call).status(), absl::OkStatus());
  }
}

prod::UniqueFd ListenOnUdpPort9() {
  prod::UniqueFd server(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const sockaddr_in at{.sin_family = AF_INET, .sin_port = htons(9)};
  EXPECT_EQ(
      bind(server.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
  return server;
}

void PublishUdpPort9(ContractHost& host) {
  Update update;
  Service& service =
      *(*update.add_changes() = EntryFor("service a")).mutable_service();
  service.set_address(*ParseAddress("10.200.0.1"));
  service.add_backends(*ParseAddress("10.200.33.2"));
  service.add_names("udp-9");
  service.add_udp_ports()->set_published(9);
  service.mutable_udp_ports(0)->set_target(9);
  HostPlan plan;
  plan.Apply(update);
  WritePlan(plan, host);
}

TEST(LinuxHostNetwork, APublishedUdpPortHidesAProgramThatIsNotSpared) {
  if (!EnterNewNetwork()) GTEST_SKIP() << kNeeds;
  LinuxHost host(/*spares_udp_ports=*/false);
  const prod::UniqueFd server = ListenOnUdpPort9();
  PublishUdpPort9(host);
  EXPECT_FALSE(host.BackendsOf(ContractHost::kAddress).empty());
  const auto said = host.Run({"firewall", {"10.200.0.0/14", "none"}});
  ASSERT_EQ(said.status(), absl::OkStatus());
  EXPECT_EQ(said->find("UDP port 9;"), said->npos) << *said;
  EXPECT_FALSE(host.BackendsOf(ContractHost::kAddress).empty());
}

TEST(LinuxHostNetwork, AProgramOfTheHostKeepsAPublishedUdpPort) {
  const auto host = NewLinuxHost();
  if (host == nullptr) GTEST_SKIP() << kNeeds;
  prod::UniqueFd server = ListenOnUdpPort9();
  PublishUdpPort9(*host);
  EXPECT_TRUE(host->BackendsOf(ContractHost::kAddress).empty());
  for (const bool listens : {false, true}) {
    server = listens ? ListenOnUdpPort9() : prod::UniqueFd();
    const auto said = host->Run({"firewall", {"10.200.0.0/14", "none"}});
    ASSERT_EQ(said.status(), absl::OkStatus());
    EXPECT_EQ(said->find("UDP port 9;") != said->npos, listens) << *said;
    EXPECT_EQ(host->BackendsOf(ContractHost::kAddress).empty(), listens);
  }
}

TEST(LinuxHostNetwork, ABridgePortMayRouteButNotToTheMetadataService) {
  const auto host = NewLinuxHost();
  if (host == nullptr) GTEST_SKIP() << kNeeds;
  HostPlan plan;
  plan.KeepFromMetadata("a", {*ParseAddress("10.9.0.2")});
  plan.GuardBridgePorts("a", {{"port2", *ParseAddress("10.9.0.2")},
                              {"port3", *ParseAddress("10.9.0.2")}});
  WritePlan(plan, *host);
  // Port N sends from 10.9.0.N. The kernel records only the flows that pass.
  const std::set<std::string> passed = WordsFrom(R"(set -e
    ip link add br0 up type bridge; ip address add 10.9.0.1/24 dev br0
    ip route add 203.0.113.0/24 dev wire
    for n in 2 3 4; do unshare --net bash -ec "
      ip link add eth0 up type veth peer name port$n netns $$
      nsenter -n -t $$ ip link set port$n master br0 up
      ip address add 10.9.0.$n/24 dev eth0; ip route add default via 10.9.0.1
      for _ in {1..100}; do
        echo >/dev/udp/203.0.113.1/9; echo >/dev/udp/203.0.113.200/9
        nsenter -n -t $$ conntrack -L -s 10.9.0.$n 2>&1 | grep -q 113.200 && break
        sleep 0.1
      done"
    done
    conntrack -L -p udp | sed -E 's/^[^=]*=10.9.0.(.) dst=203.0.113.(\S+).*/\1>\2/')");
  EXPECT_EQ(passed, (std::set<std::string>{"2>200", "3>200", "4>1", "4>200"}));
}

TEST(LinuxHostNetwork, NamesAMissingResolver) {
  if (!EnterNewNetwork()) GTEST_SKIP() << kNeeds;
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
  if (!EnterNewNetwork()) GTEST_SKIP() << kNeeds;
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
