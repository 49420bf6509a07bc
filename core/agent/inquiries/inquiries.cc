#include "core/agent/inquiries/inquiries.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "core/agent/images/image_inspector.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/nested/nested_config.h"
#include "core/agent/operations/volume_users.h"
#include "core/agent/overlay/overlay_member.h"
#include "core/agent/volumes/written_files.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/protocol/volumes/name.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::agent {
namespace {

using volumes::Answer;

constexpr size_t kMaxOutputBytes = 8 << 10;
constexpr size_t kMaxLongOutputBytes = 1 << 20;
constexpr int kMaxLocatedCopies = 256;
constexpr int kMaxListedPorts = 256;
constexpr int kMaxPendingInquiries = 64;
constexpr io::Duration kAbandonedAfter = std::chrono::minutes(1);

Answer ErrorAnswer(absl::string_view error) {
  Answer answer;
  answer.set_error(std::string(error));
  return answer;
}

// The task may have replaced the file with a link.
Answer ReadEndOfOutput(io::Disk& disk, const std::string& sandbox,
                       size_t bytes) {
  const auto directory = disk.RealPath(sandbox);
  if (!directory.ok()) return ErrorAnswer(directory.status().message());
  const auto file = disk.OpenReal(*directory + "/stdout");
  const auto size = file.ok() ? (*file)->Size() : file.status();
  if (!size.ok()) return ErrorAnswer(size.status().message());
  Answer answer;
  const absl::Status read =
      (*file)->ReadAt(*size - std::min(*size, bytes), std::min(*size, bytes),
                      answer.mutable_output());
  return read.ok() ? answer : ErrorAnswer(read.message());
}

// Empty if the agent does not remember the task.
std::string SandboxOfTask(const Workload& workload,
                          const std::string& framework_id,
                          const std::string& task_id) {
  const Framework* framework = workload.FindFramework(framework_id);
  for (const auto& each : workload.completed()) {
    if (framework == nullptr && each->id() == framework_id)
      framework = each.get();
  }
  if (framework == nullptr) return "";
  for (const auto& [id, executor] : framework->executors) {
    if (executor->HasHad(task_id)) return executor->sandbox;
  }
  for (const auto& executor : framework->completed) {
    if (executor->HasHad(task_id)) return executor->sandbox;
  }
  return "";
}

std::string ContainerOfTask(const Workload::Place& place) {
  if (place.task == nullptr || place.task->state != mesos::v1::TASK_RUNNING)
    return "";
  if (place.executor->in_agent || place.task->statuses.empty())
    return place.executor->run->container_id;
  return FlattenId(
             place.task->statuses.back()->container_status().container_id())
      .value_or("");
}

// It has the sandbox and the registry credentials of `running`.
Launch SuccessorOf(const Launch& running,
                   const volumes::Question::Image& image) {
  Launch next{.config = running.config, .parent = running.parent};
  next.config.uses_image_health = image.uses_health();
  next.stored_logins = image.stored_logins();
  mesos::v1::ContainerInfo& container = next.config.container;
  if (launch_spec::IsDockerType(container)) {
    container.mutable_docker()->set_image(image.name());
    container.mutable_docker()->set_force_pull_image(image.force_pull());
  } else {
    mesos::v1::Image& wanted = *container.mutable_mesos()->mutable_image();
    wanted.set_type(mesos::v1::Image::DOCKER);
    wanted.mutable_docker()->set_name(image.name());
    wanted.set_cached(!image.force_pull());
    if (image.has_owner() && !image.has_pull_secret())
      wanted.mutable_docker()->clear_config();
    if (image.has_pull_config()) {
      wanted.mutable_docker()->mutable_config()->mutable_value()->set_data(
          image.pull_config());
    }
  }
  return next;
}

// What cannot be examined could not be mounted either.
Answer::PathState StateOfPath(io::Disk& disk, const std::string& path) {
  const auto real = disk.RealPath(path);
  if (!real.ok() || !disk.Stat(*real).ok()) return Answer::MISSING;
  const auto names = disk.List(*real);
  return names.ok() && names->empty() ? Answer::EMPTY_DIRECTORY
                                      : Answer::FILLED;
}

// A pending lookup gets a second answer when it ends.
void InspectImage(LaunchStep* images, const std::string& framework_id,
                  const volumes::Question& question,
                  const std::function<void(Answer)>& reply) {
  if (images == nullptr || images->image_inspector() == nullptr)
    return reply(Answer());
  const auto send = [reply](const volumes::ImageFacts& facts) {
    Answer answer;
    *answer.mutable_image() = facts;
    reply(std::move(answer));
  };
  const std::string id = framework_id + "/" + question.id();
  send(images->image_inspector()->Inspect(id, question.inspect()));
  images->image_inspector()->Await(id, send);
}

}  // namespace

