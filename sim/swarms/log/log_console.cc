#include "sim/swarms/log/log_console.h"

#include <chrono>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/log/tool/client.h"
#include "core/log/tool/status.h"

namespace quorate::sim {
namespace {

struct ConsoleCommand final : Program {
  std::shared_ptr<void> work;
};

}  // namespace

LogConsole::LogConsole(World& world, LogCluster& log)
    : world_(world),
      log_(log),
      host_(world, log.network(), "console", "10.0.1.1") {}

LogConsole::~LogConsole() {
  for (const auto& process : host_.processes()) {
    if (process->alive()) process->Terminate();
  }
}

template <typename Result, typename Start>
Result LogConsole::Run(const Start& start, bool lives_on) {
  const auto result = std::make_shared<std::optional<Result>>();
  const auto answer = [&world = world_, result](auto got) {
    if (result->has_value()) world.Fail("a command ends twice");
    *result = got;
  };
  const std::string name = absl::StrCat("command", host_.processes().size());
  Process& process = host_.Start(name, [&](io::Environment& environment) {
    auto command = std::make_unique<ConsoleCommand>();
    command->work = start(environment, answer);
    return command;
  });
  if (!world_.RunUntil([&] { return result->has_value(); },
                       std::chrono::seconds(30))) {
    world_.FailStuck("a command does not end");
  }
  if (!lives_on) process.Terminate();
  return *result ? **result
                 : Result(absl::CancelledError("the run has failed"));
}

std::vector<io::Endpoint> LogConsole::EndpointsOf(
    const std::vector<int>& servers) const {
  std::vector<io::Endpoint> endpoints;
  for (const int i : servers) endpoints.push_back(log_.address(i));
  return endpoints;
}

std::vector<std::string> LogConsole::IpsOf(
    const std::vector<int>& servers) const {
  std::vector<std::string> ips;
  for (const int i : servers) ips.push_back(log_.address(i).ip);
  return ips;
}

log_tool::HostLog LogConsole::HostLog() const {
  return {.name = "the log", .port = log_.address(0).port};
}

absl::StatusOr<log::AdminReply> LogConsole::Ask(
    const std::vector<int>& servers, const log::AdminRequest& request) {
  auto reply = Run<absl::StatusOr<log::AdminReply>>(
      [&](io::Environment& environment, auto done) {
        auto client = std::make_shared<log_tool::Client>(
            environment, log_tool::Client::Options{EndpointsOf(servers)});
        client->Ask(request, done);
        return client;
      });
  if (!reply.ok() || reply->code() == 0) return reply;
  return absl::Status(static_cast<absl::StatusCode>(reply->code()),
                      reply->message());
}

absl::StatusOr<log::LogStatusProto> LogConsole::Status(
    const std::vector<int>& servers) {
  return Run<absl::StatusOr<log::LogStatusProto>>(
      [&](io::Environment& environment, auto done) {
        return std::make_shared<log_tool::StatusQuestion>(
            environment, EndpointsOf(servers), done);
      });
}

absl::StatusOr<log_tool::LogView> LogConsole::Survey(
    const std::vector<int>& servers) {
  return Run<absl::StatusOr<log_tool::LogView>>(
      [&](io::Environment& environment, auto done) {
        return std::make_shared<log_tool::LogSurvey>(environment, HostLog(),
                                                     IpsOf(servers), done);
      });
}

absl::Status LogConsole::Change(log_tool::ReplicaChange::Goal goal, int replica,
                                const std::vector<int>& servers) {
  const log_tool::ReplicaChange::Options options = {
      goal, log_.address(replica).ip, IpsOf(servers), std::chrono::seconds(10)};
  return Run<absl::Status>(
      [&](io::Environment& environment, auto done) {
        return std::make_shared<log_tool::ReplicaChange>(environment, HostLog(),
                                                         options, done);
      },
      /*lives_on=*/true);
}

}  // namespace quorate::sim
