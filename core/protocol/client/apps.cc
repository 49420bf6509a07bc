#include "core/protocol/client/apps.h"

namespace quorate::client {

void Volume::Read(const Field& in) { persistent = in.Has("persistent"); }

void HealthCheck::Read(const Field& in) {
  in.Optional("protocol", protocol);
  in.Optional("path", path);
  in.Optional("port", port);
  in.Optional("portIndex", port_index);
  in.Optional("gracePeriodSeconds", grace_period_seconds);
  in.Optional("intervalSeconds", interval_seconds);
  in.Optional("timeoutSeconds", timeout_seconds);
  in.Optional("maxConsecutiveFailures", max_failures);
}

void Definition::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("version", version);
  in.Optional("versionInfo.lastConfigChangeAt", last_config_change);
  in.Optional("instances", instances);
  in.Optional("upgradeStrategy.maximumOverCapacity", maximum_over_capacity);
  in.Optional("container.volumes", volumes);
  in.Optional("labels", labels);
  in.Optional("healthChecks", health_checks);
  in.Optional("storeUrls", store_urls);
  in.Optional("containers", containers);
  in.Optional("scaling.instances", instances);
  in.Optional("scheduling.upgrade.maximumOverCapacity", maximum_over_capacity);
  in.Optional("volumes", volumes);
}

void PortMapping::Read(const Field& in) {
  in.Optional("servicePort", service_port);
  in.Optional("containerPort", container_port);
  in.Optional("hostPort", host_port);
  in.Optional("protocol", protocol);
}

void PortDefinition::Read(const Field& in) {
  in.Optional("port", port);
  in.Optional("protocol", protocol);
}

void ReadinessResult::Read(const Field& in) {
  in.Required("taskId", task_id);
  in.Required("ready", ready);
}

void AppWithTasks::Read(const Field& in) {
  in.Read(definition);
  in.Optional("container.portMappings", mappings);
  // Marathon 1.4 has them inside `docker`.
  if (!in.Has("container.portMappings"))
    in.Optional("container.docker.portMappings", mappings);
  in.Optional("portDefinitions", ports);
  in.Optional("readinessCheckResults", readiness);
  in.Optional("tasks", tasks);
}

void VersionList::Read(const Field& in) {
  in.Has("versions") ? in.Required("versions", versions) : in.Read(versions);
}

void Group::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("dependencies", dependencies);
  in.Optional("enforceRole", enforce_role);
}

void MarathonConfig::Read(const Field& in) {
  in.Optional("mesos_role", mesos_role);
  in.Optional("default_network_name", default_network_name);
  in.Optional("features", features);
  in.Optional("local_port_min", local_port_min);
  in.Optional("local_port_max", local_port_max);
  in.Optional("decline_offer_duration", decline_offer_ms);
  in.Optional("task_launch_timeout", task_launch_timeout_ms);
  replace_on_suspicion = std::erase(features, "replace_on_suspicion") > 0;
}

void MarathonInfo::Read(const Field& in) {
  in.Optional("frameworkId", framework_id);
  in.Optional("version", version);
  in.Optional("buildref", buildref);
  in.RequiredIf(framework_id.empty(), "marathon_config", config);
  posts_events = in.Has("event_subscriber");
}

void Event::Read(const Field& in) {
  in.Optional("appId", app_id);
  in.Optional("runSpecId", app_id);
}

}  // namespace quorate::client
