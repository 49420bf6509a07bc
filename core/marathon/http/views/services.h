// What a load balancer or a name server needs to know about an app.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_SERVICES_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_SERVICES_H_

#include "core/marathon/state/state.h"

namespace quorate::answers {
class Service;
}  // namespace quorate::answers

namespace quorate::marathon {

// The labels of an app or a pod, and for each of its ports the address and the
// state of every running instance. Each instance is judged by the ports and
// checks of its own version, so an upgrade that changes them keeps the old ones
// serving. If the versions differ in their routes, `versions` has the labels
// and the ports of each.
void WriteService(const State& state, const RunSpec& app,
                  answers::Service& out);

// The definition to pass to WriteService, or null. An app or a pod that has
// left the catalog has one until its instances are stopped.
RunSpecPtr PublishedDefinition(const State& state, const Workload& workload);

// Adds the `instances`: the addresses and ports of each running
// instance of an app or a pod, also if it has no ports.
void PutServiceInstances(const State& state, const RunSpec& app,
                         answers::Service& out);

// Whether a running instance should get traffic.
bool Serves(const Instance& instance);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_SERVICES_H_
