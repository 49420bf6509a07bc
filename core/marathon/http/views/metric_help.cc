#include "core/marathon/http/views/metric_help.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/protocol/monitoring/help.h"

namespace quorate::marathon {
namespace {

constexpr monitoring::MetricHelp kMarathonHelp[] = {
    {"apps.active.gauge", "Apps that are defined."},
    {"apps.suspended.gauge",
     "Apps and pods that are suspended after failures."},
    {"deployments.active.gauge", "Deployments that are running."},
    {"deployments.counter", "Deployments started."},
    {"deployments.dismissed.counter",
     "Deployments refused because too many were running."},
    {"deployments.failed.counter", "Deployments that failed."},
    {"groups.active.gauge", "Groups that are defined."},
    {"http.event-streams.active.gauge", "Clients of the event stream."},
    {"http.event-streams.buffered.gauge.bytes",
     "Events that wait for clients."},
    {"http.event-streams.dropped.counter",
     "Clients of the event stream that were disconnected as too slow."},
    {"http.event-streams.responses.size.counter.bytes",
     "Bytes sent on event streams."},
    {"http.requests.active.gauge", "Requests that await their response."},
    {"http.requests.duration.timer.seconds", "Duration of requests."},
    {"http.requests.size.counter.bytes", "Bytes of requests."},
    {"http.requests.size.gzipped.counter.bytes",
     "Uncompressed bytes of requests in gzip."},
    {"http.responses.size.counter.bytes", "Bytes of responses."},
    {"http.responses.size.gzipped.counter.bytes",
     "Uncompressed bytes of responses to clients that accept gzip."},
    {"instances.inflight-kill-attempts.gauge",
     "Attempts made for the kills that are not confirmed."},
    {"instances.inflight-kills.gauge", "Kills that are not confirmed."},
    {"instances.launch-overdue.gauge",
     "Instances that do not run after --task_launch_timeout."},
    {"instances.queued.gauge", "Instances that wait to be launched."},
    {"instances.running.gauge", "Instances that are running."},
    {"instances.staged.gauge",
     "Instances that are launched and not yet running."},
    {"leader.gauge", "1 on the leader, otherwise 0."},
    {"leadership.duration.gauge.seconds",
     "Time since this instance was elected; 0 on a standby."},
    {"mesos.calls.refused.counter", "Calls that the master refused."},
    {"mesos.calls.revive.counter", "REVIVE calls."},
    {"mesos.calls.suppress.counter", "SUPPRESS calls."},
    {"mesos.offer-operations.launch-group.counter", "LAUNCH_GROUP operations."},
    {"mesos.offer-operations.launch.counter", "LAUNCH operations."},
    {"mesos.offer-operations.reserve.counter", "RESERVE operations."},
    {"mesos.offers.declined.counter", "Offers declined."},
    {"mesos.offers.incoming.counter", "Offers received."},
    {"mesos.offers.used.counter", "Offers accepted."},
    {"mesos.subscribed.gauge", "1 while Marathon is subscribed to a master."},
    {"mesos.task-updates.counter", "Status updates received."},
    {"persistence.gc.compaction.duration.timer.seconds",
     "No samples: there is no compaction phase."},
    {"persistence.gc.runs.counter", "Snapshots of the store."},
    {"persistence.gc.scan.duration.timer.seconds",
     "No samples: there is no scan phase."},
    {"pods.active.gauge", "Pods that are defined."},
    {"reservations.gauge", "Reservations for persistent volumes."},
    {"tasks.launched.counter", "Tasks launched."},
    {"uptime.gauge.seconds", "Time since the process started."},
    {"m1_rate", "Events per second in the last minute."},
    {"m5_rate", "Events per second in the last 5 minutes."},
    {"m15_rate", "Events per second in the last 15 minutes."},
    {"mean_rate", "Events per second in this term."},
    {"max", "The largest recent sample."},
    {"mean", "The mean of the recent samples."},
    {"min", "The smallest recent sample."},
    {"stddev", "The standard deviation of the recent samples."},
};

}  // namespace

std::string MetricHelpOf(absl::string_view name) {
  absl::ConsumePrefix(&name, "marathon.");
  const absl::string_view listed = monitoring::FindHelp(name, kMarathonHelp);
  if (!listed.empty()) return std::string(listed);
  // The next part of these names is a class of statuses, or a method.
  if (absl::ConsumePrefix(&name, "http.responses.")) {
    return absl::StrCat("Responses with a status of ",
                        name.substr(0, name.find('.')), ".");
  }
  if (absl::ConsumePrefix(&name, "http.requests.")) {
    return absl::StrCat("Duration of ",
                        absl::AsciiStrToUpper(name.substr(0, name.find('.'))),
                        " requests.");
  }
  return "";
}

}  // namespace quorate::marathon
