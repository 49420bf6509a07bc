#include "core/marathon/projects/routes/follower_app.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "core/framework/host/framework_host.h"
#include "core/marathon/http/responses.h"
#include "core/protocol/wire/followers.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

constexpr char kPlainFollower[] = "exec mesos follow --follower=";

// The program needs root to confine itself. On a host where it cannot do that,
// the shell starts it as nobody.
constexpr char kConfinedFollower[] =
    "if mesos follow --can-confine 2>/dev/null; "
    "then set -- env QUORATE_CONFINE=1; "
    "else chown nobody .; "
    "set -- setpriv --reuid=nobody --regid=$(id -g nobody) --clear-groups; fi; "
    "exec \"$@\" mesos follow --follower=";

// Such a cluster has one machine, and only the host's network reaches its
// servers.
bool IsOnLoopback(const Call& call) {
  const std::string& master = call.engine.master_endpoint().ip;
  return call.shell.options().bind.ip.starts_with("127.") &&
         (master.empty() || master.starts_with("127."));
}

}  // namespace

absl::Status CheckTeamHas(const Call& call, const std::string& id,
                          rights::Privilege privilege) {
  rights::Demands demands;
  demands.Add(privilege);
  return call.caller.As(call.caller.FollowerOf(id)).CheckBounds(id, demands);
}

// A confined build must not get the host's network. A pasted file runs none of
// the team's programs in the follower.
absl::Status CheckFollowerAllowed(const Call& call,
                                  const records::Source& source) {
  RETURN_IF_ERROR(CheckTeamHas(call, call.id, rights::Privilege::kContainers));
  if (!source.has_repository() || !IsOnLoopback(call)) return absl::OkStatus();
  const absl::Status builds =
      CheckTeamHas(call, call.id, rights::Privilege::kBuilds);
  if (builds.ok()) return builds;
  return absl::Status(
      builds.code(),
      absl::StrCat("This cluster listens only on loopback, so its builds run "
                   "on the host's network. ",
                   builds.message()));
}

bool FollowerBuilds(const Call& call, const std::string& id) {
  const RunSpecPtr app = call.catalog().FindSpec(id + wire::kFollowerSuffix);
  return app && app->user == "root" && app->app() != nullptr &&
         app->app()->cmd == kPlainFollower + id.substr(1) &&
         CheckTeamHas(call, id, rights::Privilege::kBuilds).ok();
}

// A follower's own network has no other member.
json::Value FollowerApp(const Call& call, const records::Source& source) {
  const EngineOptions& options = call.engine.options();
  const std::string id = call.id + wire::kFollowerSuffix;
  const bool may_build =
      CheckTeamHas(call, call.id, rights::Privilege::kBuilds).ok();
  const bool is_confined = source.has_repository() && !may_build;
  const bool is_on_host = IsOnLoopback(call) && !is_confined;
  // A cluster on loopback usually keeps its programs and sandboxes in a home
  // directory, which the user nobody cannot enter.
  const bool is_root = source.has_repository() || (is_on_host && may_build);
  const std::string text = ObjectText([&](ObjectWriter& out) {
    out.Put("id", id).Put("user", is_root ? "root" : "nobody");
    out.Put("cmd", (is_confined ? kConfinedFollower : kPlainFollower) +
                       call.id.substr(1));
    out.Put("instances", 1).Put("cpus", 0.01).Put("mem", 32);
    out.Object("resourceLimits")
        .Put("cpus", options.build_cpus)
        .Put("mem", options.build_mem);
    out.Key("container").Raw(R"({"type": "MESOS"})");
    if (is_on_host) {
      out.Key("portDefinitions").Raw("[]");
    } else {
      out.PutEach("networks", std::vector{call.id + "/_follower"},
                  [](const std::string& name, ObjectWriter& network) {
                    network.Put("name", name);
                  });
    }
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
