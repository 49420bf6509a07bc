#include "sim/frameworks/shell_node.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

class ShellProgram final : public Program {
 public:
  ShellProgram(io::Environment& environment, const shell::ShellOptions& options,
               const shell::FrameworkFactory& factory)
      : shell(environment, options) {
    if (absl::Status started = shell.Start(factory); !started.ok()) {
      environment.Exit(io::kExitFailure, started.message());
    }
  }

  shell::Shell shell;
};

}  // namespace

ShellNode::ShellNode(World& world, Network& network, Ensemble& ensemble,
                     std::string name, std::string ip,
                     shell::ShellOptions options,
                     shell::FrameworkFactory factory)
    : Node(world, network, ensemble, std::move(name), std::move(ip)),
      options_(std::move(options)),
      factory_(std::move(factory)) {
  options_.bind.ip = this->ip();
  options_.advertise = options_.bind;
  options_.hostname = this->name();
}

void ShellNode::ChangeFlags(
    const std::function<void(shell::ShellOptions&)>& change) {
  change(options_);
  NoteOtherFlags();
}

ProgramFactory ShellNode::MakeFactory() {
  return [options = options_, factory = factory_](io::Environment& process) {
    return std::make_unique<ShellProgram>(process, options, factory);
  };
}

shell::Shell* ShellNode::shell() {
  Program* const running = program();
  if (running == nullptr) return nullptr;
  return &static_cast<ShellProgram*>(running)->shell;
}

shell::Leader* ShellNode::leader() {
  return shell() == nullptr ? nullptr : shell()->leader();
}

uint64_t ShellNode::epoch() {
  return leader() == nullptr ? 0 : shell()->term()->epoch;
}

void ShellNode::Check() {
  if (on_check) on_check();
}

std::string ShellNode::Unsettled() { return unsettled ? unsettled() : ""; }

bool ShellNode::MayExit(const Process::Ended& ended) {
  return may_exit && may_exit(ended);
}

std::string ShellNode::Describe() {
  if (shell() == nullptr) return "starts";
  if (leader() != nullptr) return absl::StrCat("leads in epoch ", epoch());
  return absl::StrCat("follows ",
                      shell()->leader_address().value_or("no known leader"));
}

}  // namespace quorate::sim
