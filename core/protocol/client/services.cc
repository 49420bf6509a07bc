#include "core/protocol/client/services.h"

namespace quorate::client {

void ServiceEndpoint::Read(const Field& in) {
  in.Required("ip", ip);
  in.Required("port", port);
  in.Required("state", state);
  in.Optional("taskId", task_id);
  in.Optional("restarting", restarting);
}

void ServicePort::Read(const Field& in) {
  in.Required("servicePort", number);
  in.Required("protocol", protocol);
  in.Optional("healthCheck", check);
  in.Required("endpoints", endpoints);
}

void BoundPort::Read(const Field& in) {
  in.Optional("name", name);
  in.Required("protocols", protocols);
  in.Optional("hostPort", host_port);
  in.Optional("containerPort", container_port);
}

void ServiceInstance::Read(const Field& in) {
  in.Required("taskId", task_id);
  in.Required("state", state);
  in.Required("agentIp", agent_ip);
  in.Optional("containerIp", container_ip);
  in.Optional("bridged", bridged);
  in.Optional("listed", listed);
  in.Required("ports", ports);
}

void Routes::Read(const Field& in) {
  in.Optional("labels", labels);
  in.Required("ports", ports);
  in.Optional("inDoubt", in_doubt);
}

void ServedApp::Read(const Field& in) {
  in.Required("id", id);
  in.Optional("claimsSince", claims_since);
  in.Optional("contestedClaims", contested_claims);
  in.Read(routes);
  in.Optional("versions", versions);
  in.Optional("deploying", deploying);
  in.Optional("getsEveryClient", gets_every_client);
  in.Optional("instances", instances);
}

void ServiceList::Read(const Field& in) {
  in.Required("services", services);
  in.Optional("frameworkName", framework_name);
  in.Optional("marathonIp", marathon_ip);
  in.Optional("master", master);
  in.Optional("agents", agents);
  in.Optional("servers", servers);
  in.Optional("barrier", barrier);
  in.Optional("certificates", certificates);
  in.Optional("floatingAddress", floating_address);
  in.Optional("floatingPeers", floating_peers);
}

void Event::Read(const Field& in) {
  in.Optional("appId", app_id);
  in.Optional("runSpecId", app_id);
}

}  // namespace quorate::client
