// A Compose project has a server with a UDP port, its sidecar, and two clients.
// The administrator restarts them. Each second, every instance asks its host's
// resolver. Within a minute:
//
// * Docker's names lead to the right instances, and end at the networks.
// * A service with one replica calls from the address of its name.
// * The UDP port of each host, and a port of its own, lead to the server.
// * The sidecar runs beside the server, and has its address.

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/network/overlay/resolver/lookup.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

constexpr char kVoiceFile[] = R"(
x-common: &common {image: "registry.test/voice:1", restart: always}
networks: {back: {}}
services:
  server:
    <<: *common
    ports: ["5060:60/udp", {target: 61, published: 1883, mode: host, protocol: udp}]
    networks: {default: {}, back: {aliases: [hidden]}}
  meter: {<<: *common, network_mode: "service:server"}
  client: {<<: *common, scale: 2, deploy: {endpoint_mode: dnsrr}}
)";

class DockerNames final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    if (stack_.plan.at("names") == 0) return;
    stack_.product.remote.images["registry.test/voice:1"].command =
        "sleep 1000000";
    stack_.mesos.files["/voice/compose.yaml"] = kVoiceFile;
    ExpectSuccess(stack_.mesos.Run("deploy /voice", {.user = "admin"}),
                  Path::Rollout("/voice/"));
    deployed_ = true;
    right_at_ = now();
  }

  std::vector<Operation> Operations() override {
    return {{"names", [this](io::Random& random) {
               constexpr const char* kServices[] = {"server", "meter",
                                                    "client"};
               ExpectSuccess(
                   stack_.mesos.Run(absl::StrCat("restart --force voice/",
                                                 kServices[random.Below(3)]),
                                    {.user = "admin"}),
                   Path::Rollout("/voice/"));
               right_at_ = now();
             }}};
  }

  void Tick() override {
    if (!deployed_ || now() < next_look_) return;
    next_look_ = now() + 1s;
    const std::string fault = Deviation();
    was_right_ |= fault.empty();
    if (fault.empty()) right_at_ = now();
    if (Breaks("Docker's names work",
               Path().Marathon().Launches().App("/voice/"),
               fault.empty() ? now() : now() - 1min, now() > right_at_ + 1min))
      Fail(fault);
  }

  void CheckEnd() override {
    if (deployed_ && !was_right_) Fail("the names never worked: ", Deviation());
  }

 private:
  const KernelNetwork& KernelOf(const Instance& instance) const {
    return stack_.product.remote.kernels.at(instance.host->name());
  }
  std::string AddressOf(const Instance& instance) const {
    return KernelOf(instance).AddressOf(instance.spec.id);
  }

  // The source address of the connections from `caller` that `server` sees.
  std::string SeenAs(const Instance& caller, const Instance& server) const {
    const std::string* mark = KernelOf(caller).Find("marks", AddressOf(caller));
    const std::string* translated =
        mark == nullptr ? nullptr : KernelOf(server).Find("callers", *mark);
    return translated == nullptr ? AddressOf(caller) : *translated;
  }

  // The first address in the reply, or "".
  std::string Ask(const Instance& caller, const char* name) const {
    const overlay::Lookup lookup(
        KernelOf(caller).names(), {},
        {overlay::ParseAddress(AddressOf(caller)).value_or(0),
         EncodeQuery(1, name, overlay::RecordType::kA)});
    const auto reply = overlay::DnsMessage::Parse(lookup.reply());
    if (!reply || reply->answers.empty()) return "";
    const overlay::Address high = overlay::Uint16At(reply->answers[0], 0);
    return overlay::AddressText(high << 16 |
                                overlay::Uint16At(reply->answers[0], 2));
  }

  std::string Deviation() const {
    const auto servers = stack_.instances.Running("/voice/server");
    const auto meters = stack_.instances.Running("/voice/meter");
    const auto clients = stack_.instances.Running("/voice/client");
    if (servers.size() != 1 || meters.size() != 1 || clients.size() != 2)
      return "/voice has too few or too many instances";
    const Instance& server = *servers[0];
    const std::string address = AddressOf(server);
    if (meters[0]->host != server.host || Ask(server, "tasks.meter") != address)
      return "a sidecar is not in the namespace of its service";
    if (Ask(server, "hidden") != address)
      return "a service cannot listen on its own name";
    if (std::set{Ask(server, "voice-client-1"),
                 Ask(server, "voice-client-2")} !=
        std::set{AddressOf(*clients[0]), AddressOf(*clients[1])})
      return "the names of instances do not lead to them";
    if (const std::string listed = Ask(server, "client");
        listed != AddressOf(*clients[0]) && listed != AddressOf(*clients[1]))
      return "with dnsrr, a name does not give an instance's own address";
    if (const std::string* own = KernelOf(server).Find("ports", "udp . 1883");
        own == nullptr || *own != address + " . 61")
      return "a port with 'mode: host' does not lead to its service";
    for (const Instance* client : clients) {
      const KernelNetwork& kernel = KernelOf(*client);
      if (kernel.BackendsOf(Ask(*client, "server.voice_default")) !=
          std::set{address})
        return "the name of a service does not lead to it";
      const std::string name = Ask(*client, "server");
      if (SeenAs(server, *client) != name ||
          Ask(*client, "voice-server-1") != name)
        return "a service with one replica has two addresses";
      if (SeenAs(*client, server) != AddressOf(*client))
        return "one of several replicas does not call from its own address";
      if (!Ask(*client, "hidden").empty())
        return "a name is known outside its network";
      const std::string* target = kernel.Find("published", "5060");
      if (target == nullptr || *target != address + " . 60")
        return "a published UDP port does not lead to its service";
    }
    return "";
  }

  bool deployed_ = false;
  bool was_right_ = false;
  io::Instant right_at_;
  io::Instant next_look_;
};

}  // namespace

std::unique_ptr<Feature> NewDockerNames(Stack& stack) {
  return std::make_unique<DockerNames>(stack);
}

}  // namespace quorate::sim::stack
