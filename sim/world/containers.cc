#include "sim/world/containers.h"

#include <algorithm>
#include <csignal>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "sim/world/network.h"
#include "sim/world/script.h"

namespace quorate::sim {
namespace {

constexpr char kShell[] = "/bin/sh";
// How long after an OOM kill the rest of the container is destroyed, at most.
constexpr io::Duration kMaxOomDelay = std::chrono::milliseconds(20);

uint64_t BytesBelow(const FileSystem::Node& node) {
  uint64_t bytes = node.content.size();
  for (const auto& [name, child] : node.children) bytes += BytesBelow(*child);
  return bytes;
}

// Marathon sets QUORATE_PORT_N for each mapped port N of a Compose service.
std::vector<uint16_t> MappedPortsOf(const io::ContainerSpec& spec) {
  std::vector<uint16_t> ports;
  if (!spec.environment.contains("MARATHON_APP_LABEL_QUORATE_COMPOSE_SERVICE"))
    return ports;
  for (const auto& [name, value] : spec.environment) {
    absl::string_view number = absl::StripPrefix(name, "QUORATE_");
    uint32_t port = 0;
    if (absl::ConsumePrefix(&number, "PORT_") &&
        absl::SimpleAtoi(number, &port) && std::ranges::count(ports, port) == 0)
      ports.push_back(port);
  }
  std::ranges::sort(ports);
  return ports;
}

absl::Status NotRunning(const std::string& id) {
  return absl::NotFoundError(absl::StrCat("container ", id, " is not running"));
}

}  // namespace

std::string ContainerName(absl::string_view host, absl::string_view id) {
  return absl::StrCat(host, "/", id.substr(0, 12));
}

struct HostContainers::Container {
  io::ContainerInfo info;
  // ContainerSpec::parent, or for a nested container that of its launcher.
  std::string parent;
  bool nested = false;
  bool keep_exit = false;
  bool survives_oom_kill = false;
  bool frozen = false;
  io::ContainerLimits limits;
  std::vector<uint16_t> mapped_ports;
  uint64_t memory_bytes = 0;  // Its own.
  // Set after an OOM kill, to the memory that was in use then.
  std::optional<uint64_t> out_of_memory;
  uint64_t oom_kills = 0;
  // One of the two.
  std::unique_ptr<Script> script;
  Process* process = nullptr;
  // The processes that launched it and that wait for it. Only the launcher
  // receives its exit status.
  Process* launcher = nullptr;
  Process* waiter = nullptr;
  io::Containers::OnExited on_exited;
  // Signals that wait until it is no longer stuck.
  std::optional<std::vector<int>> stuck;
  // It has ended, and is to be removed.
  std::optional<int> wait_status;
};

// The containers as one process sees them.
class HostContainers::View final : public io::Containers {
 public:
  View(HostContainers& owner, Process& process)
      : owner_(owner), process_(process) {}

  void Launch(const io::ContainerSpec& spec, OnLaunched done) override {
    auto info = owner_.Launch(process_, spec);
    process_.Later(
        kForkCost, "launched",
        [info = std::move(info), done = std::move(done)] { done(info); });
  }

  void Wait(const std::string& id, OnExited done) override {
    auto found = owner_.running_.find(id);
    if (found != owner_.running_.end()) {
      found->second->waiter = &process_;
      found->second->on_exited = std::move(done);
      return;
    }
    io::ContainerExit exit;
    auto ended = ended_.find(id);
    if (ended != ended_.end()) {
      exit.wait_status = ended->second;
      ended_.erase(ended);
    }
    for (const auto& [parent, exits] : owner_.kept_exits_) {
      if (const auto kept = exits.find(id); kept != exits.end()) {
        exit = kept->second;
      }
    }
    if (const auto kept = owner_.unreaped_.find(id);
        kept != owner_.unreaped_.end()) {
      exit = kept->second;
    }
    process_.Later(io::Duration::zero(), "exited",
                   [exit, done = std::move(done)] { done(exit); });
  }

  absl::Status Signal(const std::string& id, int signal) override {
    auto found = owner_.running_.find(id);
    if (found == owner_.running_.end()) return NotRunning(id);
    // Deliver from a separate event, because the signal may end the caller.
    owner_.host_.world().After(
        io::Duration::zero(), "signal",
        [&owner = owner_, id, signal] { owner.Take(id, signal); });
    return absl::OkStatus();
  }

