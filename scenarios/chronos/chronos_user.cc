#include "scenarios/chronos/chronos_user.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/chronos/chronos.h"
#include "sim/swarms/frameworks/operator_work.h"

namespace quorate::scenarios {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int kMaxRequests = 30;
constexpr io::Duration kLongestPause = seconds(320);

int64_t ToMillis(io::Duration duration) {
  return std::chrono::duration_cast<milliseconds>(duration).count();
}

// Null for a request that had no answer, which has already failed the run.
json::Value BodyOf(const http::Response& response) {
  absl::StatusOr<json::Value> body = json::Parse(response.body);
  if (!body.ok()) return {};
  return *std::move(body);
}

}  // namespace

chronos::ChronosOptions SimulatedOptions() {
  chronos::ChronosOptions options;
  options.runs.retry_delay = seconds(3);
  options.runs.unreachable_timeout = seconds(60);
  options.runs.history_limit = 10000;
  return options;
}

ChronosUser::ChronosUser(sim::World& world, sim::Cluster& cluster,
                         sim::FrameworkHostGroup& group, sim::ApiClient& client)
    : world_(world),
      cluster_(cluster),
      group_(group),
      client_(client),
      random_(world.NewRandom("chronos user")),
      runs_(world) {
  for (sim::AgentNode* agent : cluster.agents()) runs_.Watch(*agent);
  cluster.checks().one_writer().subject_of =
      [this](const io::ContainerSpec& spec) -> std::string {
    const auto job = spec.environment.find("CHRONOS_JOB_NAME");
    return job != spec.environment.end() && exclusive_.contains(job->second)
               ? "the job " + job->second
               : "";
  };
}

http::Response ChronosUser::Call(const std::string& method,
                                 const std::string& target,
                                 const std::string& body) {
  for (int i = 0; i < kMaxRequests && !world_.failure(); ++i) {
    http::Response response = client_.Call(
        group_.Any(*random_).address(), method, "/v1/scheduler" + target, body);
    if (response.status != 0 && response.status < 500) return response;
    world_.RunFor(seconds(2));
  }
  world_.FailStuck(absl::StrCat("Chronos does not answer ", target));
  return {.status = 0};
}

void ChronosUser::Post(const std::string& endpoint, const std::string& name,
                       const std::string& fields) {
  bodies_[name] = absl::StrReplaceAll(
      absl::StrCat("{'name':'", name, "',", fields, "}"), {{"'", "\""}});
  const json::Value job = json::Parse(bodies_[name]).value();
  if (!job["concurrent"].AsBool() && job["concurrent"].AsInt() == 0)
    exclusive_.insert(name);
  const http::Response response = Call("POST", endpoint, bodies_[name]);
  if (response.status != 204) {
    world_.FailExpectation(
        absl::StrCat("job ", name, " was refused: ", response.body));
  }
}

io::WallTime ChronosUser::AddPeriodic(const std::string& name, int count,
                                      io::Duration period,
                                      const std::string& fields) {
  const int64_t first =
      ToMillis(world_.wall_now().time_since_epoch() + seconds(30));
  std::set<int64_t> due_ms;
  for (int i = 0; i < count; ++i) due_ms.insert(first + i * ToMillis(period));
  AddScheduled(name,
               absl::StrCat("'schedule':'R", count, "/",
                            absl::FormatTime(absl::FromUnixMillis(first),
                                             absl::UTCTimeZone()),
                            "/PT", ToMillis(period) / 1000, "S',", fields),
               std::move(due_ms));
  return io::WallTime(milliseconds(first));
}

void ChronosUser::AddScheduled(const std::string& name,
                               const std::string& fields,
                               std::set<int64_t> due_ms) {
  Post("/iso8601", name, fields);
  due_ms_[name] = std::move(due_ms);
}

void ChronosUser::AddDependent(const std::string& name,
                               const std::string& parent,
                               const std::string& fields) {
  AddJoin(name, {parent}, fields);
}

void ChronosUser::AddJoin(const std::string& name,
                          const std::vector<std::string>& parents,
                          const std::string& fields) {
  Post("/dependency", name,
       absl::StrCat("'parents':['", absl::StrJoin(parents, "','"), "'],",
                    fields));
  parents_[name] = parents;
}

