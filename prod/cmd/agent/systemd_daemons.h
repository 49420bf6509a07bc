// The units of a host from `mesos init` or `mesos join`.

#ifndef QUORATE_PROD_CMD_AGENT_SYSTEMD_DAEMONS_H_
#define QUORATE_PROD_CMD_AGENT_SYSTEMD_DAEMONS_H_

#include <memory>
#include <string>
#include <vector>

#include "core/hosts/settings/daemons.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {

class SystemdDaemons final : public settings::Daemons {
 public:
  // `directory` has the host's files.
  SystemdDaemons(EventLoop* loop, const std::string& directory)
      : loop_(loop),
        runner_(loop),
        draft_(directory + "/settings.draft"),
        output_(directory + "/host/settings.check") {}

  void Check(const settings::Program& program, const settings::Values& values,
             io::Job::Done done) override;
  void Restart(const settings::Program& program, io::Job::Done done) override;
  std::string RunningFlags(const settings::Program& program) override;

 private:
  void Run(std::vector<std::string> command, const ToolRunner::Done& done);
  void RunCheck(const std::string& unit_properties, const io::Job::Done& done);
  void ExplainFailure(const std::string& unit, const absl::Status& failure,
                      const io::Job::Done& done);

  EventLoop* const loop_;
  ToolRunner runner_;
  const std::string draft_;
  const std::string output_;
  std::unique_ptr<io::Job> job_;
  io::Timer timer_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_AGENT_SYSTEMD_DAEMONS_H_
