// Marathon as a framework for a FrameworkHost: the routes that every instance
// serves, and the Assembly and the API of each term of leadership.
//
//   framework_host::FrameworkHost host(environment, host_options);
//   absl::Status started = host.Start(marathon::NewFactory(options));

#ifndef QUORATE_CORE_MARATHON_MARATHON_H_
#define QUORATE_CORE_MARATHON_MARATHON_H_

#include <functional>

#include "core/definitions/spec/rules.h"
#include "core/framework/host/framework.h"
#include "core/marathon/engine/context/options.h"

namespace quorate::marathon {

struct AcmeBackend;
class Engine;
struct VolumeParts;

struct MarathonOptions {
  // mesos_role and gpu_resources are taken from `rules`. An empty hostname or
  // webui_url is taken from the host.
  EngineOptions engine;
  SpecRules rules;
  size_t event_stream_max_outstanding_messages = 1024;
  // Called for each term. If null, no public certificates can be ordered.
  std::function<AcmeBackend(io::Environment&)> new_acme_backend = nullptr;
};

framework_host::FrameworkFactory NewFactory(MarathonOptions options);

// `leader` must be a Marathon leader.
Engine& EngineOf(framework_host::Leader& leader);
VolumeParts& VolumePartsOf(framework_host::Leader& leader);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_MARATHON_H_
