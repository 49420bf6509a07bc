#include "core/agent/images/image_step.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/agent/images/credentials.h"
#include "core/agent/images/kept_roots.h"
#include "core/agent/launch_steps/launches.h"
#include "core/base/metrics/metrics.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/wire/built_images.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::ContainerInfo;
using mesos::v1::Image;

constexpr char kImageFile[] = "/image";
// Marks a container that was launched with its root file system in its disk
// quota. One that an older agent launched may hold more, and stays exempt.
constexpr char kRootQuotaMarker[] = "/root-quota";
constexpr size_t kMaxDockerConfigBytes = 1 << 20;
// Each report becomes a status update, which is checkpointed.
constexpr io::Duration kFirstProgressDelay = std::chrono::seconds(3);
constexpr io::Duration kProgressInterval = std::chrono::seconds(5);
constexpr io::Duration kKeptRootsInterval = std::chrono::seconds(30);
constexpr size_t kMaxEarlyPulls = 1024;
constexpr io::Duration kEarlyPullAbandonedAfter = std::chrono::minutes(1);

// The defaults are Docker's.
std::shared_ptr<const mesos::v1::HealthCheck> HealthCheckOf(
    const StoredImage& image) {
  const StoredImage::Health& health = image.health();
  const auto seconds = [](int64_t nanoseconds, double otherwise) {
    return nanoseconds > 0 ? static_cast<double>(nanoseconds) / 1e9 : otherwise;
  };
  auto check = std::make_shared<mesos::v1::HealthCheck>();
  check->set_interval_seconds(seconds(health.interval_ns(), 30));
  check->set_timeout_seconds(seconds(health.timeout_ns(), 30));
  check->set_grace_period_seconds(seconds(health.start_period_ns(), 0));
  check->set_consecutive_failures(
      health.retries() > 0 ? std::min<int64_t>(health.retries(), INT32_MAX)
                           : 3);
  if (health.arguments().empty()) return check;
  mesos::v1::CommandInfo& command = *check->mutable_command();
  command.set_shell(false);
  command.set_value(health.arguments(0));
  *command.mutable_arguments() = health.arguments();
  return check;
}

absl::StatusOr<ImageStore::Request> RequestOf(const ContainerInfo& container,
                                              const ImageOptions& options) {
  const Image& image = container.mesos().image();
  const bool docker = launch_spec::IsDockerType(container);
  if (!docker && image.type() != Image::DOCKER) {
    return absl::UnimplementedError(
        "Images of type APPC are not supported; use a Docker or OCI image");
  }
  const std::string& name =
      docker ? container.docker().image() : image.docker().name();
  ASSIGN_OR_RETURN(auto reference,
                   ParseImageReference(name, options.default_registry));
  const std::string tagged = name.substr(0, name.find('@'));
  const auto tag = ParseImageReference(tagged, options.default_registry);
  const bool has_both =
      tag.ok() && tagged != name && tagged.ends_with(":" + tag->tag);
  return ImageStore::Request{
      .reference = std::move(reference),
      .credentials = options.docker_config,
      .force_pull =
          docker ? container.docker().force_pull_image() : !image.cached(),
      .tagged_reference = has_both ? tag->ToString() : ""};
}

// See ImageRights. The path of a sandbox names the framework and the executor,
// whose id Marathon and Chronos derive from the name of the app, pod or job.
std::string WorkloadOfSandbox(absl::string_view sandbox) {
  const size_t start = sandbox.rfind("/frameworks/");
  if (start == sandbox.npos) return "";
  const std::vector<absl::string_view> parts =
      absl::StrSplit(sandbox.substr(start + 1), '/');
  if (parts.size() < 4) return "";
  const client::TaskId id = client::ParseTaskId(parts[3]);
  if (id.form == client::TaskId::Form::kOther) return "";
  const bool is_app = id.form == client::TaskId::Form::kMarathon;
  return absl::StrCat(parts[1], is_app ? " app " : " other ", id.name);
}

