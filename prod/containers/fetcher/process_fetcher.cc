#include "prod/containers/fetcher/process_fetcher.h"

#include <utility>

#include "prod/containers/fetcher/request.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {
namespace {

class ProcessFetcher final : public io::Fetcher {
 public:
  ProcessFetcher(EventLoop* loop, std::string program)
      : tools_(loop), program_(std::move(program)) {}

  std::unique_ptr<io::Job> Download(const io::FetchSource& source,
                                    const std::string& cache_file,
                                    io::Job::Done done) override {
    return Fetch(source, cache_file, {}, std::move(done));
  }

  std::unique_ptr<io::Job> Fetch(const io::FetchSource& source,
                                 const std::string& cache_file,
                                 const io::FetchTarget& target,
                                 io::Job::Done done) override {
    const absl::Status found = FindTool(program_).status();
    if (!found.ok()) return tools_.Report(found, std::move(done));
    return tools_.Run(
        {.arguments = {program_},
         .input = EncodeFetchRequest({source, cache_file, target})},
        [done = std::move(done)](const ToolResult& result) {
          done(result.status);
        });
  }

 private:
  ToolRunner tools_;
  const std::string program_;
};

}  // namespace

std::unique_ptr<io::Fetcher> NewProcessFetcher(
    EventLoop* loop, const std::string& launcher_dir) {
  return std::make_unique<ProcessFetcher>(loop,
                                          launcher_dir + "/mesos-fetcher");
}

}  // namespace quorate::prod
