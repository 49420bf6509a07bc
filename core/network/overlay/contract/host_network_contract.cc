#include "core/network/overlay/contract/host_network_contract.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "core/network/overlay/host_plan.h"

namespace quorate::overlay {
namespace {

using Texts = std::set<std::string>;

constexpr char kService[] = "10.200.0.1";
constexpr char kFullName[] = "web.shop.quorate.internal.";
constexpr char kPeer[] = "192.0.2.2";
constexpr char kFirst[] = "10.200.33.2";  // Both are tasks of the peer.
constexpr char kSecond[] = "10.200.33.3";

Address Number(const std::string& text) { return ParseAddress(text).value(); }

// Makes the calls of an agent.
class Configurer {
 public:
  explicit Configurer(ContractHost& host) : host_(host) {
    SetPeer(kPeer);
    SetBackends({kFirst});
  }

  // An empty address removes the peer.
  void SetPeer(const std::string& address) {
    Entry entry = EntryFor(absl::StrCat(kHostPrefix, "peer"));
    if (!address.empty()) {
      entry.mutable_host()->set_subnet(SubnetOf(Number(kFirst)));
      entry.mutable_host()->set_address(Number(address));
    }
    Apply(entry);
  }
  void SetBackends(const Texts& backends) {
    Entry entry = EntryFor(kServiceKey);
    Service& service = *entry.mutable_service();
    service.set_address(Number(kService));
    service.add_names("web.shop");
    for (const std::string& each : backends) service.add_backends(Number(each));
    Apply(entry);
  }
  void RemoveService() { Apply(EntryFor(kServiceKey)); }

  absl::Status WriteAll() { return Write(plan_.TakeAll(config_)); }
  absl::Status WriteChanges() { return Write(plan_.TakeChanges(config_)); }
  // Each line is a command of nft, such as "add", followed by a set and its
  // element.
  absl::Status WriteElements(
      const std::vector<std::pair<std::string, std::string>>& lines) {
    std::string input;
    for (const auto& [verb, rest] : lines)
      absl::StrAppend(&input, verb, " element ip ", config_.table(), " ", rest,
                      "\n");
    return Write({{"rules", {}, input}});
  }

 private:
  static constexpr char kServiceKey[] = "service marathon /shop/web";

  void Apply(const Entry& entry) {
    Update update;
    *update.add_changes() = entry;
    plan_.Apply(update);
  }
  absl::Status Write(const std::vector<io::HostCall>& calls) {
    for (const io::HostCall& call : calls) {
      if (const auto output = host_.Run(call); !output.ok())
        return output.status();
    }
    return absl::OkStatus();
  }

  ContractHost& host_;
  const HostConfig config_{.tag = ContractHost::kTag,
                           .range = "10.200.0.0/14",
                           .port = 4799,
                           .address = Number(ContractHost::kAddress),
                           .subnet = SubnetOf(Number(ContractHost::kGateway)),
                           .link_mtu = 1500,
                           .key_file = "unused"};
  HostPlan plan_;
};

}  // namespace

TEST_P(HostNetworkContract, AServiceFollowsItsBackends) {
  Configurer agent(*host_);
  ASSERT_EQ(agent.WriteAll(), absl::OkStatus());
  EXPECT_EQ(host_->Resolve(kFullName), Texts{kService});
  for (const Texts& backends :
       {Texts{kFirst}, Texts{kFirst, kSecond}, Texts{kSecond}, Texts{}}) {
    agent.SetBackends(backends);
    ASSERT_EQ(agent.WriteChanges(), absl::OkStatus());
    EXPECT_EQ(host_->BackendsOf(kService), backends);
  }
  agent.RemoveService();
  ASSERT_EQ(agent.WriteChanges(), absl::OkStatus());
  EXPECT_EQ(host_->Resolve(kFullName), Texts());
}

TEST_P(HostNetworkContract, ATunnelFollowsItsPeer) {
  Configurer agent(*host_);
  ASSERT_EQ(agent.WriteAll(), absl::OkStatus());
  EXPECT_EQ(host_->TunnelTo(kFirst), kPeer);
  EXPECT_EQ(host_->TunnelTo("10.200.34.2"), "");
  for (const char* address : {"192.0.2.3", "", kPeer}) {
    agent.SetPeer(address);
    ASSERT_EQ(agent.WriteChanges(), absl::OkStatus());
    EXPECT_EQ(host_->TunnelTo(kFirst), address);
  }
}

TEST_P(HostNetworkContract, FlushedRulesAreNoticedAndOnlyWrittenAsAWhole) {
  Configurer agent(*host_);
  ASSERT_EQ(agent.WriteAll(), absl::OkStatus());
  EXPECT_EQ(host_->Run({"check"}).status(), absl::OkStatus());
  host_->FlushRules();
  EXPECT_FALSE(host_->Run({"check"}).ok());
  EXPECT_EQ(host_->BackendsOf(kService), Texts());
  EXPECT_EQ(host_->TunnelTo(kFirst), kPeer);
  agent.SetBackends({kSecond});
  EXPECT_FALSE(agent.WriteChanges().ok());
  ASSERT_EQ(agent.WriteAll(), absl::OkStatus());
  EXPECT_EQ(host_->Run({"check"}).status(), absl::OkStatus());
  EXPECT_EQ(host_->BackendsOf(kService), Texts{kSecond});
}

TEST_P(HostNetworkContract, RulesChangeAllOrNothing) {
  Configurer agent(*host_);
  ASSERT_EQ(agent.WriteAll(), absl::OkStatus());
  const std::string slot = absl::StrCat("backends { ", kService, " . 0");
  const std::string first = absl::StrCat(slot, " : ", kFirst, " }");
  const std::string second = absl::StrCat(slot, " : ", kSecond, " }");
  EXPECT_EQ(agent.WriteElements({{"add", first}}), absl::OkStatus());
  EXPECT_FALSE(agent.WriteElements({{"add", second}}).ok());
  EXPECT_FALSE(agent
                   .WriteElements({{"delete", slot + " }"},
                                   {"add", second},
                                   {"delete", "serving { 10.200.32.9 }"}})
                   .ok());
  EXPECT_EQ(host_->BackendsOf(kService), Texts{kFirst});
}

TEST_P(HostNetworkContract, AMissingRouteCannotBeDeleted) {
  ASSERT_EQ(Configurer(*host_).WriteAll(), absl::OkStatus());
  const io::HostCall call{
      "routes", {}, "route del 10.200.33.0/24 dev quorate4799\n"};
  EXPECT_EQ(host_->Run(call).status(), absl::OkStatus());
  EXPECT_EQ(host_->TunnelTo(kFirst), "");
  EXPECT_FALSE(host_->Run(call).ok());
}

TEST_P(HostNetworkContract, ANewAgentReplacesTheServicesOfTheFormerOne) {
  ASSERT_EQ(Configurer(*host_).WriteAll(), absl::OkStatus());
  Configurer next(*host_);
  next.RemoveService();
  ASSERT_EQ(next.WriteAll(), absl::OkStatus());
  EXPECT_EQ(host_->BackendsOf(kService), Texts());
  EXPECT_EQ(host_->Resolve(kFullName), Texts());
  EXPECT_FALSE(host_->Run({"no_such_action"}).ok());
}

}  // namespace quorate::overlay