void ChronosUser::Forget(const std::string& name) {
  due_ms_.erase(name);
  parents_.erase(name);
}

json::Value ChronosUser::History(const std::string& name) {
  const http::Response response = Call("GET", "/job/" + name + "/runs");
  if (response.status == 400) {
    world_.Fail(absl::StrCat("Chronos has lost job ", name));
  }
  return BodyOf(response);
}

int64_t ChronosUser::Count(const std::string& name, absl::string_view outcome) {
  const json::Value history = History(name);
  int64_t count = 0;
  for (const json::Value& run : history["runs"].items()) {
    if (run["outcome"].AsString() == outcome) count += run["count"].AsInt(1);
  }
  return count;
}

bool ChronosUser::AllRunsHaveEnded() {
  const json::Value summary = BodyOf(Call("GET", "/jobs/summary"));
  return std::ranges::all_of(summary["jobs"].items(), [&](const auto& job) {
    const auto due = due_ms_.find(std::string(job["name"].AsString()));
    absl::Time next;
    const bool more_is_due =
        due != due_ms_.end() && !due->second.empty() &&
        absl::ParseTime(absl::RFC3339_full, job["nextRun"].AsString(), &next,
                        nullptr) &&
        absl::ToUnixMillis(next) <= *due->second.rbegin();
    return !more_is_due && job["state"].AsString() == "idle";
  });
}

void ChronosUser::Verify(io::Duration at_most) {
  const io::Instant deadline = world_.now() + at_most;
  for (io::Duration pause = seconds(10); !AllRunsHaveEnded();
       pause = std::min(2 * pause, kLongestPause)) {
    if (world_.failure() || world_.now() >= deadline) {
      return world_.FailStuck("Chronos has not finished its runs: " +
                              Call("GET", "/jobs/summary").body);
    }
    if (pause > seconds(60)) {
      for (const std::string& name : exclusive_) {
        sim::RetireAsAdvised(cluster_, client_,
                             Call("GET", "/job/" + name + "/runs").body);
      }
    }
    world_.RunFor(std::min(pause, deadline - world_.now()));
  }
  for (const auto& [name, due_ms] : due_ms_) {
    const json::Value history = VerifyPolicy(name);
    if (!world_.failure()) runs_.Verify(history, due_ms);
  }
  for (const auto& [name, parents] : parents_) {
    const json::Value history = VerifyPolicy(name);
    std::vector<json::Value> histories;
    for (const std::string& parent : parents)
      histories.push_back(History(parent));
    if (world_.failure()) return;
    if (histories.size() == 1) {
      runs_.VerifyDependent(history, histories.front());
    } else {
      runs_.VerifyJoin(history, histories);
    }
  }
}

json::Value ChronosUser::VerifyPolicy(const std::string& name) {
  constexpr int64_t kDefaultRetries = 2;
  json::Value history = History(name);
  const json::Value job = json::Parse(bodies_.at(name)).value();
  if (world_.failure()) return history;
  runs_.VerifyPolicy(history, {.retries = job["retries"].AsInt(kDefaultRetries),
                               .killed_by_user = killed_.contains(name)});
  return history;
}

std::string DrainCall(const std::string& agent_id) {
  return absl::StrCat(
      R"({"type":"DRAIN_AGENT","drain_agent":{"agent_id":{"value":")", agent_id,
      R"("}}})");
}

std::string ReactivateCall(const std::string& agent_id) {
  return absl::StrCat(
      R"({"type":"REACTIVATE_AGENT","reactivate_agent":{"agent_id":{"value":")",
      agent_id, R"("}}})");
}

ChronosCluster::ChronosCluster(sim::World& world,
                               const chronos::ChronosOptions& options,
                               int masters)
    : cluster(world, {.masters = masters,
                      .quorum = masters / 2 + 1,
                      .agents = 2,
                      .frameworks = 0}),
      group(world, cluster,
            {.name = "Chronos", .store = sim::AnyStore(world), .port = 4400},
            chronos::NewFactory(options)),
      client(world, cluster.network()),
      user(world, cluster, group, client) {
  cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  group.AwaitLeader();
}

}  // namespace quorate::scenarios
