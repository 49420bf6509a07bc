// The launch step that fetches CommandInfo.uris into the sandbox, in order.
// A container on cluster networks downloads through them, so that a download
// reaches only what the task may reach.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_FETCH_STEP_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_FETCH_STEP_H_

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/fetch_cache.h"
#include "core/agent/launch_steps/options.h"
#include "core/protocol/launch_spec/uri.h"
#include "io/environment.h"
#include "io/fetcher.h"

namespace quorate::agent {

class FetchStep final : public LaunchStep {
 public:
  FetchStep(io::Environment& environment, FetcherOptions options,
            std::unique_ptr<io::Fetcher> fetcher);

  Stage stage() const override { return Stage::kFetch; }
  std::set<Feature> features() const override { return {Feature::kUris}; }
  absl::Status Check(const ContainerConfig& config) const override;
  void Prepare(Launch& launch, Done done) override;
  void Cancel(const Launch& launch) override;
  void Recover(const std::vector<Launch*>& live, Done done) override;
  void AddMetrics(metrics::Metrics& metrics) override;

 private:
  struct Fetch {
    std::string user;
    io::SandboxPath sandbox;
    std::deque<launch_spec::FetchItem> items;  // The first is in progress.
    std::unique_ptr<io::Job> job;
    Done done;
    std::string network_namespace;  // Both as in io::FetchSource.
    std::string networks;
  };

  io::FetchSource SourceOf(const Fetch& fetch) const;
  void FetchNext(const std::string& id);
  void Install(const std::string& id, const std::string& cache_file);
  void OnFetched(const std::string& id, const absl::Status& status);
  void Finish(const std::string& id, const absl::Status& status);

  const FetcherOptions options_;
  const std::unique_ptr<io::Fetcher> fetcher_;
  FetchCache cache_;
  std::map<std::string, Fetch> fetches_;  // By container.
  uint64_t succeeded_ = 0;
  uint64_t failed_ = 0;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_FETCH_STEP_H_