  void Destroy(const std::string& id) override {
    Signal(id, SIGKILL).IgnoreError();  // Gone already is as good.
    for (auto& [parent, exits] : owner_.kept_exits_) exits.erase(id);
    owner_.unreaped_.erase(id);
  }

  void List(OnListed done) override {
    std::vector<io::ContainerInfo> all;
    for (const auto& [id, container] : owner_.running_) {
      all.push_back(container->info);
    }
    for (const auto& [id, exit] : owner_.unreaped_) all.push_back({.id = id});
    std::ranges::sort(all, {}, &io::ContainerInfo::id);
    process_.Later(
        io::Duration::zero(), "listed",
        [all = std::move(all), done = std::move(done)] { done(all); });
  }

  io::IsolationSupport Support() override {
    return {.cpu = true,
            .memory = true,
            .pids = true,
            .namespaces = true,
            .nesting = true};
  }

  absl::Status Update(const std::string& id,
                      const io::ContainerLimits& limits) override {
    Container* const container = owner_.FindRunning(id);
    if (container == nullptr) return NotRunning(id);
    const std::optional<uint64_t> before = container->limits.memory_bytes;
    container->limits = limits;
    if (limits.memory_bytes.has_value()) {
      container->limits.memory_bytes =
          before ? std::max(before, limits.memory_bytes) : std::nullopt;
    }
    return absl::OkStatus();
  }

  absl::StatusOr<io::ContainerUsage> Usage(const std::string& id) override {
    const Container* const container = owner_.FindRunning(id);
    if (container == nullptr) return NotRunning(id);
    return owner_.UsageOf(*container);
  }

  void MeasureDirectory(const std::string& path, OnMeasured done) override {
    const auto node = owner_.host_.files().Find(path, true);
    absl::StatusOr<uint64_t> bytes = uint64_t{0};
    if (node.ok()) {
      bytes = BytesBelow(**node);
    } else {
      bytes = node.status();
    }
    process_.Later(kForkCost, "measured",
                   [bytes, done = std::move(done)] { done(bytes); });
  }

  void Sockets(const std::string& id, const OnSockets& done) override {
    const Container* container = owner_.FindRunning(id);
    if (container == nullptr) return done(NotRunning(id));
    done(owner_.sockets.contains(id)
             ? owner_.sockets.at(id)
             : io::ContainerSockets{.listening = container->mapped_ports});
  }

  std::string FreezerOf(const std::string& id) override {
    return owner_.running_.contains(id) ? id : "";
  }
  bool IsFrozen(const std::string& id) override { return owner_.IsFrozen(id); }
  absl::Status Thaw(const std::string& id) override {
    owner_.SetFrozen(id, false);
    return absl::OkStatus();
  }

  io::StdioProvider* stdio() override {
    if (stdio_ == nullptr) stdio_ = owner_.stdio.For(process_);
    return stdio_.get();
  }

  // Keeps the status of a child of this process that was not waited for yet.
  void KeepStatus(const std::string& id, std::optional<int> status) {
    ended_[id] = status;
  }

