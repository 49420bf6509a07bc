#include "core/definitions/spec/one_off.h"

#include "core/definitions/spec/id.h"

namespace quorate::marathon {
namespace {

constexpr int kOneOffStartSeconds = 600;

void MakeIdle(TaskTemplate& task) {
  task.cmd.clear();
  task.args = {"--idle"};
  task.health_checks.clear();
  task.readiness_checks.clear();
  task.check.reset();
  task.check_selects_primary = false;
  task.port_definitions.clear();
  task.require_ports = false;
  task.tty.reset();
  task.hooks.clear();
  if (task.resolved_image) task.resolved_image->ports.clear();
  auto& parameters = task.container->parameters;
  std::erase_if(parameters, [](const auto& each) {
    return each.first == "entrypoint" || each.first == "init" ||
           each.first == "stop-signal";
  });
  // The agent mounts this program, so the image needs no `sleep`.
  parameters.emplace_back("entrypoint", "/dev/init");
  parameters.emplace_back("init", "true");
}

}  // namespace

bool IsOneOff(const RunSpec& spec) {
  const auto label = spec.labels.find(kOneOffLabel);
  return label != spec.labels.end() && label->second == "true";
}

Service OneOffOf(const Service& service, const std::string& suffix) {
  Service copy = {.id = service.id + suffix,
                  .task = service.task,
                  .mounts = service.mounts,
                  .image_volumes = ImageVolumes::kDiscard,
                  .compose = service.compose};
  copy.compose.one_off = true;
  if (!copy.compose.service.empty()) copy.compose.service += suffix;
  MakeIdle(copy.task);
  // As in Docker, an anonymous volume belongs to the service's own container.
  std::erase_if(copy.mounts, [&](const Mount& mount) {
    const auto* volume = mount.As<Mount::NamedVolume>();
    return volume != nullptr && ParentId(volume->name) == service.id;
  });
  copy.restart.max_failures = 1;
  copy.upgrade.capacity = {0, 0};
  copy.upgrade.deadline_seconds = kOneOffStartSeconds;
  copy.upgrade.min_uptime_seconds = copy.upgrade.drain_seconds = 0;
  copy.lost_host.unreachable = service.lost_host.unreachable;
  return copy;
}

}  // namespace quorate::marathon