bool Inquiries::OnMessage(const wire::FrameworkMessage& message) {
  volumes::Question question;
  if (message.executor_id().value() != volumes::kInquiryChannel ||
      !question.ParseFromString(message.data())) {
    return false;
  }
  const std::string& framework_id = message.framework_id().value();
  const Reply reply = [this, framework_id, id = question.id()](Answer answer) {
    answer.set_id(id);
    wire::AgentMessage envelope;
    wire::FrameworkMessage& out = *envelope.mutable_executor_message();
    out.mutable_framework_id()->set_value(framework_id);
    out.mutable_executor_id()->set_value(std::string(volumes::kInquiryChannel));
    out.set_data(answer.SerializeAsString());
    context_.send(envelope);
  };
  if (question.has_command()) {
    reply(Run(framework_id, question));
  } else if (!question.host_paths().empty()) {
    ExaminePaths(question, reply);
  } else if (question.has_inspect()) {
    InspectImage(context_.images, framework_id, question, reply);
  } else if (!question.images().empty()) {
    reply(Pull(framework_id, question));
  } else if (question.has_sockets_of()) {
    ListSockets(framework_id, question.sockets_of(), reply);
  } else if (question.has_written_by()) {
    ListWrittenFiles(framework_id, question.written_by(), reply);
  } else if (!question.routes_to().empty()) {
    ExamineRoutes(question, reply);
  } else if (question.has_task_id()) {
    ReadOutput(framework_id, question.task_id(),
               question.long_output() ? kMaxLongOutputBytes : kMaxOutputBytes,
               reply);
  } else {
    Answer answer = Locate(question);
    if (!answer.volumes().empty()) context_.on_located();
    if (question.has_snapshot() && !answer.has_error() && context_.snapshots)
      context_.snapshots->Serve(framework_id, question, answer);
    reply(std::move(answer));
  }
  return true;
}

Answer Inquiries::Locate(const volumes::Question& question) const {
  Answer answer;
  for (const std::string& id : question.copy_ids()) {
    if (!volumes::IsCopyId(id) || answer.volumes_size() >= kMaxLocatedCopies)
      return ErrorAnswer("the copies are too many, or misnamed");
    answer.add_volumes()->set_directory(
        volumes::DataDirectory(context_.work_dir, id));
  }
  Resources::Protos all;
  context_.operations.total().ToProto(&all);
  for (const std::string& id : question.persistence_ids()) {
    const auto found = std::ranges::find_if(all, [&](const auto& each) {
      return IsPersistentVolume(each) && each.disk().persistence().id() == id &&
             (each.reservations().empty()
                  ? each.role()
                  : each.reservations().rbegin()->role()) == question.role();
    });
    if (found == all.end() || answer.volumes_size() > all.size())
      return ErrorAnswer("the agent has no volume " + id);
    Answer::Volume& volume = *answer.add_volumes();
    volume.set_directory(VolumeDirectory(context_.work_dir, *found));
    volume.set_container_path(found->disk().volume().container_path());
    volume.set_in_use(FindVolumeUser(context_.workload, *found) != nullptr);
  }
  return answer;
}

Answer Inquiries::Run(const std::string& framework_id,
                      const volumes::Question& question) {
  const std::string key = framework_id + "/" + question.id();
  if (!commands_.contains(key)) {
    if (commands_.size() >= kMaxPendingInquiries)
      return ErrorAnswer("the agent runs too many such commands");
    const auto place =
        context_.workload.FindTask(framework_id, question.task_id());
    const std::string container = ContainerOfTask(place);
    const Launch* parent = context_.containerizer.Find(container);
    if (parent == nullptr) return ErrorAnswer("the task does not run");
    NestedRequest request{
        .id = container + ".check-" + context_.environment.random().Uuid(),
        .session = true};
    request.call.mutable_command()->set_value(question.command());
    Command& added = commands_[key];
    added.probe = NewCheckProbe(
        context_.environment, context_.containerizer, context_.consoles,
        MakeNestedConfig(request, *parent, *place.executor, /*agent_ip=*/""),
        [&added](const executor::ProbeResult& result) {
          added.answer.set_exit_code(result.code.value_or(-1));
          added.answer.set_output(result.output + result.error);
          added.probe.reset();
        },
        /*always_report_output=*/true);
  }
  Command& command = commands_.at(key);
  command.abandoned = context_.environment.clock().RunAfter(
      kAbandonedAfter, [this, key] { commands_.erase(commands_.find(key)); });
  return command.answer;
}

