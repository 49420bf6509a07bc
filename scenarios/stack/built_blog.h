// A quiet cluster for the scenarios on builds and commits.

#ifndef QUORATE_SCENARIOS_STACK_BUILT_BLOG_H_
#define QUORATE_SCENARIOS_STACK_BUILT_BLOG_H_

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/cluster/stack/stack.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {

// The team blog has only what `mesos team add` grants, and bea is its member.
struct BuiltBlog {
  explicit BuiltBlog(sim::World& world, sim::Plan chosen = ThreeQuietHosts())
      : plan(std::move(chosen)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  static sim::Plan ThreeQuietHosts() {
    const sim::Plan drawn = sim::stack::DrawStackPlan(0);
    sim::Plan plan;
    for (sim::Plan::Knob knob : drawn.knobs()) {
      if (std::string(knob.name) == "init-settings") knob.tame = 1;
      if (std::string(knob.name) == "master-hosts") knob.tame = 3;
      knob.value = knob.tame;
      plan.Add(knob);
    }
    return plan;
  }

  std::string Run(const std::string& line, bool succeeds = true,
                  const char* user = "bea") {
    const sim::stack::Exit exit = stack.mesos.Run(line, {.user = user});
    if (exit.status.ok() != succeeds)
      stack.transcript.FailExpectation("unexpected end of ", line, ": ",
                                       exit.output);
    return exit.output;
  }
  // The simulated Dockerfile is the script of the image's command.
  std::string Deploy(int release, const std::string& flags = "") {
    stack.mesos.files["/blog/compose.yaml"] =
        absl::StrCat("services: {web: {build: {dockerfile_inline: 'sleep ",
                     1000000 + release, "'}}}");
    return Run("deploy /blog " + flags);
  }
  void Expect(const std::string& text, const std::string& part) {
    if (!absl::StrContains(text, part))
      stack.transcript.FailExpectation("'", part, "' is not in: ", text);
  }
  // The numbers of the images of /blog on the masters, in ascending order.
  std::string Copies() {
    std::string counts;
    for (auto& [ip, disk] : stack.product.remote.built)
      absl::StrAppend(&counts, disk["blog"].manifests.size());
    std::ranges::sort(counts);
    return counts;
  }
  json::Value Source(const std::string& report = "") {
    const std::string path = "/v2/quorate/sources/blog";
    stack.mesos.login = sim::stack::LoginOf("bea");
    return stack.mesos
        .Marathon(report.empty() ? http::Request{.target = path}
                                 : http::Request{.method = "PUT",
                                                 .target = path + "::report",
                                                 .body = report})
        .value_or(json::Value());
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_STACK_BUILT_BLOG_H_
