// The project "site" on a simulated cluster, beside its specification.

#ifndef QUORATE_SIM_USER_SEQUENCES_SITE_H_
#define QUORATE_SIM_USER_SEQUENCES_SITE_H_

#include <compare>
#include <string>
#include <vector>

#include "sim/cluster/stack/git_server.h"
#include "sim/cluster/stack/stack.h"
#include "sim/user/specification/project.h"

namespace quorate::sim::stack {

// What a file says about a service, except for its replicas.
struct SiteRelease {
  auto operator<=>(const SiteRelease&) const = default;

  int program = 0;  // Its processes have this as REVISION.
  int port = 0;     // A service with a port also has a primary.
  bool has_host_name = false;
  bool is_built = false;
  bool crashes = false;
  bool pauses_on_failure = false;
  bool finds_primary = true;
  bool has_data = false;  // Each such program has an image of its own.
};

class Site {
 public:
  explicit Site(World& world);
  ~Site();

  // Equal releases get equal definitions.
  specification::Definition Define(const SiteRelease& release);
  SiteRelease ReleaseOf(const std::string& service) const;
  int NewProgram() { return ++last_program_; }
  bool Crashes(const std::string& service) const;

  // Runs `mesos LINE`, which must exit with `status`.
  void Run(const std::string& line, int status);
  void Deploy(const specification::File& file,
              specification::Fate fate = specification::Fate::kWork);
  // Adds a commit, and waits until `mesos follow` shows `status`, if given.
  void Push(const specification::File& file, GitServer::Commit build,
            const char* status = nullptr);
  // Lets the commits that are still being built take effect.
  void EndBuilds();
  // Fails the run unless the cluster soon shows what `expected` predicts.
  void Compare();

  const Plan plan;
  Stack stack;
  specification::Project expected;

 private:
  std::string YamlOf(const specification::File& file) const;
  void AwaitSource(const std::string& status);
  std::string Shown();
  std::string Predicted() const;

  GitServer git_{stack};
  std::vector<SiteRelease> releases_;  // By number.
  int last_program_ = 0;
  io::Instant builds_end_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_USER_SEQUENCES_SITE_H_
