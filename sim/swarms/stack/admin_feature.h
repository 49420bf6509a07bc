// A feature whose operations are those of the cluster's administrator.

#ifndef QUORATE_SIM_SWARMS_STACK_ADMIN_FEATURE_H_
#define QUORATE_SIM_SWARMS_STACK_ADMIN_FEATURE_H_

#include <functional>
#include <string>

#include "sim/cluster/stack/stack.h"

namespace quorate::sim::stack {

class AdminFeature : public Feature {
 public:
  using Feature::Feature;

 protected:
  // What the feature's commands and invariants depend on.
  virtual Path path() const = 0;

  Exit Mesos(const std::string& line, const std::string& input = "");
  // Returns whether the command has exited with 0, which it must unless
  // something was in its way.
  bool Succeeds(const std::string& line, const std::string& input = "");
  // Sends "METHOD TARGET" to the server that the target belongs to.
  Terminal::Answer Call(const std::string& line, const std::string& body = "");
  // Like Succeeds.
  bool Accepts(const std::string& line, const std::string& body = "");

  // Whether the plan has that work, and the cluster network for its project.
  bool HasComposeWork(const char* knob) const {
    return stack_.plan.at(knob) != 0 && !stack_.product.remote.kernels.empty();
  }
  // Writes the services and volumes of `project`, whose image is kImage.
  static constexpr char kImage[] = "registry.test/idle:1";
  void WriteProject(const std::string& project, const std::string& yaml);

  // Whether no fault has been on the path since then. It counts for no check.
  bool IsClear(io::Instant since) {
    return stack_.outages.IsClear(path(), since);
  }
  bool BreaksSince(const char* check, io::Instant since, bool has_failed) {
    return Breaks(check, path(), since, has_failed);
  }
  // Waits until `deviation` returns "". Otherwise it returns false, and fails
  // the run with that text unless a fault was on the path.
  bool Await(const char* check, io::Instant since, io::Duration within,
             const std::function<std::string()>& deviation);
  // The same, for the number of the processes of an app.
  bool AwaitCount(const char* check, io::Instant since, const std::string& app,
                  size_t count);
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_SWARMS_STACK_ADMIN_FEATURE_H_