// The Docker configuration that the task's URIs have put into its sandbox.
// NotFound if there is none.
absl::StatusOr<std::string> ReadFetchedConfig(io::Disk& disk,
                                              const io::SandboxPath& sandbox) {
  ASSIGN_OR_RETURN(const std::string root, disk.RealPath(sandbox.root));
  for (const char* name : {".docker/config.json", ".dockercfg"}) {
    const auto file = disk.OpenReal(
        io::SandboxPath{root, sandbox.relative}.Child(name).ToString());
    if (absl::IsNotFound(file.status())) continue;
    if (!file.ok()) return file.status();
    std::string text;
    RETURN_IF_ERROR((*file)->ReadAt(0, kMaxDockerConfigBytes, &text));
    return text;
  }
  return absl::NotFoundError("no Docker configuration");
}

// The task's own credentials if it has any, otherwise the agent's.
absl::StatusOr<std::string> CredentialsOf(io::Disk& disk,
                                          const ContainerInfo& container,
                                          const io::SandboxPath& sandbox,
                                          const ImageStore::Request& request) {
  // That login names the address to pull from, so only the master may give it.
  if (request.reference.registry == wire::kBuiltRegistry)
    return request.credentials;
  const Image::Docker& image = container.mesos().image().docker();
  absl::StatusOr<std::string> text;
  if (launch_spec::IsDockerType(container)) {
    text = ReadFetchedConfig(disk, sandbox);
    if (absl::IsNotFound(text.status())) return request.credentials;
  } else if (image.has_config()) {
    // The secrets step has resolved a reference.
    text = image.config().value().data();
  } else {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    if (!image.has_credential()) return request.credentials;
    return DockerConfigFor(request.reference.registry,
                           image.credential().principal(),
                           image.credential().secret());
#pragma GCC diagnostic pop
  }
  if (!text.ok()) return text;
  return ParseDockerConfig(*text, CredentialSource::kTask);
}

}  // namespace

absl::StatusOr<StoredImage> ReadBundleImage(io::Disk& disk,
                                            const std::string& bundle) {
  ASSIGN_OR_RETURN(const std::string bytes, disk.ReadFile(bundle + kImageFile));
  StoredImage image;
  if (!image.ParseFromString(bytes)) {
    return absl::DataLossError(absl::StrCat(bundle, kImageFile, " is damaged"));
  }
  return image;
}

ImageStep::ImageStep(io::Environment& environment, ProvisioningOptions options,
                     std::unique_ptr<io::Images> backend)
    : clock_(environment.clock()),
      options_(std::move(options)),
      backend_(std::move(backend)),
      store_(environment, *backend_, options_.images,
             options_.fetcher.stall_timeout),
      queue_(environment, "image-mount"),
      removal_queue_(environment, "image-unmount") {}

absl::Status ImageStep::Check(const ContainerConfig& config) const {
  if (!HasImage(config.container)) return absl::OkStatus();
  if (launch_spec::IsDockerType(config.container) &&
      !options_.images.docker_containerizer) {
    return absl::FailedPreconditionError(
        "This agent does not run containers of type DOCKER; start it with "
        "--containerizers=docker,mesos, or use type MESOS with an image");
  }
  if (config.kind == ContainerConfig::Kind::kBuiltInExecutor ||
      config.kind == ContainerConfig::Kind::kDebug) {
    return absl::InvalidArgumentError(
        "The default executor and debug containers cannot have an image; give "
        "the image to a task");
  }
  ASSIGN_OR_RETURN(const auto request,
                   RequestOf(config.container, options_.images));
  return launch_spec::Annotate("This agent cannot run images",
                               backend_->CheckAvailable());
}

// A container of type DOCKER may fetch its registry credentials.
bool ImageStep::MayOverlap(const Launch& launch, Stage earlier) const {
  return earlier == Stage::kFetch &&
         !launch_spec::IsDockerType(launch.config.container);
}

