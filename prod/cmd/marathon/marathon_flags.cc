#include "prod/cmd/marathon/marathon_flags.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/protocol/volumes/name.h"
#include "core/resources/roles.h"

namespace quorate::prod {
namespace {

using flags::Unsupported;

constexpr int64_t kMaxSeconds = 1'000'000'000;
constexpr int64_t kMaxMillis = 1000 * kMaxSeconds;

// The last three are always on or have no effect, but packages set them.
constexpr std::array<absl::string_view, 6> kFeatures = {
    "secrets",      "external_volumes", "gpu_resources",
    "task_killing", "maintenance_mode", "vips"};

auto Between(int64_t low, int64_t high) {
  return [low, high](const auto& value) {
    if (std::cmp_greater_equal(value, low) &&
        std::cmp_less_equal(value, high)) {
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(
        absl::StrCat("must be between ", low, " and ", high));
  };
}

std::vector<std::string> Items(const std::optional<std::string>& list) {
  return absl::StrSplit(list.value_or(""), absl::ByAnyChar(", "),
                        absl::SkipEmpty());
}

absl::Status CheckFeatures(const std::string& list) {
  for (const std::string& feature : Items(list)) {
    if (std::ranges::count(kFeatures, feature) > 0) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("unknown feature '", feature,
                     "'; the features are: ", absl::StrJoin(kFeatures, ", ")));
  }
  return absl::OkStatus();
}

std::string CurrentUser() {
  const passwd* entry = getpwuid(geteuid());
  return entry ? entry->pw_name : absl::StrCat(geteuid());
}

absl::Status CheckRole(const std::string& role) {
  return role == "*" ? absl::OkStatus() : ValidateRole(role);
}

// Marathon's other flags. A setting that protects something is refused, so that
// Marathon never starts less protected than its operator believes.
void AddUnsupported(flags::FlagSet* flags) {
  const auto add = [&](std::initializer_list<const char*> names,
                       const Unsupported& like) {
    for (const char* name : names) {
      Unsupported flag = like;
      flag.name = name;
      flags->AddUnsupported(std::move(flag));
    }
  };
  add({"plugin_dir", "plugin_conf"},
      {.reason = "JVM plugins cannot be loaded; agents resolve secrets from "
                 "--secrets_dir"});
  add({"access_control_allow_origin"},
      {.action = Unsupported::kWarn,
       .reason = "no CORS headers are sent; add them in a reverse proxy"});
  add({"event_subscriber", "http_endpoints"},
      {.action = Unsupported::kWarn,
       .reason = "there are no HTTP callbacks; read /v2/events instead"});
  const std::string no_need = "this scheduler needs no such tuning";
  add({"launch_tokens", "launch_token_refresh_interval", "max_tasks_per_offer",
       "offer_matching_timeout", "reconciliation_initial_delay",
       "revive_offers_repetitions", "scale_apps_initial_delay",
       "scale_apps_interval", "task_launch_confirm_timeout", "kill_chunk_size",
       "kill_retry_timeout", "task_lost_expunge_initial_delay",
       "task_lost_expunge_interval", "zk_timeout", "zk_connection_timeout",
       "zk_max_node_size", "zk_compression_threshold"},
      {.action = Unsupported::kWarn, .reason = no_need});
  add({"ha", "suppress_offers", "zk_compression", "store_cache"},
      {.action = Unsupported::kWarn,
       .reason = no_need,
       .is_boolean = true,
       .harmless = {"true", ""}});
  add({"literal_deployments", "strict_deployments"},
      {.action = Unsupported::kWarn,
       .reason = "deployments are always literal and strict",
       .is_boolean = true,
       .harmless = {"true"}});
}

}  // namespace

void MarathonFlags::AddTo(flags::FlagSet* flags) {
  AddFrameworkFlags(flags);
  AddDefinitionFlags(flags);
  AddLaunchFlags(flags);
  AddLimitFlags(flags);
  AddUnsupported(flags);
}

void MarathonFlags::AddFrameworkFlags(flags::FlagSet* flags) {
  marathon::EngineOptions& engine = options_.engine;
  flags->Add(&engine.framework_name, "framework_name",
             "The name under which Marathon registers with Mesos.");
  flags
      ->Add(&options_.rules.mesos_role, "mesos_role",
            "The role of apps and pods that name none.")
      .Check(CheckRole);
  flags->Add(&mesos_user_, "mesos_user",
             "The user that runs the tasks whose definition names none. The "
             "default is the user that runs Marathon.");
  flags->Add(&engine.principal, "mesos_authentication_principal",
             "The principal in the FrameworkInfo.");
  flags->Add(&engine.webui_url, "webui_url",
             "The URL that Mesos shows for the framework. The default is that "
             "of the leader.");
  flags->Add(&engine.checkpoint, "checkpoint",
             "Lets tasks survive a restart of their agent.");
  flags->Add(
      &engine.replace_on_suspicion, "replace_on_suspicion",
      "Replaces the instances of an agent that has been silent for 8 s, "
      "without killing them, if their definition allows a surplus instance.");
  flags
      ->Add(&failover_timeout_seconds_, "failover_timeout",
            "How long Mesos keeps the tasks while no Marathon is connected.")
      .ValueName("SECONDS")
      .Check(Between(0, kMaxSeconds));
  flags
      ->Add(&reconciliation_interval_ms_, "reconciliation_interval",
            "How often the tasks are compared with those of the master.")
      .ValueName("MILLISECONDS")
      .Check(Between(1000, kMaxMillis));
}

void MarathonFlags::AddDefinitionFlags(flags::FlagSet* flags) {
  marathon::SpecRules& rules = options_.rules;
  flags
      ->Add(&enable_features_, "enable_features",
            "A comma-separated list of what definitions may use: secrets, "
            "external_volumes, gpu_resources.")
      .Check(CheckFeatures);
  flags->Add(&options_.engine.yields_port, "yield_http_port",
             "Whether an administrator's deployment of a project that "
             "publishes port 8080 first moves Marathon to 5080. 'mesos init' "
             "sets it.");
  flags
      ->Add(
          &shared_paths_, "shared_paths",
          "The mount points, separated by commas, at which every host has the "
          "same storage, such as NFS. A Compose service that mounts paths "
          "below them may run on any host that has them mounted.")
      .ValueName("PATHS")
      .Check([](const std::string& text) {
        for (const std::string& path : Items(text)) {
          if (!path.starts_with('/') ||
              !volumes::ValidateOption(volumes::kSubpath, path.substr(1)).ok())
            return absl::InvalidArgumentError(absl::StrCat(
                "'", path,
                "' must be a path such as /mnt/shared, without a final slash"));
        }
        return absl::OkStatus();
      });
  flags
      ->Add(&gpu_scheduling_behavior_, "gpu_scheduling_behavior",
            "'restricted' keeps agents with free GPUs for the instances that "
            "need some; 'unrestricted' uses them for all.")
      .Check([](const std::string& text) {
        return text == "restricted" || text == "unrestricted"
                   ? absl::OkStatus()
                   : absl::InvalidArgumentError(
                         "expected restricted or unrestricted");
      });
  flags->Add(&rules.default_network_name, "default_network_name",
             "The network of a container network that has no name.");
  flags->Add(&options_.engine.mesos_bridge_name, "mesos_bridge_name",
             "The CNI network that stands for container/bridge.");
  flags
      ->Add(&rules.local_port_min, "local_port_min",
            "The lowest service port that is assigned.")
      .Check(Between(1, 65535));
  flags
      ->Add(&rules.local_port_max, "local_port_max",
            "Assigned service ports are below this number.")
      .Check([&rules](int port) {
        return Between(int64_t{rules.local_port_min} + 1, 65536)(port);
      });
  flags->Add(&options_.engine.env_vars_prefix, "env_vars_prefix",
             "A prefix for the HOST and PORT variables of tasks.");
}

void MarathonFlags::AddLaunchFlags(flags::FlagSet* flags) {
  flags
      ->Add(&default_accepted_resource_roles_,
            "default_accepted_resource_roles",
            "The acceptedResourceRoles of definitions that have none: *, the "
            "value of --mesos_role, or both with a comma.")
      .Check([this](const std::string& list) {
        for (const std::string& role : Items(list)) {
          if (role == "*" || role == options_.rules.mesos_role) continue;
          return absl::InvalidArgumentError(absl::StrCat(
              "'", role, "' is neither * nor the value of --mesos_role"));
        }
        return absl::OkStatus();
      });
  flags
      ->Add(&options_.engine.max_instances_per_offer, "max_instances_per_offer",
            "How many instances are launched on one offer, at most.")
      .Check(Between(1, 10'000));
  flags
      ->Add(&decline_offer_duration_ms_, "decline_offer_duration",
            "How long Mesos withholds an offer that Marathon has declined.")
      .ValueName("MILLISECONDS")
      .Check(Between(0, kMaxMillis));
  flags
      ->Add(&min_revive_offers_interval_ms_, "min_revive_offers_interval",
            "The shortest time between two requests for new offers. The pause "
            "grows by itself, up to 5 s, if requests bring many offers.")
      .ValueName("MILLISECONDS")
      .Check(Between(0, kMaxMillis));
  flags
      ->Add(&task_launch_timeout_ms_, "task_launch_timeout",
            "A task that is not running this long after its launch is killed.")
      .ValueName("MILLISECONDS")
      .Check(Between(1, kMaxMillis));
  flags
      ->Add(
          &draining_seconds_, "draining_seconds",
          "How long before its maintenance window an agent gets no new tasks, "
          "and its instances begin to move to other agents.")
      .ValueName("SECONDS")
      .Check(Between(0, kMaxSeconds));
  flags
      ->Add(&volume_retention_seconds_, "volume_retention_seconds",
            "How long the persistent volumes of a deleted app or pod are kept.")
      .ValueName("SECONDS")
      .Check(Between(0, kMaxSeconds));
}

void MarathonFlags::AddLimitFlags(flags::FlagSet* flags) {
  flags
      ->Add(&max_running_deployments_, "max_running_deployments",
            "A change is refused while this many deployments run. The "
            "default is 100, or 200 with --rights, where a team gets at most "
            "half.")
      .Check(Between(1, 1'000'000));
  flags
      ->Add(&options_.engine.max_definition_bytes, "max_definition_bytes",
            "How large all apps, pods and groups may be together. A small app "
            "counts about 3,000 bytes.")
      .Check(Between(1 << 20, 2'000'000'000));
  flags
      ->Add(&options_.engine.max_file_bytes, "max_file_bytes",
            "How large the uploaded files of all apps may be together, with "
            "their earlier versions. A file counts a third more than its size.")
      .Check(Between(1 << 20, 1'000'000'000));
  flags
      ->Add(&options_.engine.build_cpus, "build_cpus",
            "The CPUs that a build for `mesos follow` may use.")
      .Check(Between(1, 1024));
  flags
      ->Add(&options_.engine.build_mem, "build_mem",
            "The memory that such a build may use, in MiB.")
      .Check(Between(128, 1 << 20));
  flags
      ->Add(&options_.engine.max_versions, "zk_max_versions",
            "How many versions of each app, pod and group are kept, in either "
            "store.")
      .Check(Between(1, 10'000));
  flags
      ->Add(&options_.event_stream_max_outstanding_messages,
            "event_stream_max_outstanding_messages",
            "A client of /v2/events is disconnected when it is this many "
            "events behind.")
      .Check(Between(1, 10'000'000));
}

marathon::MarathonOptions MarathonFlags::Options() const {
  using std::chrono::milliseconds;
  using std::chrono::seconds;
  marathon::MarathonOptions options = options_;
  for (const std::string& feature : Items(enable_features_)) {
    options.rules.features.insert(feature);
  }
  marathon::EngineOptions& engine = options.engine;
  engine.shared_paths = Items(shared_paths_);
  engine.default_accepted_resource_roles =
      Items(default_accepted_resource_roles_);
  engine.restrict_gpu_agents = gpu_scheduling_behavior_ == "restricted";
  engine.mesos_user = mesos_user_.value_or(CurrentUser());
  engine.failover_timeout = seconds(failover_timeout_seconds_);
  engine.volume_retention = seconds(volume_retention_seconds_);
  engine.draining_time = seconds(draining_seconds_);
  engine.decline_offer_duration = milliseconds(decline_offer_duration_ms_);
  engine.min_revive_offers_interval =
      milliseconds(min_revive_offers_interval_ms_);
  engine.task_launch_timeout = milliseconds(task_launch_timeout_ms_);
  engine.reconciliation_interval = milliseconds(reconciliation_interval_ms_);
  engine.max_running_deployments =
      max_running_deployments_.value_or(engine.max_running_deployments);
  return options;
}

marathon::MarathonOptions MarathonFlags::OptionsWithTeams() const {
  marathon::MarathonOptions options = Options();
  // The only busy team then gets as many as it would without shares.
  if (!max_running_deployments_) options.engine.max_running_deployments *= 2;
  return options;
}

}  // namespace quorate::prod
