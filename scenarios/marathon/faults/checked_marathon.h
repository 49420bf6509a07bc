// Changes Marathon's apps over HTTP as a user would, and tells the checkers
// what was asked for and what was acknowledged.

#ifndef QUORATE_SCENARIOS_MARATHON_FAULTS_CHECKED_MARATHON_H_
#define QUORATE_SCENARIOS_MARATHON_FAULTS_CHECKED_MARATHON_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/stack/marathon_checks.h"

namespace quorate::scenarios {

struct TestApp {
  std::string id = "/web";
  int revision = 1;  // A part of the command.
  int instances = 1;
  double minimum_health = 1;
  double over_capacity = 1;
  // The operator and value of a constraint on the host name, as JSON strings.
  std::string constraint = "";
  // With a health check, a task becomes healthy two seconds after its start.
  bool health_check = false;
  // Its tasks fail at once, and its deployment is rolled back: after 20 s,
  // unless it is verified or has canaries.
  bool crashes = false;
  int inactive_after_seconds = 0;
  int expunge_after_seconds = 0;
  bool verified = false;  // It is sent with verify=true.
  int canaries = 0;
  int promote_seconds = 0;  // 0 waits for a request.
  bool balanced = false;    // HAProxy serves it.
  bool probed = false;      // Marathon probes it over HTTP.
  std::string dependency = "";
  // This needs Testbed::EnableProvisioning. A resident app ignores it.
  std::string image = "";
  // A resident app or pod needs this many times the usual memory and volume. An
  // app also has this many ports.
  int size = 1;

  // Apps in the group /db have a persistent volume. They ignore `over_capacity`
  // and the two timeouts.
  bool resident() const { return id.starts_with("/db/"); }
  // An id with "/pod" is a pod with a second container. It ignores the four
  // fields above.
  static bool IsPod(const std::string& id) {
    return id.find("/pod") != id.npos;
  }

  std::string Command() const;
  std::string ToJson() const;
};

using Task = sim::stack::Instance;

class CheckedMarathon : public sim::stack::MarathonChecks {
 public:
  static constexpr char kName[] = "Marathon";
  static framework_host::FrameworkFactory Factory(
      bool replace_on_suspicion = false);

  // The HTTP status, once there is one; 0 if the connection failed.
  using Outcome = std::shared_ptr<const std::optional<int>>;

  // Both arguments outlive this object, and no request may be answered after
  // it.
  CheckedMarathon(sim::stack::Testbed& bed, sim::ApiClient& client);
  ~CheckedMarathon();

  Outcome Put(const sim::FrameworkHostNode& via, const TestApp& app,
              bool force = false);
  Outcome Delete(const sim::FrameworkHostNode& via, const std::string& app,
                 bool force);
  // Makes `apps` the only members of the group `id`.
  void PutGroup(const sim::FrameworkHostNode& via, const std::string& id,
                const std::vector<TestApp>& apps, bool force);
  void KillTask(const sim::FrameworkHostNode& via, const Task& task,
                bool wipe = false);
  // Destroys the volumes that are now kept of the deleted `app`.
  void Purge(const sim::FrameworkHostNode& via, const std::string& app);
  Outcome Promote(const sim::FrameworkHostNode& via, const std::string& app,
                  bool force);

 private:
  Outcome Change(const sim::FrameworkHostNode& via, const std::string& app,
                 bool force, const TestApp* definition);
  // By app. No value stands for a deletion.
  using Definitions =
      std::map<std::string,
               std::optional<sim::AcknowledgedChanges::Definition>>;
  void OnResponse(const Definitions& wanted, const http::Response& response);

  sim::ApiClient& client_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_FAULTS_CHECKED_MARATHON_H_