Answer Inquiries::Pull(const std::string& framework_id,
                       const volumes::Question& question) const {
  Answer answer;
  if (context_.images == nullptr) return answer;
  if (context_.containerizer.recovering())
    answer.set_output("The agent is recovering");
  for (int i = 0; i < question.images_size() && !answer.has_output(); ++i) {
    const volumes::Question::Image& image = question.images(i);
    const Launch* running = context_.containerizer.Find(ContainerOfTask(
        context_.workload.FindTask(framework_id, image.task_id())));
    if (running == nullptr && image.has_task_id()) return answer;
    const Launch next = SuccessorOf(running ? *running : Launch(), image);
    const absl::StatusOr<std::string> progress = context_.images->PullAhead(
        absl::StrCat(framework_id, "/", question.id(), "/", i), next);
    if (!progress.ok()) {
      answer = ErrorAnswer(progress.status().message());
      answer.set_used_own_logins(
          image.has_owner() &&
          !launch_spec::IsDockerType(next.config.container) &&
          image.has_pull_secret() == image.has_pull_config());
      return answer;
    }
    if (!progress->empty()) answer.set_output(*progress);
  }
  answer.set_pulled(!answer.has_output());
  return answer;
}

// A task that does not run at the moment gets no answer.
void Inquiries::ListSockets(const std::string& framework_id,
                            const std::string& task_id, const Reply& reply) {
  const std::string id =
      ContainerOfTask(context_.workload.FindTask(framework_id, task_id));
  const Launch* launch = context_.containerizer.Find(id);
  if (launch == nullptr || !listing_->insert(id).second) return;
  const bool has_check =
      launch->image_health && launch->image_health->command().has_value();
  context_.environment.containers().Sockets(
      id, [id, has_check, reply, listing = std::weak_ptr(listing_)](
              const absl::StatusOr<io::ContainerSockets>& sockets) {
        if (listing.expired()) return;
        listing.lock()->erase(id);
        if (!sockets.ok())
          return reply(ErrorAnswer(sockets.status().message()));
        Answer answer;
        Answer::Sockets& out = *answer.mutable_sockets();
        for (const uint16_t port : sockets->listening) {
          if (out.listening_size() < kMaxListedPorts) out.add_listening(port);
        }
        out.set_connections(sockets->connections);
        out.set_image_has_health_check(has_check);
        reply(std::move(answer));
      });
}

void Inquiries::ExamineRoutes(const volumes::Question& question,
                              const Reply& reply) const {
  const auto send = [reply](const std::vector<uint32_t>& unrouted) {
    Answer answer;
    answer.mutable_unrouted()->Add(unrouted.begin(), unrouted.end());
    reply(std::move(answer));
  };
  std::vector<uint32_t> addresses(question.routes_to().begin(),
                                  question.routes_to().end());
  if (context_.overlay == nullptr) return send(addresses);
  context_.overlay->FindUnrouted(std::move(addresses), send);
}

void Inquiries::ListWrittenFiles(const std::string& framework_id,
                                 const std::string& task_id,
                                 const Reply& reply) {
  const std::string id =
      ContainerOfTask(context_.workload.FindTask(framework_id, task_id));
  const Launch* launch = context_.containerizer.Find(id);
  if (reads_ >= kMaxPendingInquiries) return;
  ++reads_;
  queue_.Run(
      [framework_id, task_id, root = context_.work_dir + kWrittenDirectory,
       names = launch != nullptr ? WrittenDirectoriesOf(launch->config)
                                 : std::vector<std::string>()](io::Disk& disk) {
        return names.empty()
                   ? FindFilesLeftBy(disk, root, framework_id, task_id)
                   : FindWrittenFiles(disk, root, names);
      },
      [this, reply](const absl::StatusOr<std::vector<std::string>>& paths) {
        --reads_;
        if (!paths.ok()) return reply(ErrorAnswer(paths.status().message()));
        Answer answer;
        answer.mutable_written()->Add(paths->begin(), paths->end());
        // This tells Marathon that another definition would continue them.
        for (const std::string& path : *paths)
          answer.add_volumes()->set_container_path(path);
        reply(std::move(answer));
      });
}

void Inquiries::ExaminePaths(const volumes::Question& question,
                             const Reply& reply) {
  constexpr int kMaxPaths = 100;
  if (question.host_paths_size() > kMaxPaths)
    return reply(ErrorAnswer("the paths are too many"));
  if (reads_ >= kMaxPendingInquiries) return;  // The question is repeated.
  ++reads_;
  queue_.Run(
      [question](io::Disk& disk) {
        Answer answer;
        for (const std::string& path : question.host_paths())
          answer.add_host_paths(StateOfPath(disk, path));
        return answer;
      },
      [this, reply](Answer answer) {
        --reads_;
        reply(std::move(answer));
      });
}

void Inquiries::ReadOutput(const std::string& framework_id,
                           const std::string& task_id, size_t bytes,
                           const Reply& reply) {
  const std::string sandbox =
      SandboxOfTask(context_.workload, framework_id, task_id);
  if (sandbox.empty())
    return reply(ErrorAnswer("the agent has not got the task"));
  if (reads_ >= kMaxPendingInquiries)
    return reply(ErrorAnswer("the agent's disk is slow"));
  ++reads_;
  queue_.Run(
      [sandbox, bytes](io::Disk& disk) {
        return ReadEndOfOutput(disk, sandbox, bytes);
      },
      [this, reply](Answer answer) {
        --reads_;
        reply(std::move(answer));
      });
}

}  // namespace quorate::agent