 private:
  HostContainers& owner_;
  Process& process_;
  std::unique_ptr<io::StdioProvider> stdio_;
  std::map<std::string, std::optional<int>> ended_;
};

HostContainers::HostContainers(Host& host)
    : host_(host),
      random_(
          host.world().NewRandom(absl::StrCat("containers ", host.name()))) {}
HostContainers::~HostContainers() = default;

void HostContainers::Register(const std::string& name, Registered program) {
  programs_[name] = std::move(program);
}

std::unique_ptr<io::Containers> HostContainers::For(Process& process) {
  return std::make_unique<View>(*this, process);
}

std::string HostContainers::IdOf(const Process& process) const {
  for (const auto& [id, container] : running_) {
    if (container->process == &process) return id;
  }
  return "";
}

absl::StatusOr<io::ContainerInfo> HostContainers::Fork(const std::string& id) {
  if (Draw(faults.fork_fails)) {
    host_.world().Took(Fault::kForkFailed, host_.name());
    return absl::ResourceExhaustedError(
        absl::StrCat("launching ", id, ": no processes left"));
  }
  if (free_pids_.empty() || !Draw(faults.pid_reused)) {
    return io::ContainerInfo{id, next_pid_++};
  }
  host_.world().Took(Fault::kPidReused, host_.name());
  const size_t which = random_->Below(free_pids_.size());
  const io::ContainerInfo info{id, free_pids_[which]};
  free_pids_.erase(free_pids_.begin() + static_cast<ptrdiff_t>(which));
  return info;
}

absl::StatusOr<io::ContainerInfo> HostContainers::Launch(
    Process& launcher, const io::ContainerSpec& spec) {
  if (!io::IsContainerId(spec.id))
    return absl::InvalidArgumentError(
        absl::StrCat("'", spec.id, "' is not the id of a container"));
  if (running_.contains(spec.id))
    return absl::AlreadyExistsError("container " + spec.id + " is running");
  if (!spec.parent.empty() && FindRunning(spec.parent) == nullptr)
    return NotRunning(spec.parent);
  ASSIGN_OR_RETURN(auto directory, host_.files().Find(spec.directory, true));
  auto info = Fork(spec.id);
  if (!info.ok()) return info;
  info->parent = spec.parent;
  auto container = std::make_unique<Container>();
  container->info = *info;
  container->launcher = &launcher;
  container->nested = spec.nested;
  container->parent = spec.nested ? IdOf(launcher) : spec.parent;
  if (spec.isolation != nullptr) {
    container->limits = spec.isolation->limits;
    container->keep_exit = spec.isolation->keep_exit;
    container->survives_oom_kill = spec.isolation->survives_oom_kill;
  }
  const std::string name = spec.program.substr(spec.program.rfind('/') + 1);
  host_.world().Note(host_.name(), "launches", spec.id);
  const FileSystem::Place inside{spec.directory, std::move(directory)};
  AppendToFile(host_.files(), spec.stdout_path, "", inside);
  AppendToFile(host_.files(), spec.stderr_path, "", inside);
  if (const auto program = programs_.find(name); program != programs_.end()) {
    running_[spec.id] = std::move(container);
    StartProgram(spec.id, program->second(spec));
    return info;
  }
  // The trial of a job runs none of the user's commands.
  std::optional<io::ContainerSpec> trial;
  if (spec.program == "/dev/init" && spec.arguments.back() == "--version") {
    trial.emplace(spec).arguments = {kShell, "-c", "true"};
  } else if (spec.program != kShell || spec.arguments.size() != 3 ||
             spec.arguments[1] != "-c") {
    return absl::NotFoundError(
        absl::StrCat("launching ", spec.program, ": no such program"));
  }
  container->mapped_ports = MappedPortsOf(spec);
  if (on_command && !trial) on_command(spec);
  const auto on_child_allocated = [this, &own = *container](uint64_t bytes) {
    const std::optional<uint64_t> limit = own.limits.memory_bytes;
    if (!limit || UsageOf(own).memory_bytes + bytes <= *limit) return;
    if (!own.survives_oom_kill) return Allocate(own.info.id, bytes);
    own.out_of_memory = limit;
    ++own.oom_kills;
  };
  container->script = std::make_unique<Script>(
      host_, trial.value_or(spec),
      Script::Callbacks{
          [this, id = spec.id](int status) { OnEnded(id, status); },
          [this, id = spec.id](uint64_t bytes) { Allocate(id, bytes); },
          on_child_allocated});
  running_[spec.id] = std::move(container);
  return info;
}

// After this event: a process does not begin inside another's callback.
void HostContainers::StartProgram(const std::string& id,
                                  ProgramFactory factory) {
  host_.world().After(
      kForkCost, "fork", [this, id, factory = std::move(factory)]() mutable {
        Container* const container = FindRunning(id);
        if (container == nullptr) return;
        Process& process =
            host_.Start(ContainerName(host_.name(), id), std::move(factory));
        container->process = &process;
        process.on_ended = [this, id](const Process::Ended& ended) {
          OnEnded(id, ended.killed ? SIGKILL : ExitStatus(ended.code));
        };
      });
}

HostContainers::Container* HostContainers::FindRunning(
    const std::string& id) const {
  const auto found = running_.find(id);
  if (found == running_.end() || found->second->wait_status) return nullptr;
  return found->second.get();
}

std::vector<io::ContainerInfo> HostContainers::Running() const {
  std::vector<io::ContainerInfo> infos;
  for (const auto& [id, container] : running_) {
    if (!container->wait_status) infos.push_back(container->info);
  }
  return infos;
}

absl::StatusOr<io::ContainerLimits> HostContainers::LimitsOf(
    const std::string& id) const {
  const Container* const container = FindRunning(id);
  if (container == nullptr) return NotRunning(id);
  return container->limits;
}

io::ContainerUsage HostContainers::UsageOf(const Container& container) const {
  io::ContainerUsage usage;
  usage.memory_bytes = container.memory_bytes;
  usage.processes = 1;
  for (const auto& [id, other] : running_) {
    if (other->parent != container.info.id || other->wait_status) continue;
    const io::ContainerUsage inside = UsageOf(*other);
    usage.memory_bytes += inside.memory_bytes;
    usage.processes += inside.processes;
  }
  usage.threads = usage.processes;
  usage.memory_rss_bytes = usage.memory_bytes;
  usage.out_of_memory = container.out_of_memory.has_value();
  usage.oom_kills = container.oom_kills;
  usage.memory_peak_bytes = container.out_of_memory.value_or(0);
  return usage;
}

// The kernel kills the process that exceeds a limit. The container around it
// ends a little later, so that an executor may see its task die first.
void HostContainers::Allocate(const std::string& id, uint64_t bytes) {
  Container* const victim = FindRunning(id);
  victim->memory_bytes += bytes;
  const Container* limited = victim;
  while (limited != nullptr &&
         UsageOf(*limited).memory_bytes <=
             limited->limits.memory_bytes.value_or(UINT64_MAX)) {
    limited = FindRunning(limited->parent);
  }
  if (limited == nullptr) return;
  Container* owner = victim;
  while (owner != limited && owner->nested) owner = FindRunning(owner->parent);
  owner->out_of_memory = limited->limits.memory_bytes;
  ++owner->oom_kills;
  host_.world().Note(host_.name(), "out of memory", id);
  if (owner != victim && owner->survives_oom_kill) return OnEnded(id, SIGKILL);
  host_.world().After(
      random_->Between(io::Duration::zero(), kMaxOomDelay), "signal",
      [this, owner_id = owner->info.id] { Take(owner_id, SIGKILL); });
  OnEnded(id, SIGKILL);
}

void HostContainers::Hold(const std::string& id, const std::string& resource) {
  held_[id].insert(resource);
}

void HostContainers::Release(const std::string& id,
                             const std::string& resource) {
  const auto found = held_.find(id);
  if (found == held_.end()) return;
  found->second.erase(resource);
  if (found->second.empty()) held_.erase(found);
}

bool HostContainers::KillAny(int signal) {
  std::vector<std::string> alive;
  for (const auto& [id, container] : running_) {
    if (!container->wait_status) alive.push_back(id);
  }
  if (alive.empty()) return false;
  const std::string& id = alive[random_->Below(alive.size())];
  host_.world().Took(Fault::kContainerKilled, ContainerName(host_.name(), id));
  Take(id, signal);
  return true;
}

// A signal arrives, or waits for its container to come back from the kernel.
void HostContainers::Take(const std::string& id, int signal) {
  auto found = running_.find(id);
  if (found == running_.end() || found->second->wait_status) return;
  Container& container = *found->second;
  if (container.stuck) return container.stuck->push_back(signal);
  if (!Draw(faults.stuck)) return Signal(container, signal);
  host_.world().Took(Fault::kContainerStuck, host_.name());
  container.stuck.emplace({signal});
  host_.world().After(random_->Between(io::Duration::zero(), faults.max_stuck),
                      "comes back", [this, id, pid = container.info.pid] {
                        auto back = running_.find(id);
                        if (back == running_.end() ||
                            back->second->info.pid != pid ||
                            !back->second->stuck) {
                          return;
                        }
                        const std::vector<int> signals =
                            *std::exchange(back->second->stuck, std::nullopt);
                        for (int each : signals) {
                          back = running_.find(id);
                          if (back != running_.end())
                            Signal(*back->second, each);
                        }
                      });
}

void HostContainers::Signal(Container& container, int signal) {
  const std::string id = container.info.id;
  if (container.script != nullptr) {
    if (signal == SIGKILL || !container.script->ignores(signal)) {
      OnEnded(id, signal);
    }
  } else if (container.process != nullptr) {
    container.process->Terminate();
  } else {
    OnEnded(id, signal);  // Before it began.
  }
}

void HostContainers::OnEnded(const std::string& id, int wait_status) {
  auto found = running_.find(id);
  if (found == running_.end() || found->second->wait_status) return;
  Container& container = *found->second;
  container.wait_status = wait_status;
  container.process = nullptr;
  if (container.script != nullptr) {
    container.script->Stop();
    if (on_command_ended) on_command_ended(id, wait_status);
  }
  host_.world().Note(host_.name(), "container ends",
                     static_cast<uint64_t>(wait_status));
  kept_exits_.erase(id);
  // Nested containers end with their parent.
  std::vector<std::string> nested;
  for (const auto& [other, candidate] : running_) {
    if (candidate->parent == id) nested.push_back(other);
  }
  for (const std::string& other : nested) {
    auto child = running_.find(other);
    if (child != running_.end() && !child->second->wait_status) {
      Signal(*child->second, SIGKILL);
    }
  }
  if (!Draw(faults.remove_busy)) return Remove(id);
  host_.world().Took(Fault::kContainerRemoveBusy, host_.name());
  host_.world().After(
      random_->Between(io::Duration::zero(), faults.max_remove_busy), "removes",
      [this, id] { Remove(id); });
}

void HostContainers::Remove(const std::string& id) {
  auto found = running_.find(id);
  // A loss of power may have been quicker.
  if (found == running_.end() || !found->second->wait_status) return;
  std::unique_ptr<Container> container = std::move(found->second);
  running_.erase(found);
  free_pids_.push_back(container->info.pid);
  ReportExit(*container);
  // A script that ends itself is still on the stack.
  host_.world().After(
      io::Duration::zero(), "reap",
      [dead = std::shared_ptr<Container>(std::move(container))] {});
}

void HostContainers::ReportExit(Container& container) {
  io::ContainerExit exit{container.wait_status,
                         container.out_of_memory.has_value(),
                         container.out_of_memory.value_or(0)};
  const std::string& parent = container.info.parent;
  Process* const waiter = container.waiter;
  const bool waits = waiter != nullptr && waiter->alive();
  const bool is_kept = !parent.empty() || container.keep_exit;
  const bool not_parent = waits && waiter != container.launcher && !is_kept;
  if (not_parent || Draw(faults.status_lost)) {
    host_.world().Took(Fault::kExitStatusLost, host_.name());
    exit.wait_status.reset();
  }
  if (FindRunning(parent) != nullptr) {
    kept_exits_[parent][container.info.id] = exit;
  }
  if (container.keep_exit) unreaped_[container.info.id] = exit;
  if (waits) {
    waiter->Later(
        io::Duration::zero(), "exited",
        [exit, done = std::move(container.on_exited)] { done(exit); });
  } else if (!is_kept && container.launcher->alive()) {
    static_cast<View&>(container.launcher->containers())
        .KeepStatus(container.info.id, exit.wait_status);
  }
}

void HostContainers::LosePower() {
  for (const auto& [id, container] : running_) {
    if (container->script != nullptr && !container->wait_status &&
        on_command_ended) {
      on_command_ended(id, std::nullopt);
    }
  }
  running_.clear();
  free_pids_.clear();
  kept_exits_.clear();
  unreaped_.clear();
  held_.clear();
}

void HostContainers::Wake() {
  for (const auto& [id, container] : running_) {
    if (container->script != nullptr && !container->wait_status) {
      container->script->Arm();
    }
  }
}

void HostContainers::SetFrozen(const std::string& id, bool frozen) {
  if (Container* container = FindRunning(id)) container->frozen = frozen;
}

bool HostContainers::IsFrozen(const std::string& id) const {
  const Container* container = FindRunning(id);
  return container && (container->frozen || IsFrozen(container->parent));
}

}  // namespace quorate::sim