void ImageStep::Prepare(Launch& launch, Done done) {
  if (!HasImage(launch.config.container)) return done(absl::OkStatus());
  const std::string& id = launch.config.id;
  acquiring_[id] = {.launch = &launch, .done = std::move(done)};
  ReportProgressAfter(id, kFirstProgressDelay);
  if (store_.is_open()) return AcquireAndMount(launch);
  Open([this, id, &launch](const absl::Status& opened) {
    if (!acquiring_.contains(id)) return;
    if (!opened.ok()) return Finish(id, opened);
    AcquireAndMount(launch);
  });
}

void ImageStep::ReportProgressAfter(const std::string& id, io::Duration delay) {
  acquiring_.at(id).progress = clock_.RunAfter(delay, [this, id] {
    ReportProgressAfter(id, kProgressInterval);
    const auto& report = acquiring_.at(id).launch->report_progress;
    const std::string message = store_.Progress(id);
    if (report != nullptr && !message.empty()) report(message);
  });
}

// As in Mesos, the root file system of a container of type DOCKER is not part
// of its disk quota.
void ImageStep::FindRootChanges(std::vector<Launch*> launches,
                                std::function<void()> done) {
  std::erase_if(launches, [](const Launch* launch) {
    const ContainerInfo& container = launch->config.container;
    return !HasImage(container) || launch_spec::IsDockerType(container);
  });
  if (launches.empty()) return done();
  std::vector<std::string> bundles;
  for (const Launch* launch : launches) {
    bundles.push_back(options_.BundleDir(launch->config.id));
  }
  queue_.Run(
      [bundles](io::Disk& disk) {
        std::vector<std::string> found;
        for (const std::string& bundle : bundles) {
          const std::string changes = bundle + io::kRootChangesDirectory;
          const bool exempt =
              absl::IsNotFound(disk.Stat(bundle + kRootQuotaMarker).status()) ||
              absl::IsNotFound(disk.Stat(changes).status());
          found.push_back(exempt ? "" : changes);
        }
        return found;
      },
      [launches,
       done = std::move(done)](const std::vector<std::string>& found) {
        for (size_t i = 0; i < found.size(); ++i)
          launches[i]->root_changes = found[i];
        done();
      });
}

void ImageStep::AcquireAndMount(const Launch& launch) {
  const std::string& id = launch.config.id;
  Acquire(id, launch, [this, id](const absl::StatusOr<StoredImage>& image) {
    image.ok() ? Mount(id, *image) : Finish(id, image.status());
  });
}

void ImageStep::Acquire(const std::string& id, const Launch& launch,
                        const ImageStore::OnImage& done) {
  auto request = RequestOf(launch.config.container, options_.images);
  if (!request.ok()) return done(request.status());
  request->with_health = launch.config.uses_image_health;
  request->credentials = StoredOrOwnCredentials(
      launch.stored_logins, request->credentials, request->reference.registry);
  request->rights = RightsOf(launch.stored_logins, request->reference.registry);
  request->rights.workload = WorkloadOfSandbox(launch.config.sandbox);
  const auto is_wanted = [this, id] {
    return acquiring_.contains(id) || early_pulls_.contains(id);
  };
  queue_.Run(
      [container = launch.config.container, sandbox = SandboxOf(launch),
       request = *request](io::Disk& disk) {
        return CredentialsOf(disk, container, sandbox, request);
      },
      [this, id, done, is_wanted,
       request = *request](absl::StatusOr<std::string> credentials) {
        if (!is_wanted()) return;
        if (!credentials.ok()) {
          return done(launch_spec::Annotate(
              "Cannot use the registry credentials", credentials.status()));
        }
        ImageStore::Request complete = request;
        complete.rights.shared_login &= *credentials == request.credentials;
        complete.credentials = *std::move(credentials);
        store_.Acquire(
            id, std::move(complete),
            [done, is_wanted](const absl::StatusOr<StoredImage>& image) {
              if (is_wanted()) done(image);
            });
      });
}

