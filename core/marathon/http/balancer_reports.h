// What load balancers have reported that they do not serve. The reports are
// kept only in the leader's memory, and each balancer repeats its own.

#ifndef QUORATE_CORE_MARATHON_HTTP_BALANCER_REPORTS_H_
#define QUORATE_CORE_MARATHON_HTTP_BALANCER_REPORTS_H_

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/json/value.h"
#include "io/clock.h"

namespace quorate::marathon {

class BalancerReports {
 public:
  static constexpr io::Duration kLifetime = std::chrono::seconds(60);
  static constexpr io::Duration kMemory = std::chrono::hours(1);
  static constexpr size_t kMaxListed = 1024;
  static constexpr size_t kMaxNameBytes = 260;
  static constexpr size_t kMaxProblems = 10'000;    // In one report.
  static constexpr size_t kMaxMessageBytes = 2000;  // A longer one is cut.
  static constexpr size_t kMaxBalancers = 256;      // That report any problem.
  static constexpr size_t kMaxTotalBytes = 32 << 20;  // Of ids and messages.
  static constexpr size_t kMaxNotes = 40;  // That are shown for one app.

  // `clock` outlives this object.
  explicit BalancerReports(io::Clock& clock) : clock_(clock) {}

  // Replaces the report of the balancer `name` with
  // {"problems": [{"id": ..., "message": ...}]}. InvalidArgument if either is
  // malformed, and ResourceExhausted if there is no room; the earlier report
  // then stays.
  absl::Status Put(const std::string& name, const json::Value& body);

  // The balancer is about to stop for good, so its silence is no fault. It is
  // listed again if it reports more than kLifetime later.
  absl::Status Retire(const std::string& name);

  // Appends each message about `id` that `notes` lacks, with the name of a
  // balancer that sent it.
  void AddNotes(const std::string& id, std::vector<std::string>& notes) const;

  struct Balancer {
    std::string name;
    io::Duration silence;      // Since its last report.
    size_t problems = 0;       // The apps that it does not serve as written.
    std::string address = {};  // See client::Balancer for these two.
    std::string floating = {};
  };
  // Those that have reported within kMemory, by name.
  std::vector<Balancer> List() const;

  // The addresses of those that can take the floating address.
  std::vector<std::string> Addresses() const;

  bool empty() const { return reports_.empty(); }

 private:
  struct Report {
    std::map<std::string, std::vector<std::string>> messages;  // By id.
    size_t bytes = 0;
    io::Timer expiry;
  };

  struct Sighting {
    io::Instant time;
    std::string address;
    std::string floating;
  };

  absl::Status CheckRoom(const std::string& name, size_t bytes) const;

  io::Clock& clock_;
  std::map<std::string, Report> reports_;  // By name. None is empty.
  std::map<std::string, Sighting> last_report_;
  std::map<std::string, io::Timer> retired_;  // Each timer erases its entry.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_BALANCER_REPORTS_H_
