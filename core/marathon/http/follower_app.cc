#include "core/marathon/http/follower_app.h"

#include <vector>

#include "core/marathon/http/responses.h"
#include "core/wire/followers.h"

namespace quorate::marathon {
namespace {

constexpr char kPlainFollower[] = "exec mesos follow --follower=";

// The program needs root to confine itself. That of 3.3 would remain root, so
// the shell starts it as nobody.
constexpr char kConfinedFollower[] =
    "if mesos follow --can-confine 2>/dev/null; "
    "then set -- env QUORATE_CONFINE=1; "
    "else chown nobody .; "
    "set -- setpriv --reuid=nobody --regid=$(id -g nobody) --clear-groups; fi; "
    "exec \"$@\" mesos follow --follower=";

}  // namespace

absl::Status CheckTeamHas(const Call& call, const std::string& id,
                          rights::Privilege privilege) {
  rights::Demands demands;
  demands.Add(privilege);
  return call.caller.As(call.caller.FollowerOf(id)).CheckBounds(id, demands);
}

bool FollowerBuilds(const Call& call, const std::string& id) {
  const RunSpecPtr app = call.catalog().FindSpec(id + wire::kFollowerSuffix);
  return app && app->user == "root" && app->app() != nullptr &&
         app->app()->cmd == kPlainFollower + id.substr(1) &&
         CheckTeamHas(call, id, rights::Privilege::kBuilds).ok();
}

// The follower's network has no other member.
json::Value FollowerApp(const Call& call, const records::Source& source) {
  const EngineOptions& options = call.engine.options();
  const std::string id = call.id + wire::kFollowerSuffix;
  const bool is_confined =
      source.has_repository() &&
      !CheckTeamHas(call, call.id, rights::Privilege::kBuilds).ok();
  const std::string text = ObjectText([&](ObjectWriter& out) {
    out.Put("id", id).Put("user", source.has_repository() ? "root" : "nobody");
    out.Put("cmd", (is_confined ? kConfinedFollower : kPlainFollower) +
                       call.id.substr(1));
    out.Put("instances", 1).Put("cpus", 0.01).Put("mem", 32);
    out.Object("resourceLimits")
        .Put("cpus", options.build_cpus)
        .Put("mem", options.build_mem);
    out.Key("container").Raw(R"({"type": "MESOS"})");
    out.PutEach("networks", std::vector{call.id + "/_follower"},
                [](const std::string& name, ObjectWriter& network) {
                  network.Put("name", name);
                });
    out.Object("upgradeStrategy")
        .Put("minimumHealthCapacity", 0)
        .Put("maximumOverCapacity", 0);
    out.Object("unreachableStrategy")
        .Put("inactiveAfterSeconds", 0)
        .Put("expungeAfterSeconds", 0);
    if (source.credentials().empty()) return;
    out.Object("secrets").Object("git").Put("source", source.credentials());
    out.Object("env").Object(wire::kFollowerCredentials).Put("secret", "git");
  });
  return json::Parse(text).value();
}

}  // namespace quorate::marathon