absl::StatusOr<std::string> ImageStep::PullAhead(const std::string& id,
                                                 const Launch& future) {
  if (!early_pulls_.contains(id)) {
    if (early_pulls_.size() >= kMaxEarlyPulls) return "Waiting for other pulls";
    early_pulls_.try_emplace(id);
    const auto acquire = [this, id](const Launch& launch) {
      Acquire(id, launch, [this, id](const absl::StatusOr<StoredImage>& image) {
        early_pulls_.at(id).result = image.status();
      });
    };
    if (store_.is_open()) {
      acquire(future);
    } else {
      Open([this, id, acquire, config = future.config,
            logins = future.stored_logins](const absl::Status& opened) {
        if (!early_pulls_.contains(id)) return;
        if (opened.ok())
          return acquire(Launch{.config = config, .stored_logins = logins});
        early_pulls_.at(id).result = opened;
      });
    }
  }
  EarlyPull& pull = early_pulls_.at(id);
  pull.abandoned = clock_.RunAfter(kEarlyPullAbandonedAfter, [this, id] {
    store_.Release(id);
    early_pulls_.erase(early_pulls_.find(id));
  });
  if (pull.result) {
    RETURN_IF_ERROR(*pull.result);
    return "";
  }
  const std::string progress = store_.Progress(id);
  return progress.empty() ? "Starting the pull" : progress;
}

// The rest of the recovery follows on the same queue, and so waits for this.
void ImageStep::RecoverHealth(const std::vector<Launch*>& live) {
  for (Launch* launch : live) {
    if (!launch->config.uses_image_health) continue;
    removal_queue_.Run(
        [bundle = options_.BundleDir(launch->config.id)](io::Disk& disk) {
          return ReadBundleImage(disk, bundle);
        },
        [launch](const absl::StatusOr<StoredImage>& image) {
          LOG_IF(WARNING, !image.ok())
              << "the health check of " << launch->config.id
              << " will fail: " << image.status();
          if (image.ok()) launch->image_health = HealthCheckOf(*image);
        });
  }
}

void ImageStep::GrantImage(const Launch& launch) {
  store_.GrantToWorkload(launch.config.id,
                         WorkloadOfSandbox(launch.config.sandbox),
                         launch.config.uses_image_health);
}

void ImageStep::Mount(const std::string& id, const StoredImage& image) {
  std::vector<std::string> layers;
  for (const std::string& hex : image.layers()) {
    layers.push_back(store_.LayerPath(hex));
  }
  Launch* const launch = acquiring_.at(id).launch;
  GrantImage(*launch);
  if (image.keeps_digest()) launch->image_digest = "sha256:" + image.id();
  if (launch->config.uses_image_health)
    launch->image_health = HealthCheckOf(image);
  const std::string identity = RootIdentityOf(launch->config, layers);
  DiskQueue& queue = identity.empty() ? queue_ : removal_queue_;
  queue.Run(
      [this, bundle = options_.BundleDir(id), layers, identity,
       record = image.SerializeAsString()](io::Disk& disk) {
        absl::Status status = backend_->MakePrivateDirectory(bundle);
        if (status.ok()) status = WriteFile(disk, bundle + kImageFile, record);
        if (status.ok())
          status = WriteFile(disk, bundle + kRootQuotaMarker, "");
        if (status.ok()) {
          status = identity.empty()
                       ? backend_->MountRoot(layers, bundle)
                       : KeptRoots(disk, options_)
                             .Mount(*backend_, layers, bundle, identity);
        }
        return launch_spec::Annotate("Cannot provide the root file system",
                                     status);
      },
      [this, launch, done = std::move(acquiring_.extract(id).mapped().done)](
          const absl::Status& mounted) {
        FindRootChanges({launch}, [done, mounted] { done(mounted); });
      });
}

void ImageStep::Finish(const std::string& id, const absl::Status& status) {
  acquiring_.extract(id).mapped().done(status);
}

void ImageStep::Cancel(const Launch& launch) {
  const std::string& id = launch.config.id;
  if (!acquiring_.contains(id)) return;
  store_.Release(id);
  Finish(id, absl::CancelledError("The pull was cancelled"));
}

