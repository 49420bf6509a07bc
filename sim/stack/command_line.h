// The commands of `mesos`, on a host without faults. They use the command
// line's own logic from core/cli and core/marathon/client, and each one runs
// the world until it exits.

#ifndef QUORATE_SIM_STACK_COMMAND_LINE_H_
#define QUORATE_SIM_STACK_COMMAND_LINE_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/deploy/deployer.h"
#include "core/cli/drain/drain_client.h"
#include "core/cli/status/status_view.h"
#include "sim/frameworks/api_client.h"
#include "sim/stack/instances.h"
#include "sim/stack/product.h"
#include "sim/stack/shop.h"

namespace quorate::sim::stack {

using cli::DeployOptions;

struct Exit {
  // Whether the command has said that canaries wait for their promotion.
  bool held() const;

  std::string command;
  io::Instant began;
  // OK stands for the exit status 0, and DeadlineExceeded for an interrupt.
  absl::Status status;
  std::string message;
};

class CommandLine {
 public:
  // The operator interrupts a command when no instance has started or ended for
  // kPatience, and in any case after kLongestCommand.
  static constexpr io::Duration kPatience = 70s;
  static constexpr io::Duration kLongestCommand = 6min;

  // All arguments outlive this object.
  CommandLine(World& world, Product& product, const Shop& shop,
              const Instances& instances, Transcript& transcript);

  // The Authorization header of the commands on apps and jobs. Those on hosts
  // run as the administrator.
  std::string login = LoginOf("alice");

  // `name` describes the file in the transcript.
  Exit Deploy(const std::string& name, const std::string& file,
              const DeployOptions& options);
  Exit Scale(const std::string& app, int count, const DeployOptions& options);
  Exit Restart(const std::string& app, const DeployOptions& options);
  Exit Delete(const std::string& app, const DeployOptions& options);
  Exit Rollback(const std::string& app, const DeployOptions& options);
  Exit Promote(const std::string& app, bool force);
  Exit RestoreVolume(const std::string& app);
  // Calls `on_unmoved` before it kills services that it has not moved: with
  // `now`, or after a warning that no Marathon answers.
  Exit Drain(const Host& agent, bool now,
             const std::function<void()>& on_unmoved);
  Exit Reactivate(const Host& agent);
  std::vector<cli::Part> Status();
  // What `mesos agents` shows.
  absl::StatusOr<cli::State> State();

  // Single requests, for the commands that are no more than that.
  using Answer = absl::StatusOr<json::Value>;
  Answer Marathon(const http::Request& request);
  Answer Chronos(const http::Request& request);
  absl::StatusOr<std::string> Master(const http::Request& request,
                                     const std::string& user = "admin");

 private:
  using Client = client::FrameworkClient;
  using Text = absl::StatusOr<std::string>;

  // Runs the world until the callback that `start` gets has been called.
  template <typename Result, typename Start>
  absl::StatusOr<Result> Await(const Start& start);
  Exit Run(const std::string& command, const std::function<Text()>& work);
  Client NewClient(const FrameworkHostGroup& group, const std::string& as);
  cli::LeaderClient NewLeaderClient(const std::string& user);
  Answer Send(const FrameworkHostGroup& group, const std::string& as,
              const http::Request& request);
  Text Submit(const cli::DefinitionFile& change, const DeployOptions& options);
  // Follows the deployment that `request` starts or continues.
  Text Follow(const http::Request& request);
  bool IsPod(const std::string& app) const;
  std::string PathOf(const std::string& app) const;
  Text Replace(const std::string& app, const json::Value& definition,
               const DeployOptions& options);
  Answer PreviousDefinition(const std::string& app);
  Text ChangeAgent(const cli::DrainClient::Options& options);

  World& world_;
  Product& product_;
  const Shop& shop_;
  const Instances& instances_;
  Transcript& transcript_;
  ApiClient host_;
  Process& process_;
  const std::function<void(const std::string&)> print_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_COMMAND_LINE_H_
