#include "core/agent/launch_steps/fetch_step.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/launch_steps/launches.h"
#include "core/base/metrics/metrics.h"
#include "core/network/addresses/names.h"
#include "core/protocol/launch_spec/annotate.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

// The containers of a pod are on the networks of their executor.
std::string ClusterNetworksOf(const Launch& launch) {
  std::set<std::string> names;
  for (const auto& network : launch.config.container.network_infos()) {
    if (overlay::IsClusterNetwork(network.name())) names.insert(network.name());
  }
  return names.empty() && launch.parent != nullptr
             ? ClusterNetworksOf(*launch.parent)
             : absl::StrJoin(names, ",");
}

}  // namespace

FetchStep::FetchStep(io::Environment& environment, FetcherOptions options,
                     std::unique_ptr<io::Fetcher> fetcher)
    : options_(std::move(options)),
      fetcher_(std::move(fetcher)),
      // A directory of its own, because the cache deletes it.
      cache_(environment, *fetcher_, options_.cache_dir + "/downloads",
             options_.cache_bytes) {}

absl::Status FetchStep::Check(const ContainerConfig& config) const {
  for (const auto& uri : config.command.uris()) {
    ASSIGN_OR_RETURN(const auto item,
                     launch_spec::PlanFetch(uri, options_.frameworks_home));
  }
  return absl::OkStatus();
}

void FetchStep::Prepare(Launch& launch, Done done) {
  const ContainerConfig& config = launch.config;
  // A command task shares the sandbox of its executor, which may have its URIs.
  const bool fetched =
      config.kind == ContainerConfig::Kind::kNested &&
      launch.parent->config.kind != ContainerConfig::Kind::kTask &&
      launch.parent->config.sandbox == config.sandbox &&
      !launch.parent->config.command.uris().empty();
  if (config.command.uris().empty() || fetched) return done(absl::OkStatus());
  Fetch fetch{.user = config.user, .sandbox = SandboxOf(launch)};
  for (const auto& uri : config.command.uris()) {
    auto item = launch_spec::PlanFetch(uri, options_.frameworks_home);
    if (!item.ok()) return done(item.status());
    fetch.items.push_back(*std::move(item));
  }
  fetch.done = [&config, done = std::move(done)](const absl::Status& status) {
    if (status.ok() && config.on_fetched != nullptr) config.on_fetched();
    done(status);
  };
  fetch.networks = ClusterNetworksOf(launch);
  const bool uses_host_network = fetch.networks.empty();
  fetches_.emplace(config.id, std::move(fetch));
  if (uses_host_network) return FetchNext(config.id);
  launch.on_connected = [this, id = config.id](const std::string& path) {
    if (!fetches_.contains(id)) return;  // It was cancelled.
    fetches_.at(id).network_namespace = path;
    FetchNext(id);
  };
}

void FetchStep::Cancel(const Launch& launch) {
  if (!fetches_.contains(launch.config.id)) return;
  Finish(launch.config.id, absl::CancelledError("The fetch was cancelled"));
}

void FetchStep::Recover(const std::vector<Launch*>&, Done done) {
  cache_.Clear(std::move(done));
}

void FetchStep::AddMetrics(metrics::Metrics& metrics) {
  const auto add_count = [&metrics](const char* name, const char* help,
                                    const uint64_t& count) {
    metrics.AddFamily(name, metrics::Kind::kCounter, help,
                      [&count](const metrics::Metrics::Emit& emit) {
                        emit({}, static_cast<double>(count));
                      });
  };
  add_count("containerizer/fetcher/task_fetches_succeeded",
            "Containers whose URIs were all fetched.", succeeded_);
  add_count("containerizer/fetcher/task_fetches_failed",
            "Containers of which a URI could not be fetched.", failed_);
  metrics.AddGauge("containerizer/fetcher/cache_size_total_bytes",
                   "Capacity of the fetcher's cache.", [this] {
                     return static_cast<double>(options_.cache_bytes);
                   });
  metrics.AddGauge("containerizer/fetcher/cache_size_used_bytes",
                   "Size of the files in the fetcher's cache.",
                   [this] { return static_cast<double>(cache_.used_bytes()); });
}

io::FetchSource FetchStep::SourceOf(const Fetch& fetch) const {
  return {.uri = fetch.items.front().source,
          .user = fetch.user,
          .stall_timeout = options_.stall_timeout,
          .max_bytes = options_.max_bytes,
          .network_namespace = fetch.network_namespace,
          .networks = fetch.networks};
}

void FetchStep::FetchNext(const std::string& id) {
  const Fetch& fetch = fetches_.at(id);
  if (fetch.items.empty()) return Finish(id, absl::OkStatus());
  if (!fetch.items.front().cache || options_.cache_bytes == 0) {
    return Install(id, "");
  }
  cache_.Acquire(id, SourceOf(fetch),
                 [this, id](const absl::StatusOr<std::string>& file) {
                   // Failing another waiter's launch can cancel this one.
                   if (!fetches_.contains(id)) return;
                   if (!file.ok()) return OnFetched(id, file.status());
                   Install(id, *file);
                 });
}

void FetchStep::Install(const std::string& id, const std::string& cache_file) {
  Fetch& fetch = fetches_.at(id);
  const launch_spec::FetchItem& item = fetch.items.front();
  fetch.job = fetcher_->Fetch(
      SourceOf(fetch), cache_file, {fetch.sandbox, item.file, item.action},
      [this, id](const absl::Status& status) { OnFetched(id, status); });
}

void FetchStep::OnFetched(const std::string& id, const absl::Status& status) {
  // A damaged archive must not fail every later launch from the cache.
  cache_.Release(id, /*discard=*/!status.ok());
  std::deque<launch_spec::FetchItem>& items = fetches_.at(id).items;
  if (!status.ok()) {
    const std::string uri = launch_spec::RedactUri(items.front().source);
    return Finish(id, launch_spec::Annotate(
                          absl::StrCat("Failed to fetch '", uri, "'"), status));
  }
  items.pop_front();
  FetchNext(id);
}

void FetchStep::Finish(const std::string& id, const absl::Status& status) {
  if (!absl::IsCancelled(status)) ++(status.ok() ? succeeded_ : failed_);
  const auto node = fetches_.extract(id);
  node.mapped().job.reset();
  cache_.Release(id);
  node.mapped().done(status);
}

}  // namespace quorate::agent