absl::Status ImageStep::RemoveBundle(io::Disk& disk,
                                     const std::string& id) const {
  const std::string bundle = options_.BundleDir(id);
  RETURN_IF_ERROR(backend_->UnmountRoot(bundle));
  absl::Status status = KeptRoots(disk, options_).Keep(bundle);
  status.Update(RemoveIfPresent(disk, bundle));
  return status;
}

void ImageStep::SweepKeptRoots() {
  removal_queue_.Run(
      [this, now = clock_.WallNow()](io::Disk& disk) {
        return KeptRoots(disk, options_).RemoveExpired(now);
      },
      [this](const absl::StatusOr<bool>& any) {
        LOG_IF(WARNING, !any.ok())
            << "cannot remove the files of ended services: " << any.status();
        if (!any.value_or(true)) return;
        sweep_ =
            clock_.RunAfter(kKeptRootsInterval, [this] { SweepKeptRoots(); });
      });
}

void ImageStep::Cleanup(const Launch& launch, Done done) {
  if (!HasImage(launch.config.container)) return done(absl::OkStatus());
  const std::string& id = launch.config.id;
  survivors_.erase(id);
  removal_queue_.Run(
      [this, id](io::Disk& disk) { return RemoveBundle(disk, id); },
      [this, id, done = std::move(done)](const absl::Status& removed) {
        store_.Release(id);
        removal_errors_ += removed.ok() ? 0 : 1;
        done(removed);
      });
  if (launch.config.service) SweepKeptRoots();
}

void ImageStep::AddMetrics(metrics::Metrics& metrics) {
  metrics.AddFamily("containerizer/mesos/provisioner/remove_container_errors",
                    metrics::Kind::kCounter,
                    "Failures to remove the root file system of a container.",
                    [this](const metrics::Metrics::Emit& emit) {
                      emit({}, static_cast<double>(removal_errors_));
                    });
}

void ImageStep::Recover(const std::vector<Launch*>& live, Done done) {
  for (const Launch* launch : live) {
    if (HasImage(launch->config.container))
      survivors_.insert(launch->config.id);
  }
  RecoverHealth(live);
  removal_queue_.Run(
      [this, live = IdsOf(live)](io::Disk& disk) {
        ASSIGN_OR_RETURN(const auto ids,
                         ListIfPresent(disk, options_.BundlesDir()));
        absl::Status status;
        for (const std::string& id : ids) {
          if (!live.contains(id)) status.Update(RemoveBundle(disk, id));
        }
        return status;
      },
      [this, live, done = std::move(done)](const absl::Status& removed) {
        SweepKeptRoots();
        FindRootChanges(live, [this, live, done, removed] {
          if (!backend_->CheckAvailable().ok()) return done(removed);
          Open([this, live, done, removed](const absl::Status& opened) {
            // Release 3.2 stored an image only under its password.
            for (const Launch* launch : live) GrantImage(*launch);
            done(opened.ok() ? removed : opened);
          });
        });
      });
}

void ImageStep::Open(Done done) {
  using Images = absl::StatusOr<std::map<std::string, StoredImage>>;
  queue_.Run(
      [this, ids = survivors_](io::Disk& disk) -> Images {
        std::map<std::string, StoredImage> images;
        for (const std::string& id : ids) {
          auto image = ReadBundleImage(disk, options_.BundleDir(id));
          // A nested container is still known after its cleanup.
          if (absl::IsNotFound(image.status())) continue;
          if (!image.ok()) return image.status();
          images[id] = *std::move(image);
        }
        return images;
      },
      [this, done = std::move(done)](const Images& images) {
        if (!images.ok()) {
          return done(launch_spec::Annotate(
              "Cannot tell which images are in use", images.status()));
        }
        for (const auto& [id, image] : *images) {
          if (survivors_.contains(id)) store_.Retain(id, image);
        }
        store_.Open(done);
      });
}

}  // namespace quorate::agent
