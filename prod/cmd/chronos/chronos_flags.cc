#include "prod/cmd/chronos/chronos_flags.h"

#include <chrono>
#include <functional>

#include "absl/strings/str_cat.h"
#include "core/chronos/http/notifier.h"
#include "core/resources/roles.h"

namespace quorate::prod {
namespace {

using flags::Unsupported;

template <typename T>
std::function<absl::Status(const T&)> Between(T min, T max) {
  return [min, max](const T& value) {
    if (value >= min && value <= max) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("expected a value from ", min, " to ", max));
  };
}

void AddUnsupportedFlags(flags::FlagSet& flags) {
  for (const char* name :
       {"mail_server", "mail_from", "mail_user", "mail_password", "slack_url",
        "mattermost_url", "raven_dsn", "http_notification_credentials"}) {
    flags.AddUnsupported({name, Unsupported::kWarn,
                          "notifications go only to --http_notification_url"});
  }
  flags.AddUnsupported({"mail_ssl", Unsupported::kWarn,
                        "notifications go only to --http_notification_url",
                        /*is_boolean=*/true});
  for (const char* name :
       {"cassandra_contact_points", "cassandra_port", "cassandra_keyspace",
        "cassandra_table", "cassandra_user", "cassandra_password",
        "cassandra_consistency", "cassandra_ttl"}) {
    flags.AddUnsupported({name, Unsupported::kWarn,
                          "the history of runs is in Chronos' own store; see "
                          "--job_history_limit"});
  }
  for (const char* name : {"schedule_horizon", "leader_max_idle_time",
                           "min_revive_offers_interval"}) {
    flags.AddUnsupported({name, Unsupported::kWarn, "it is not needed"});
  }
  flags.AddUnsupported({"mesos_checkpoint", Unsupported::kWarn,
                        "checkpointing is always on, because without it a "
                        "run could be launched twice",
                        /*is_boolean=*/true, /*harmless=*/{"true"}});
  flags.AddUnsupported({"revive_offers_for_new_jobs", Unsupported::kWarn,
                        "offers are always revived when a run is queued",
                        /*is_boolean=*/true, /*harmless=*/{"true"}});
}

}  // namespace

void ChronosFlags::AddTo(flags::FlagSet& flags) {
  AddJobFlags(flags);
  AddMesosFlags(flags);
  flags
      .Add(&notification_url_, "http_notification_url",
           "An http:// URL to which failed, lost and missed runs are posted.")
      .ValueName("URL")
      .Secret()
      .Check([](const std::string& url) {
        return chronos::ParseWebhook(url).status();
      });
  flags.Add(&options_.cluster_name, "cluster_name",
            "The name of the cluster in notifications.");
  AddUnsupportedFlags(flags);
}

void ChronosFlags::AddJobFlags(flags::FlagSet& flags) {
  chronos::JobDefaults& defaults = options_.defaults;
  flags.Add(&defaults.cpus, "mesos_task_cpu", "The default `cpus` of a job.")
      .Check(Between(0.001, 1e11));
  flags.Add(&defaults.mem, "mesos_task_mem", "The default `mem`, in MB.")
      .Check(Between(0.001, 1e11));
  flags.Add(&defaults.disk, "mesos_task_disk", "The default `disk`, in MB.")
      .Check(Between(0.0, 1e11));
  flags.Add(&defaults.user, "user", "The default `runAsUser` of a job.");
  flags
      .Add(&task_epsilon_seconds_, "task_epsilon",
           "The default `epsilon` of a job, in seconds. Without an epsilon, a "
           "late run is still launched.")
      .Check(Between<uint32_t>(1, 1000000000));
  flags.Add(&failure_retry_ms_, "failure_retry",
            "The delay before a failed run is retried, in milliseconds.");
  flags
      .Add(&options_.runs.disable_after_failures, "disable_after_failures",
           "Disables a job after this many failed runs in a row; 0 never does. "
           "Manual runs do not count.")
      .Check(Between(0, 1000000000));
  flags.Add(
      &unreachable_timeout_seconds_, "unreachable_timeout",
      "How long a run of a concurrent job may be unreachable before it is "
      "recorded as lost, in seconds. Other jobs wait for their run.");
  flags
      .Add(&options_.runs.history_limit, "job_history_limit",
           "How many finished runs are kept for each job.")
      .Check(Between(1, 10000));
}

void ChronosFlags::AddMesosFlags(flags::FlagSet& flags) {
  chronos::MesosOptions& mesos = options_.mesos;
  flags.Add(&mesos.framework_name, "mesos_framework_name",
            "The name of the framework in Mesos.");
  flags.Add(&mesos.role, "mesos_role", "The role in which tasks run.")
      .Check([](const std::string& role) { return ValidateRole(role); });
  flags.Add(&mesos.principal, "mesos_authentication_principal",
            "The principal of the framework.");
  flags.Add(&mesos.webui_url, "webui_url",
            "The URL that Mesos shows for the framework; if empty, that of "
            "the leader.");
  flags
      .Add(&failover_timeout_seconds_, "failover_timeout",
           "How long Mesos keeps the tasks while no instance is subscribed, in "
           "seconds.")
      .Check(Between<uint32_t>(1, 1000000000));
  flags
      .Add(&reconciliation_interval_seconds_, "reconciliation_interval",
           "How often all tasks are reconciled with the master, in seconds.")
      .Check(Between<uint32_t>(1, 1000000000));
  flags.Add(&decline_offer_duration_ms_, "decline_offer_duration",
            "How long an offer that fits no queued run is refused, in "
            "milliseconds.");
}

chronos::ChronosOptions ChronosFlags::ToOptions() const {
  using std::chrono::milliseconds;
  using std::chrono::seconds;
  chronos::ChronosOptions options = options_;
  if (task_epsilon_seconds_) {
    options.defaults.epsilon = absl::StrCat("PT", *task_epsilon_seconds_, "S");
  }
  options.runs.retry_delay = milliseconds(failure_retry_ms_);
  options.runs.unreachable_timeout = seconds(unreachable_timeout_seconds_);
  options.mesos.failover_timeout = seconds(failover_timeout_seconds_);
  options.mesos.reconciliation_interval =
      seconds(reconciliation_interval_seconds_);
  options.mesos.decline_duration = milliseconds(decline_offer_duration_ms_);
  if (notification_url_) {
    options.webhook = *chronos::ParseWebhook(*notification_url_);
  }
  return options;
}

}  // namespace quorate::prod
