// A simulated machine that runs one instance of a framework in a shell::Shell.

#ifndef QUORATE_SIM_FRAMEWORKS_SHELL_NODE_H_
#define QUORATE_SIM_FRAMEWORKS_SHELL_NODE_H_

#include <cstdint>
#include <functional>
#include <string>

#include "core/shell/shell.h"
#include "sim/cluster/node.h"

namespace quorate::sim {

class ShellNode final : public Node {
 public:
  // Fills in the IP addresses and the host name of `options`; the port is that
  // of `options.bind`.
  ShellNode(World& world, Network& network, Ensemble& ensemble,
            std::string name, std::string ip, shell::ShellOptions options,
            shell::FrameworkFactory factory);

  const io::Endpoint& address() const { return options_.advertise; }
  const shell::ShellOptions& options() const { return options_; }
  // Takes effect at the next start.
  void ChangeFlags(const std::function<void(shell::ShellOptions&)>& change);

  // Null while the program does not run.
  shell::Shell* shell();
  // Null unless the instance believes that it leads.
  shell::Leader* leader();
  // 0 unless the instance believes that it leads.
  uint64_t epoch();

  // The hooks of Node. A scenario that sets them must not let them outlive
  // what they refer to.
  std::function<void()> on_check;
  std::function<std::string()> unsettled;
  std::function<bool(const Process::Ended&)> may_exit;

  void Check() override;
  std::string Unsettled() override;
  bool MayExit(const Process::Ended& ended) override;
  std::string Describe() override;

 private:
  ProgramFactory MakeFactory() override;

  shell::ShellOptions options_;
  const shell::FrameworkFactory factory_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_FRAMEWORKS_SHELL_NODE_H_
