#include "core/agent/launch_steps/secrets_step.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/launch_steps/secrets.h"
#include "core/security/auth/secret_name.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr uint32_t kHeldSecretsVersion = 1;

const Launch& ExecutorOf(const Launch& launch) {
  return launch.parent == nullptr ? launch : ExecutorOf(*launch.parent);
}

bool RunsInImage(const Launch& launch) {
  return HasImage(launch.config.container) ||
         (launch.parent != nullptr && RunsInImage(*launch.parent));
}

// A copy of one container's references, for the work queue, which must not
// touch what the loop can read.
struct Resolution {
  explicit Resolution(const ContainerConfig& config)
      : command(config.command), container(config.container) {
    references.Add(command);
    references.Add(container);
  }

  // A later variable replaces an earlier one of the same name, secret or not.
  void SetVariables(io::ContainerSpec& spec) const {
    for (const auto& variable : command.environment().variables()) {
      spec.environment[variable.name()] = variable.has_secret()
                                              ? variable.secret().value().data()
                                              : variable.value();
    }
  }

  mesos::v1::CommandInfo command;
  mesos::v1::ContainerInfo container;
  SecretReferences references;
};

// Nothing is synced, because the file system does not outlast the containers.
absl::Status WriteHeld(io::Disk& disk, const std::string& path,
                       const StoredSecrets& secrets) {
  wire::HeldSecrets held;
  held.set_version(kHeldSecretsVersion);
  for (const auto& [name, secret] : secrets) *held.add_secrets() = secret;
  RETURN_IF_ERROR(WriteFile(disk, path + ".new", held.SerializeAsString()));
  return disk.Rename(path + ".new", path);
}

absl::StatusOr<StoredSecrets> ReadHeld(io::Disk& disk,
                                       const std::string& path) {
  ASSIGN_OR_RETURN(const std::string bytes, disk.ReadFile(path));
  wire::HeldSecrets held;
  if (!held.ParseFromString(bytes) || held.version() != kHeldSecretsVersion) {
    return absl::DataLossError(path + " is damaged or of a newer release");
  }
  StoredSecrets secrets;
  for (const auto& secret : held.secrets()) secrets[secret.name()] = secret;
  return secrets;
}

class SecretsStep final : public LaunchStep {
 public:
  SecretsStep(io::Environment& environment, SecretsOptions options)
      : options_(std::move(options)), queue_(environment, "secrets") {}

  Stage stage() const override { return Stage::kSecrets; }
  std::set<Feature> features() const override { return {Feature::kSecrets}; }
  void Prepare(Launch& launch, Done done) override;
  void Cleanup(const Launch& launch, Done done) override;
  void Recover(const std::vector<Launch*>& live, Done done) override;

 private:
  // By the id of the executor's container.
  using Held = std::map<std::string, StoredSecrets>;

  bool Take(const ContainerConfig& executor);
  StoredSecrets HeldFor(const Launch& launch) const;
  std::string PathOf(const std::string& id) const {
    return absl::StrCat(options_.held_secrets_dir, "/", id);
  }
  absl::Status ReadAll(io::Disk& disk, const std::set<std::string>& live,
                       Held& held) const;

  const SecretsOptions options_;
  Held held_;
  DiskQueue queue_;  // Last, because its work reads the options.
};

// Returns whether the master has sent anything new.
bool SecretsStep::Take(const ContainerConfig& executor) {
  const auto framework_id = executor.environment.find("MESOS_FRAMEWORK_ID");
  const auto executor_id = executor.environment.find("MESOS_EXECUTOR_ID");
  if (!options_.take || framework_id == executor.environment.end() ||
      executor_id == executor.environment.end()) {
    return false;
  }
  const std::vector<wire::StoredSecret> sent =
      options_.take(framework_id->second, executor_id->second);
  for (const auto& secret : sent) held_[executor.id][secret.name()] = secret;
  return !sent.empty();
}

StoredSecrets SecretsStep::HeldFor(const Launch& launch) const {
  const auto found = held_.find(ExecutorOf(launch).config.id);
  return found == held_.end() ? StoredSecrets() : found->second;
}

