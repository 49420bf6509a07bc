#include "core/agent/secrets/secrets_step.h"

#include <utility>

#include "core/agent/secrets/secrets.h"

namespace quorate::agent {
namespace {

// A later variable replaces an earlier one of the same name, secret or not.
void SetVariables(const mesos::v1::CommandInfo& command,
                  io::ContainerSpec* spec) {
  for (const auto& variable : command.environment().variables()) {
    spec->environment[variable.name()] = variable.has_secret()
                                             ? variable.secret().value().data()
                                             : variable.value();
  }
}

class SecretsStep final : public LaunchStep {
 public:
  SecretsStep(io::Environment& environment, std::string secrets_dir)
      : environment_(environment), secrets_dir_(std::move(secrets_dir)) {}

  Stage stage() const override { return Stage::kSecrets; }
  std::set<Feature> features() const override { return {Feature::kSecrets}; }

  void Prepare(Launch& launch, Done done) override {
    // Copies, because the work queue must not touch what the loop can read.
    const auto work = std::make_shared<Work>();
    work->command = launch.config.command;
    work->container = launch.config.container;
    work->references.Add(work->command);
    work->references.Add(work->container);
    if (work->references.empty()) {
      SetVariables(work->command, &launch.spec);
      return done(absl::OkStatus());
    }
    if (work_queue_ == nullptr)
      work_queue_ = environment_.NewWorkQueue("secrets");
    work_queue_->Run(
        [this, work] {
          work->status =
              work->references.Resolve(environment_.disk(), secrets_dir_);
        },
        [work, &launch, done = std::move(done)] {
          SetVariables(work->command, &launch.spec);
          launch.config.container = std::move(work->container);
          done(work->status);
        });
  }

 private:
  struct Work {
    mesos::v1::CommandInfo command;
    mesos::v1::ContainerInfo container;
    SecretReferences references;
    absl::Status status;
  };

  io::Environment& environment_;
  const std::string secrets_dir_;
  std::unique_ptr<io::WorkQueue>
      work_queue_;  // Created for the first reference.
};

}  // namespace

std::unique_ptr<LaunchStep> NewSecretsStep(io::Environment& environment,
                                           std::string secrets_dir) {
  return std::make_unique<SecretsStep>(environment, std::move(secrets_dir));
}

}  // namespace quorate::agent
