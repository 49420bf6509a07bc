#include "sim/stack/command_line.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "core/cli/drain/service_mover.h"
#include "core/cli/status/full_disks.h"
#include "core/cli/workloads/history.h"
#include "core/json/copy.h"
#include "io/status_macros.h"

namespace quorate::sim::stack {
namespace {

using cli::DeployResult;

constexpr io::Duration kRequestTimeout = 5s;

std::string FlagsOf(const DeployOptions& options) {
  return absl::StrCat(
      options.force ? " --force" : "", options.verify ? "" : " --no-verify",
      options.detach ? " --detach" : "", options.wait ? " --wait" : "");
}

}  // namespace

bool Exit::held() const { return absl::StrContains(message, " is held"); }

CommandLine::CommandLine(World& world, Product& product, const Shop& shop,
                         const Instances& instances, Transcript& transcript)
    : world_(world),
      product_(product),
      shop_(shop),
      instances_(instances),
      transcript_(transcript),
      host_(world, product.cluster.network()),
      process_(host_.process()),
      print_([](const std::string& line) { LOG(INFO) << "mesos: " << line; }) {}

template <typename Result, typename Start>
absl::StatusOr<Result> CommandLine::Await(const Start& start) {
  std::optional<absl::StatusOr<Result>> result;
  const io::Instant began = world_.now();
  start([&result](const absl::StatusOr<Result>& value) { result = value; });
  world_.RunUntil(
      [&] {
        return result.has_value() ||
               world_.now() >
                   std::max(began, instances_.last_change()) + kPatience;
      },
      kLongestCommand);
  return result.value_or(absl::DeadlineExceededError("it makes no progress"));
}

Exit CommandLine::Run(const std::string& command,
                      const std::function<Text()>& work) {
  Exit exit{.command = "mesos " + command, .began = world_.now()};
  transcript_.Add("$ ", exit.command);
  const Text text = work();
  exit.status = text.status();
  exit.message = text.value_or(std::string(text.status().message()));
  transcript_.Add(text.ok() ? "exit 0: " : "failed: ", exit.message);
  return exit;
}

CommandLine::Client CommandLine::NewClient(const FrameworkHostGroup& group,
                                           const std::string& as) {
  return Client(
      process_.clock(), process_.network(), AddressesOf(group), kRequestTimeout,
      as, &group == &product_.chronos ? client::kChronos : client::kMarathon);
}

cli::LeaderClient CommandLine::NewLeaderClient(const std::string& user) {
  return cli::LeaderClient(process_,
                           {.masters = product_.cluster.master_location(),
                            .authorization = LoginOf(user)});
}

CommandLine::Answer CommandLine::Send(const FrameworkHostGroup& group,
                                      const std::string& as,
                                      const http::Request& request) {
  Client client = NewClient(group, as);
  // A command looks its subject up first, and so finds a server that answers.
  if (request.method != "GET") {
    const Answer rights = Await<json::Value>(
        [&](auto done) { client.Read({.target = "/quorate/rights"}, done); });
    if (absl::IsDeadlineExceeded(rights.status())) return rights.status();
  }
  return Await<json::Value>([&](auto done) {
    request.method == "GET" ? client.Read(request, done)
                            : client.Write(request, done);
  });
}

CommandLine::Answer CommandLine::Marathon(const http::Request& request) {
  return Send(product_.marathon, login, request);
}

CommandLine::Answer CommandLine::Chronos(const http::Request& request) {
  return Send(product_.chronos, login, request);
}

CommandLine::Text CommandLine::Master(const http::Request& request,
                                      const std::string& user) {
  cli::LeaderClient leader = NewLeaderClient(user);
  return Await<std::string>([&](auto done) { leader.Send(request, done); });
}

CommandLine::Text CommandLine::Submit(const cli::DefinitionFile& change,
                                      const DeployOptions& options) {
  Client client = NewClient(product_.marathon, login);
  std::optional<cli::Deployer> deployer;
  const auto result = Await<DeployResult>([&](auto done) {
    deployer.emplace(process_.clock(), client, change, options, print_, done);
  });
  RETURN_IF_ERROR(result.status());
  if (result->kind == DeployResult::Kind::kSucceeded) return result->message;
  return absl::UnknownError(result->message);
}

CommandLine::Text CommandLine::Follow(const http::Request& request) {
  const Answer answer = Marathon(request);
  RETURN_IF_ERROR(answer.status());
  return Submit({},
                {.follow = std::string((*answer)["deploymentId"].AsString())});
}

bool CommandLine::IsPod(const std::string& app) const {
  return shop_.file.contains(app) && shop_.file.at(app).is_pod;
}

std::string CommandLine::PathOf(const std::string& app) const {
  return (IsPod(app) ? "/v2/pods" : "/v2/apps") + app;
}

CommandLine::Text CommandLine::Replace(const std::string& app,
                                       const json::Value& definition,
                                       const DeployOptions& options) {
  const char* query = IsPod(app) ? "?" : "?partialUpdate=false&";
  return Submit({PathOf(app) + query, json::ToText(definition), {app}},
                options);
}

Exit CommandLine::Deploy(const std::string& name, const std::string& file,
                         const DeployOptions& options) {
  return Run("deploy " + name + FlagsOf(options), [&] {
    return Submit(cli::ReadDefinitionFile(file).value(), options);
  });
}

Exit CommandLine::Scale(const std::string& app, int count,
                        const DeployOptions& options) {
  const std::string command = absl::StrCat("scale ", app, " ", count);
  return Run(command + FlagsOf(options), [&]() -> Text {
    if (IsPod(app)) {
      const Answer pod = Marathon({.target = PathOf(app)});
      RETURN_IF_ERROR(pod.status());
      return Replace(app, cli::WithInstances(*pod, count), options);
    }

    const std::string body = absl::StrCat("{\"instances\":", count, "}");
    return Submit({PathOf(app) + "?", body, {app}, "PATCH"}, options);
  });
}

Exit CommandLine::Restart(const std::string& app,
                          const DeployOptions& options) {
  return Run("restart " + app + FlagsOf(options), [&]() -> Text {
    if (IsPod(app)) {
      const Answer pod = Marathon({.target = PathOf(app)});
      RETURN_IF_ERROR(pod.status());
      const std::string time = absl::StrCat(world_.elapsed().count());
      return Replace(app, cli::WithLabel(*pod, "QUORATE_RESTARTED_AT", time),
                     options);
    }

    return Submit({PathOf(app) + "/restart?", "", {app}, "POST"}, options);
  });
}

Exit CommandLine::Delete(const std::string& app, const DeployOptions& options) {
  return Run("delete " + app + FlagsOf(options), [&] {
    return Submit({PathOf(app) + "?", "", {app}, "DELETE"}, options);
  });
}

CommandLine::Answer CommandLine::PreviousDefinition(const std::string& app) {
  const std::string path =
      PathOf(app) + (IsPod(app) ? "::versions" : "/versions");
  const Answer list = Marathon({.target = path});
  RETURN_IF_ERROR(list.status());
  std::set<absl::string_view, std::greater<>> times;
  for (const json::Value& time :
       (IsPod(app) ? *list : (*list)["versions"]).items()) {
    times.insert(time.AsString());
  }
  json::Value::Array versions;
  for (const absl::string_view time : times) {
    const Answer version = Marathon({.target = absl::StrCat(path, "/", time)});
    RETURN_IF_ERROR(version.status());
    versions.push_back(*version);
  }
  return cli::RollbackTarget(versions, "");
}

Exit CommandLine::Rollback(const std::string& app,
                           const DeployOptions& options) {
  return Run("rollback " + app + FlagsOf(options), [&]() -> Text {
    const Answer summary = Marathon({.target = "/v2/quorate/apps" + app});
    RETURN_IF_ERROR(summary.status());
    const std::string running(
        (*summary)["apps"][size_t{0}]["deploymentId"].AsString());
    if (!running.empty()) {
      return Follow(
          {.method = "DELETE", .target = "/v2/deployments/" + running});
    }
    const Answer previous = PreviousDefinition(app);
    RETURN_IF_ERROR(previous.status());
    return Replace(app, *previous, options);
  });
}

Exit CommandLine::Promote(const std::string& app, bool force) {
  return Run("promote " + app + (force ? " --force" : ""), [&] {
    return Follow(
        {.method = "POST",
         .target = "/v2/quorate/promote" + app + (force ? "?force=true" : "")});
  });
}

Exit CommandLine::RestoreVolume(const std::string& app) {
  return Run("volume restore " + app, [&] {
    return Submit(
        {"/v2/quorate/volumes" + app + "::restore?", "", {app}, "POST"},
        {.verify = true});
  });
}

CommandLine::Text CommandLine::ChangeAgent(
    const cli::DrainClient::Options& options) {
  cli::LeaderClient leader = NewLeaderClient("admin");
  std::optional<cli::DrainClient> client;
  return Await<std::string>([&](auto done) {
    client.emplace(process_.clock(), leader, options,
                   cli::DrainClient::Callbacks{print_, done});
  });
}

Exit CommandLine::Drain(const Host& agent, bool now,
                        const std::function<void()>& on_unmoved) {
  using Mover = cli::ServiceMover;
  const auto print = [&](const std::string& line) {
    print_(line);
    if (!absl::StrContains(line, "without being moved")) return;
    world_.Tolerate("a drain went on without Marathon, after a warning");
    on_unmoved();
  };
  if (now) on_unmoved();
  return Run("drain " + agent.name() + (now ? " --now" : ""), [&]() -> Text {
    if (!now) {
      cli::LeaderClient leader = NewLeaderClient("admin");
      Client client = NewClient(product_.marathon, LoginOf("admin"));
      std::optional<Mover> mover;
      const auto moved = Await<Mover::Outcome>([&](auto done) {
        mover.emplace(
            process_.clock(), leader, &client,
            Mover::Options{.agent = agent.ip(), .marathon_is_optional = true},
            Mover::Callbacks{print, done});
      });
      RETURN_IF_ERROR(moved.status());
      if (moved->state != Mover::Outcome::State::kDone) {
        return absl::UnknownError("the agent is deactivated, but not empty");
      }
    }
    RETURN_IF_ERROR(ChangeAgent({.agent = agent.ip()}).status());
    return "drained";
  });
}

Exit CommandLine::Reactivate(const Host& agent) {
  return Run("drain --reactivate " + agent.name(), [&]() -> Text {
    const auto report = cli::DecodeAgentReport(
        ChangeAgent({.agent = agent.ip(),
                     .action = cli::DrainClient::Action::kReactivate}));
    RETURN_IF_ERROR(report.status());
    const std::string moves = cli::DrainTarget(report->id);
    RETURN_IF_ERROR(Send(product_.marathon, LoginOf("admin"),
                         {.method = "DELETE", .target = moves})
                        .status());
    return "active";
  });
}

absl::StatusOr<cli::State> CommandLine::State() {
  const Text body = Master({.method = "POST",
                            .target = "/api/v1",
                            .headers = {{"Content-Type", "application/json"},
                                        {"Accept", "application/x-protobuf"}},
                            .body = R"({"type":"GET_STATE"})"});
  RETURN_IF_ERROR(body.status());
  mesos::v1::master::Response response;
  CHECK(response.ParseFromString(*body));
  return response.get_state();
}

std::vector<cli::Part> CommandLine::Status() {
  const std::string admin = LoginOf("admin");
  std::optional<cli::Survey> survey;
  const auto reports = Await<std::vector<cli::StatusReport>>([&](auto done) {
    survey.emplace(
        process_.clock(), process_.network(),
        cli::Survey::Options{.masters = product_.cluster.master_endpoints(),
                             .authorization = admin},
        done);
  });
  if (!reports.ok()) return {cli::UnavailablePart("masters", reports.status())};
  const absl::StatusOr<cli::State> state = State();
  if (!state.ok()) return {cli::UnavailablePart("agents", state.status())};
  const auto ask_master = [&](const char* target) -> Answer {
    const Text body = Master({.target = target});
    return body.ok() ? json::Parse(*body) : body.status();
  };
  const auto metrics =
      client::Decode<client::MasterMetrics>(ask_master("/metrics/snapshot"));
  if (!metrics.ok()) return {cli::UnavailablePart("agents", metrics.status())};
  std::vector<cli::Part> parts = {
      cli::MastersPart(*reports),
      cli::AgentsPart(*state, *metrics, absl::OkStatus())};
  cli::AddFullDisks(
      client::Decode<client::DrainReport>(ask_master("/maintenance/drains")),
      parts.back());
  for (const auto& [name, group] : {std::pair("chronos", &product_.chronos),
                                    {"marathon", &product_.marathon}}) {
    const auto replicas = client::Decode<client::ReplicaList>(
        Send(*group, admin, {.target = "/quorate/replicas"}));
    parts.push_back(replicas.ok()
                        ? cli::FrameworkPart(name, *replicas)
                        : cli::UnavailablePart(name, replicas.status()));
    cli::CheckSubscription(*state, parts.back());
  }
  const auto balancers = client::Decode<client::BalancerList>(
      Send(product_.marathon, admin, {.target = "/v2/quorate/balancers"}));
  parts.push_back(balancers.ok()
                      ? cli::BalancersPart(*balancers)
                      : cli::UnavailablePart("balancers", balancers.status()));
  return parts;
}

}  // namespace quorate::sim::stack
