// A single host from `mesos init`, whose user deploys and logs in often.

#ifndef QUORATE_SCENARIOS_LONG_RUN_BUSY_HOST_H_
#define QUORATE_SCENARIOS_LONG_RUN_BUSY_HOST_H_

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {

struct BusyHost {
  explicit BusyHost(sim::World& world) : plan(OneHost()), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    stack.mesos.login = sim::stack::LoginOf("admin");
  }

  static sim::Plan OneHost() {
    const std::set<std::string> ones = {"init-settings", "master-hosts",
                                        "agents", "steps", "steps-short"};
    const sim::Plan drawn = sim::stack::DrawStackPlan(0);
    sim::Plan plan;
    for (sim::Plan::Knob knob : drawn.knobs()) {
      knob.value = ones.contains(knob.name) ? 1 : knob.tame;
      plan.Add(knob);
    }
    return plan;
  }

  void Succeed(const sim::stack::Exit& exit) {
    if (!exit.status.ok())
      stack.transcript.FailExpectation(exit.command, " fails: ", exit.output);
  }
  void Run(const std::string& line) { Succeed(kiosk.Run(line)); }

  // Deploys a service and a job, whose secret has a value for each release.
  void Deploy(int release) {
    using sim::stack::Kiosk;
    stack.mesos.files["/kiosk/key"] = absl::StrCat("value ", release);
    Succeed(kiosk.Deploy(
        absl::StrCat(Kiosk::Service("web", Kiosk::kForever, "secrets: [key]"),
                     Kiosk::Service("report", "sleep 1",
                                    "secrets: [key], x-schedule: '0 3 1 6 *'"),
                     "\nsecrets: {key: {file: key}}\n")));
  }

  // Sends a request that must succeed to the master, with the terminal's login.
  json::Value Ask(const http::Request& request) {
    const auto body = stack.mesos.Master(request, "");
    if (!body.ok())
      stack.transcript.FailExpectation(request.target, ": ",
                                       body.status().message());
    return json::Parse(body.value_or("")).value_or(json::Value());
  }
  json::Value NewToken(const std::string& description = "mesos login") {
    return Ask(
        {.method = "POST",
         .target = "/tokens",
         .body = absl::StrCat(R"({"description": ")", description, "\"}")});
  }

  using Names = std::set<std::string>;
  Names Secrets() { return Listed("/secrets", "secrets", "name"); }
  Names Deleted() { return Listed("/secrets?deleted=true", "deleted", "name"); }
  Names Tokens() { return Listed("/tokens", "tokens", "id"); }
  Names Listed(const char* target, const char* list, const char* key) {
    const json::Value answer = Ask({.target = target});
    Names names;
    for (const json::Value& each : answer[list].items())
      names.emplace(each[key].AsString());
    return names;
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  sim::stack::Kiosk kiosk{stack};
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_LONG_RUN_BUSY_HOST_H_
