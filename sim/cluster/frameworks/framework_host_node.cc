#include "sim/cluster/frameworks/framework_host_node.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

class FrameworkHostProgram final : public Program {
 public:
  FrameworkHostProgram(io::Environment& environment,
                       const framework_host::FrameworkHostOptions& options,
                       const framework_host::FrameworkFactory& factory)
      : host(environment, options) {
    if (absl::Status started = host.Start(factory); !started.ok()) {
      environment.Exit(io::kExitFailure, started.message());
    }
  }

  framework_host::FrameworkHost host;
};

}  // namespace

FrameworkHostNode::FrameworkHostNode(
    World& world, Network& network, Ensemble& ensemble, std::string name,
    std::string ip, framework_host::FrameworkHostOptions options,
    framework_host::FrameworkFactory factory)
    : Node(world, network, ensemble, std::move(name), std::move(ip)),
      options_(std::move(options)),
      factory_(std::move(factory)) {
  options_.bind.ip = this->ip();
  options_.advertise = options_.bind;
  options_.hostname = this->name();
}

void FrameworkHostNode::ChangeFlags(
    const std::function<void(framework_host::FrameworkHostOptions&)>& change) {
  change(options_);
  NoteOtherFlags();
}

ProgramFactory FrameworkHostNode::MakeFactory() {
  return [options = options_, factory = factory_](io::Environment& process) {
    return std::make_unique<FrameworkHostProgram>(process, options, factory);
  };
}

framework_host::FrameworkHost* FrameworkHostNode::shell() {
  Program* const running = program();
  if (running == nullptr) return nullptr;
  return &static_cast<FrameworkHostProgram*>(running)->host;
}

framework_host::Leader* FrameworkHostNode::leader() {
  return shell() == nullptr ? nullptr : shell()->leader();
}

uint64_t FrameworkHostNode::epoch() {
  return leader() == nullptr ? 0 : shell()->term()->epoch;
}

void FrameworkHostNode::Check() {
  if (on_check) on_check();
  if (leader() == nullptr) return;
  if (const absl::Status status = leader()->CheckInvariants(); !status.ok())
    world().Fail(
        absl::StrCat(name(), " breaks an invariant: ", status.message()));
}

std::string FrameworkHostNode::Unsettled() {
  return unsettled ? unsettled() : "";
}

bool FrameworkHostNode::MayExit(const Process::Ended& ended) {
  return may_exit && may_exit(ended);
}

std::string FrameworkHostNode::Describe() {
  if (shell() == nullptr) return "starts";
  if (leader() != nullptr) return absl::StrCat("leads in epoch ", epoch());
  return absl::StrCat("follows ",
                      shell()->leader_address().value_or("no known leader"));
}

}  // namespace quorate::sim
