#include "sim/cluster/stack/git_server.h"

#include <glog/logging.h>

#include <csignal>
#include <memory>
#include <utility>

#include "absl/strings/substitute.h"
#include "core/cli/commands/follow_command.h"
#include "core/cli/commands/instances/volume_stream_command.h"
#include "core/protocol/wire/followers.h"

namespace quorate::sim::stack {
namespace {

struct GitJob final : io::Job {
  io::Timer timer;
  std::unique_ptr<io::Job> command;
};

void KillFollowerTask(io::Environment& host, const std::string& container) {
  const absl::Status killed = host.containers().Signal(container, SIGKILL);
  LOG_IF(INFO, !killed.ok()) << "the follower has ended already: " << killed;
}

}  // namespace

class GitServer::Follower final : public Program,
                                  public cli::follow::Workspace {
 public:
  Follower(GitServer& server, const Instance& task, io::Environment& host)
      : server_(server),
        host_(host),
        login_("Bearer " + task.Variable(wire::kFollowerToken)) {
    const cli::follow::Identity identity = {
        .project = task.app.substr(1, task.app.rfind('/') - 1),
        .principal = task.Variable(wire::kFollowerPrincipal),
        .version = task.Variable("MARATHON_APP_VERSION"),
        .is_confined = true};
    job_ = server.stack_.mesos.Start(
        host,
        {.main =
             [this, identity](cli::commands::Session& session) {
               session.Parse({""});
               cli::commands::ServeAsFollower(session, *this, identity);
             },
         .login = login_,
         .on_output =
             [](absl::string_view text) { LOG(INFO) << "follower: " << text; },
         .on_exit = [&](bool) { KillFollowerTask(host, task.spec.id); }});
  }

  std::unique_ptr<io::Job> FindHead(
      const Remote&, std::function<void(absl::StatusOr<Head>)> done) override {
    absl::StatusOr<Head> head = Head{server_.head(), "git.test key"};
    if (server_.stack_.world.now() < server_.down_until)
      head = absl::UnavailableError("git.test refuses the connection");
    auto job = std::make_unique<GitJob>();
    job->timer = host_.clock().RunAfter(200ms, [=] { done(head); });
    return job;
  }

  std::unique_ptr<io::Job> Deploy(const Deployment& deployment, Output output,
                                  std::function<void(bool)> done) override {
    BackgroundCommand command = {.main = cli::commands::DeployWithImports,
                                 .arguments = deployment.flags,
                                 .login = login_,
                                 .on_output = std::move(output),
                                 .on_exit = std::move(done)};
    command.arguments.emplace_back("/tree");
    command.files["/tree/.env"] = deployment.variables;
    command.files["/tree/compose.yaml"] = deployment.file;
    if (!deployment.commit.empty()) {
      const size_t index = std::stoul(deployment.commit.substr(1)) - 1;
      command.files["/tree/compose.yaml"] = server_.commits.at(index).compose;
      command.build_time = server_.commits[index].build_time;
      command.build_succeeds = [this, index] {
        Commit& commit = server_.commits[index];
        return ++commit.builds > commit.failing_builds;
      };
      command.is_on_branch = [this, index]() -> absl::StatusOr<bool> {
        if (server_.stack_.world.now() < server_.down_until)
          return absl::UnavailableError("git.test refuses the connection");
        return !server_.commits[index].is_withdrawn;
      };
      if (server_.commits[index].lacks_submodule) {
        command.unfetched_paths["/tree/lib"] = "an empty submodule";
        command.files["/tree/compose.yaml"] += "    volumes: ['./lib:/lib']\n";
      }
    }
    auto job = std::make_unique<GitJob>();
    job->timer = host_.clock().RunAfter(0s, [=, this, job = job.get()] {
      job->command = server_.stack_.mesos.Start(host_, command);
    });
    return job;
  }

 private:
  GitServer& server_;
  io::Environment& host_;
  const std::string login_;
  std::unique_ptr<io::Job> job_;
};

GitServer::~GitServer() {
  for (const auto& [container, process] : followers_) process->Terminate();
}

std::string GitServer::ComposeOf(int release, const std::string& script) {
  return absl::Substitute(R"(services:
  migrate:
    build: {dockerfile_inline: 'sleep $0'}
    environment: {REVISION: $0}
    entrypoint: [/bin/sh, -c, 'sleep 2']
  web:
    build: {dockerfile_inline: 'sleep $0'}
    environment: {REVISION: $0}
    entrypoint: [/bin/sh, -c, '$1']
    depends_on: {migrate: {condition: service_completed_successfully}}
)",
                          release, script);
}

// The task's start and end are reported from within its agent's process.
void GitServer::OnStarted(const Instance& instance) {
  if (!instance.app.ends_with(wire::kFollowerSuffix)) return;
  stack_.world.After(100ms, "a follower starts", [this, &instance] {
    if (instance.ended) return;
    if (!instance.host->up()) return OnStarted(instance);
    followers_[instance.spec.id] = &instance.host->Start(
        absl::StrCat(instance.host->name(), "/follower-",
                     instance.spec.id.substr(0, 8)),
        [this, &instance](io::Environment& host) {
          return std::make_unique<Follower>(*this, instance, host);
        });
  });
}

void GitServer::OnEnded(const Instance& instance) {
  const auto entry = followers_.extract(instance.spec.id);
  if (!entry.empty() && instance.wait_status) entry.mapped()->Terminate();
}

void GitServer::CrashFollowers() {
  for (const auto& [container, process] : std::map(followers_)) {
    if (process->alive()) KillFollowerTask(*process, container);
  }
}

}  // namespace quorate::sim::stack