void SecretsStep::Prepare(Launch& launch, Done done) {
  const ContainerConfig& executor = ExecutorOf(launch).config;
  const bool has_memory = !options_.held_secrets_dir.empty();
  const bool saves = Take(executor) && has_memory;
  if (const auto held = held_.find(executor.id);
      held != held_.end() && held->second.contains(auth::kRegistryLoginPrefix))
    launch.stored_logins = held->second.at(auth::kRegistryLoginPrefix).value();
  const auto work = std::make_shared<Resolution>(launch.config);
  if (work->references.empty() && !saves) {
    work->SetVariables(launch.spec);
    return done(absl::OkStatus());
  }
  StoredSecrets stored = HeldFor(launch);
  const std::string written =
      work->references.FirstWrittenOut(stored, RunsInImage(launch));
  if (!has_memory && !written.empty()) {
    return done(absl::FailedPreconditionError(absl::StrCat(
        "the stored secret '", written,
        "' would be written to a persistent disk, as a volume or for a "
        "container with an image; put the agent's --runtime_dir on a tmpfs")));
  }
  queue_.Run(
      [this, work, saves, stored = std::move(stored),
       path = PathOf(executor.id)](io::Disk& disk) {
        if (saves) RETURN_IF_ERROR(WriteHeld(disk, path, stored));
        return work->references.Resolve(disk, options_.secrets_dir, stored);
      },
      [work, &launch, done = std::move(done)](const absl::Status& status) {
        work->SetVariables(launch.spec);
        launch.config.container = std::move(work->container);
        done(status);
      });
}

void SecretsStep::Cleanup(const Launch& launch, Done done) {
  if (held_.erase(launch.config.id) == 0 || options_.held_secrets_dir.empty()) {
    return done(absl::OkStatus());
  }
  queue_.Run([path = PathOf(launch.config.id)](
                 io::Disk& disk) { return RemoveIfPresent(disk, path); },
             std::move(done));
}

// Reads the files of the live executors, and removes all others.
absl::Status SecretsStep::ReadAll(io::Disk& disk,
                                  const std::set<std::string>& live,
                                  Held& held) const {
  if (options_.held_secrets_dir.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto ids,
                   ListIfPresent(disk, options_.held_secrets_dir));
  absl::Status status;
  for (const std::string& id : ids) {
    if (!live.contains(id)) {
      status.Update(RemoveIfPresent(disk, PathOf(id)));
      continue;
    }
    absl::StatusOr<StoredSecrets> secrets = ReadHeld(disk, PathOf(id));
    status.Update(secrets.status());
    held[id] = std::move(secrets).value_or(StoredSecrets());
  }
  return status;
}

// Command checks and `mesos exec` inherit the variables of their task, and the
// pull before an upgrade uses its registry login.
void SecretsStep::Recover(const std::vector<Launch*>& live, Done done) {
  struct Item {
    Launch* launch;
    std::string executor;
    std::unique_ptr<Resolution> work;  // Null if it fails.
  };
  const auto items = std::make_shared<std::vector<Item>>();
  for (Launch* launch : live) {
    auto work = std::make_unique<Resolution>(launch->config);
    if (work->references.empty()) continue;
    items->push_back({launch, ExecutorOf(*launch).config.id, std::move(work)});
  }
  if (items->empty() && options_.held_secrets_dir.empty()) {
    return done(absl::OkStatus());
  }
  const auto held = std::make_shared<Held>();
  std::set<std::string> ids = IdsOf(live);
  if (options_.executors) ids.merge(options_.executors());
  queue_.Run(
      [this, items, held, ids = std::move(ids)](io::Disk& disk) {
        absl::Status status = ReadAll(disk, ids, *held);
        for (Item& item : *items) {
          const absl::Status resolved = item.work->references.Resolve(
              disk, options_.secrets_dir, (*held)[item.executor]);
          if (!resolved.ok()) item.work.reset();
          status.Update(resolved);
        }
        return status;
      },
      [this, items, held, done = std::move(done)](const absl::Status& status) {
        held_ = std::move(*held);
        for (const Item& item : *items) {
          if (item.work == nullptr) continue;
          item.work->SetVariables(item.launch->spec);
          item.launch->config.container = std::move(item.work->container);
        }
        done(status);
      });
}

}  // namespace

std::unique_ptr<LaunchStep> NewSecretsStep(io::Environment& environment,
                                           SecretsOptions options) {
  return std::make_unique<SecretsStep>(environment, std::move(options));
}

std::unique_ptr<LaunchStep> NewSecretsStep(io::Environment& environment,
                                           std::string secrets_dir) {
  return NewSecretsStep(environment,
                        SecretsOptions{.secrets_dir = std::move(secrets_dir)});
}

}  // namespace quorate::agent
