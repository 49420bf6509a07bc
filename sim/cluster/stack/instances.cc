#include "sim/cluster/stack/instances.h"

#include <algorithm>
#include <csignal>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "core/base/http/server.h"
#include "io/guarded_path.h"
#include "sim/world/containers.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kStartupTime = 1s;

class WebServer final : public Program {
 public:
  WebServer(World& world, io::Environment& environment,
            const io::Endpoint& address,
            std::function<bool(const std::string& path)> refuses)
      : server_(environment.clock(), {},
                [refuses = std::move(refuses)](const http::Request& request,
                                               http::Responder responder) {
                  responder.Send(refuses(request.path)
                                     ? http::Response::Text(503, "")
                                     : http::Response::Text(200, "ok"));
                }),
        acceptor_(environment.network().Listen(
            address, [this](std::unique_ptr<io::Connection> connection) {
              server_.Adopt(std::move(connection), "");
            })) {
    if (acceptor_.ok()) return;
    world.Fail("an instance cannot listen: " + acceptor_.status().ToString());
  }

 private:
  http::Server server_;
  const absl::StatusOr<std::unique_ptr<io::Acceptor>> acceptor_;
};

int NumberOrZero(absl::string_view text) {
  int number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

}  // namespace

std::string Instance::Variable(const std::string& name) const {
  const auto found = spec.environment.find(name);
  return found == spec.environment.end() ? "" : found->second;
}

std::string Instance::ReadOnHost(const std::string& path) const {
  const auto file = host->files().Find(path, true);
  return file.ok() ? (*file)->content : "";
}

std::string Instance::DataDirectory(const std::string& path) const {
  if (spec.isolation != nullptr) {
    for (const io::Mount& mount : spec.isolation->mounts) {
      if (mount.target.ends_with("/" + path)) return io::Unguard(mount.source);
    }
  }
  return spec.directory + "/" + path;
}

std::string Instance::ToString() const {
  return absl::StrCat(app, " r", revision, " at ", host->name(), ":",
                      address.port);
}

// A task id ends with the container's name and the incarnation.
std::string Instance::instance_id() const {
  const std::string id = task_id();
  return id.substr(0, id.rfind('.', id.rfind('.') - 1));
}

int Instance::index() const {
  return NumberOrZero(Variable("QUORATE_INSTANCE_INDEX"));
}

Instances::~Instances() {
  for (const std::function<void()>& unwatch : unwatch_) unwatch();
}

void Instances::Watch(AgentNode& host) {
  HostContainers& containers = host.containers();
  const auto started = containers.on_command;
  const auto ended = containers.on_command_ended;
  containers.on_command = [=, this, &host](const io::ContainerSpec& spec) {
    if (started) started(spec);
    OnCommand(host, spec);
  };
  containers.on_command_ended = [=, this](const std::string& id,
                                          std::optional<int> wait_status) {
    if (ended) ended(id, wait_status);
    OnCommandEnded(id, wait_status);
  };
  unwatch_.emplace_back([=, &containers] {
    containers.on_command = started;
    containers.on_command_ended = ended;
  });
}

void Instances::OnCommand(Host& host, const io::ContainerSpec& spec) {
  const auto container = spec.environment.find("MARATHON_CONTAINER_ID");
  if (spec.id.find(".check-") != std::string::npos || spec.arguments.empty() ||
      (container != spec.environment.end() && container->second == "side"))
    return;
  Instance& instance = history_.emplace_back(
      Instance{.host = &host, .spec = spec, .started = world_.now()});
  instance.app = instance.Variable("MARATHON_APP_ID") +
                 instance.Variable("CHRONOS_JOB_NAME");
  instance.revision = NumberOrZero(instance.Variable("REVISION"));
  if (absl::string_view script = spec.arguments.back();
      absl::ConsumePrefix(&script, "echo "))
    instance.revision = NumberOrZero(script.substr(0, script.find(';')));
  const std::string port =
      instance.Variable("PORT0") + instance.Variable("EP_HOST_HTTP");
  instance.address = {host.ip(), static_cast<uint16_t>(NumberOrZero(port))};
  running_[spec.id] = &instance;
  NoteChange(instance, "starts");
  if (instance.Variable("LISTENS") == "true") ListenSoon(instance);
  if (on_started) on_started(instance);
}

void Instances::ListenSoon(Instance& instance) {
  world_.After(kStartupTime, "an instance listens", [this, &instance] {
    if (instance.ended) return;
    if (!instance.host->up()) return ListenSoon(instance);
    instance.listening_since = world_.now();
    instance.server = &instance.host->Start(
        absl::StrCat(instance.host->name(), "/port", instance.address.port),
        [this, &instance](io::Environment& environment) {
          return std::make_unique<WebServer>(
              world_, environment, instance.address,
              [this, &instance](const std::string& path) {
                return refuses && refuses(instance, path);
              });
        });
  });
}

void Instances::OnCommandEnded(const std::string& container,
                               std::optional<int> status) {
  const auto entry = running_.extract(container);
  if (entry.empty()) return;
  Instance& instance = *entry.mapped();
  instance.ended = world_.now();
  instance.wait_status = status;
  if (status && instance.server != nullptr) instance.server->Terminate();
  NoteChange(instance, status ? "ends" : "is lost");
  if (on_ended) on_ended(instance);
}

void Instances::NoteChange(const Instance& instance, const char* verb) {
  if (!instance.app.starts_with('/')) return;
  last_change_ = world_.now();
  transcript_.Add(instance.ToString(), " ", verb);
  ++changes_;
  if (on_change) on_change();
}

void Instances::Crash(const Instance& instance) {
  running_.at(instance.spec.id)->sick_since = world_.now();
  transcript_.Add(instance.ToString(), " crashes");
  Process* const killer =
      instance.server != nullptr ? instance.server : instance.agent().process();
  const absl::Status killed =
      killer->containers().Signal(instance.spec.id, SIGKILL);
  if (!killed.ok()) transcript_.Fail("cannot kill it: ", killed.message());
}

Instances::List Instances::Started(const std::string& app) const {
  List list;
  for (const Instance& instance : history_) {
    if (instance.app == app) list.push_back(&instance);
  }
  return list;
}

Instances::List Instances::Running() const {
  List list;
  for (const auto& [container, instance] : running_) list.push_back(instance);
  return list;
}

Instances::List Instances::Running(const std::string& app) const {
  List list;
  for (const auto& [container, instance] : running_) {
    if (instance->app == app) list.push_back(instance);
  }
  return list;
}

Instances::List Instances::Healthy(const std::string& app) const {
  List list = Running(app);
  std::erase_if(list, [](const Instance* each) { return !each->healthy(); });
  return list;
}

}  // namespace quorate::sim::stack
