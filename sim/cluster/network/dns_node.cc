#include "sim/cluster/network/dns_node.h"

#include <chrono>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/network/discovery/watcher.h"
#include "core/network/dns/publisher.h"

namespace quorate::sim {

class DnsNode::Bridge final : public Program, private dns::NameServer {
 public:
  Bridge(DnsNode& node, io::Environment& environment)
      : node_(node),
        environment_(environment),
        publisher_(environment.clock(), *this, {}),
        watcher_(environment.clock(), Options(),
                 [this](const discovery::Services& all) {
                   publisher_.Update(all, watcher_.info());
                 }) {
    watcher_.ReportAsNameServer(node.name() + "@" + node.ip(),
                                [this] { return publisher_.passed_barrier(); });
    publisher_.on_served = [this] { watcher_.ReportBarrier(); };
  }

 private:
  discovery::WatcherOptions Options() const {
    discovery::WatcherOptions options{.authorization = node_.authorization,
                                      .with_instances = true};
    for (const io::Endpoint& each : node_.marathons_) {
      options.marathons.push_back(
          {each.ip, each.port, &environment_.network()});
    }
    return options;
  }

  void Load(std::string zone, Done done) override {
    if (std::exchange(busy_, true)) {
      node_.world().Fail("marathon-dns has overlapped two loads");
    }
    const io::Duration delay = environment_.random().Between(
        std::chrono::milliseconds(1), std::chrono::milliseconds(100));
    timer_ = environment_.clock().RunAfter(delay, [=, this] {
      busy_ = false;
      if (Fails()) return done(absl::UnavailableError("injected"));
      node_.Serve(zone);
      done(Fails() ? absl::UnavailableError("injected") : absl::OkStatus());
    });
  }

  bool Fails() {
    return environment_.random().Fraction() < node_.failure_chance;
  }

  DnsNode& node_;
  io::Environment& environment_;
  bool busy_ = false;
  io::Timer timer_;
  dns::Publisher publisher_;
  discovery::Watcher watcher_;
};

DnsNode::DnsNode(World& world, Network& network, Ensemble& ensemble,
                 std::string name, std::string ip,
                 std::vector<io::Endpoint> marathons)
    : Node(world, network, ensemble, std::move(name), std::move(ip)),
      marathons_(std::move(marathons)) {}

ProgramFactory DnsNode::MakeFactory() {
  return [this](io::Environment& environment) {
    return std::make_unique<Bridge>(*this, environment);
  };
}

std::set<std::string> DnsNode::Addresses(const std::string& name) const {
  const auto found = addresses_.find(name);
  return found == addresses_.end() ? std::set<std::string>() : found->second;
}

std::set<io::Endpoint> DnsNode::Endpoints(const std::string& name) const {
  std::set<io::Endpoint> endpoints;
  for (auto [it, end] = services_.equal_range(name); it != end; ++it) {
    const auto& [port, target] = it->second;
    for (const std::string& ip : addresses_.at(target)) {
      endpoints.insert(io::ParseEndpoint(absl::StrCat(ip, ":", port)).value());
    }
  }
  return endpoints;
}

void DnsNode::Serve(const std::string& zone) {
  addresses_.clear();
  services_.clear();
  for (const absl::string_view line : absl::StrSplit(zone, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() == 3 && words[1] == "A") {
      addresses_[words[0]].insert(words[2]);
    } else if (words.size() == 6 && words[1] == "SRV") {
      services_.insert({words[0], {words[4], words[5]}});
    }
  }
}

}  // namespace quorate::sim
