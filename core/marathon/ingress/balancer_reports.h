// What load balancers have reported that they do not serve. The reports are
// kept only in the leader's memory, and each balancer repeats its own. The
// names are stored, so a silent balancer is missed until it returns or is
// retired. A second object misses name servers in the same way.

#ifndef QUORATE_CORE_MARATHON_INGRESS_BALANCER_REPORTS_H_
#define QUORATE_CORE_MARATHON_INGRESS_BALANCER_REPORTS_H_

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/json/value.h"
#include "core/coordination/store/store.h"
#include "io/clock.h"

namespace quorate::marathon {

class BalancerReports {
 public:
  static constexpr io::Duration kLifetime = std::chrono::seconds(60);
  static constexpr io::Duration kAddressLifetime = std::chrono::hours(1);
  static constexpr size_t kMaxListed = 1024;
  static constexpr size_t kMaxNameBytes = 260;
  // The limit on the problems in one report.
  static constexpr size_t kMaxProblems = 10'000;
  static constexpr size_t kMaxMessageBytes = 2000;  // A longer one is cut.
  // The limit on the number of balancers that report a problem.
  static constexpr size_t kMaxBalancers = 256;
  // The limit on the total size of ids and messages.
  static constexpr size_t kMaxTotalBytes = 32 << 20;
  // The limit on the notes that are shown for one app.
  static constexpr size_t kMaxNotes = 40;

  // A name server's name is this, followed by its address.
  static constexpr char kNameServerPrefix[] = "dns@";

  // The arguments outlive this object. Without a store, no name is kept.
  // `key_prefix` begins its keys there.
  explicit BalancerReports(io::Clock& clock, store::Store* store = nullptr,
                           const char* key_prefix = "balancer:");

  // Notes that the name server with this IPv4 address is alive.
  void NoteNameServer(const std::string& address);

  // Replaces the report of the balancer `name` with
  // {"problems": [{"id": ..., "code": ..., "message": ...}]}. InvalidArgument
  // if either is malformed, and ResourceExhausted if there is no room; the
  // earlier report then stays.
  absl::Status Put(const std::string& name, const json::Value& body);

  // The balancer is about to stop for good, so its silence is no fault. It is
  // listed again if it reports more than kLifetime later. An address stands for
  // all balancers that have last reported it, whatever their names.
  absl::Status Retire(const std::string& name);

  struct Note {
    std::string text;
    std::string code;  // For haproxy::ReportedCause.
  };
  // Each message about `id` that `known` lacks, with the name of a balancer
  // that sent it.
  std::vector<Note> NotesOf(const std::string& id,
                            const std::vector<std::string>& known = {}) const;
  // Appends the texts of NotesOf(id, notes).
  void AddNotes(const std::string& id, std::vector<std::string>& notes) const;
  // The name of one balancer that has a message about `id`, or "".
  std::string ReporterOf(const std::string& id) const;

  struct Balancer {
    std::string name;
    io::Duration silence;  // The time since the balancer's last report.
    // The number of apps that the balancer does not serve as they are defined.
    size_t problems = 0;
    std::string address = {};  // See answers::Balancer for these two.
    std::string floating = {};
    std::string expiry = {};  // A sentence about a certificate that ends soon.
    bool is_full = false;     // It has lately reached its limit of connections.
  };
  // All that are not retired or awaited, by name.
  std::vector<Balancer> List() const;
  // The balancers that have reported only to an earlier leader, and may still
  // report to this one.
  std::vector<std::string> Awaited() const;

  // The addresses of the balancers that can take the floating address.
  std::vector<std::string> Addresses() const;

  bool empty() const { return reports_.empty(); }

 private:
  struct Report {
    std::map<std::string, std::vector<Note>> messages;  // By id.
    size_t bytes = 0;
    io::Timer expiry;
  };

  struct Observation {
    io::Instant time;
    std::string address = {};
    std::string floating = {};
    bool inherited = false;  // `time` is that of this leader's election.
    std::string host = {};   // The last `address`, which is stored.
    std::string expiry = {};
    bool is_full = false;
  };

  absl::Status CheckRoom(const std::string& name, size_t bytes) const;
  void Remember(const std::string& name, Observation seen);
  absl::Status RetireByName(const std::string& name);
  void IgnoreForAWhile(const std::string& name);
  bool IsAwaited(const Observation& seen) const;
  // No value erases the balancer's record.
  void Save(const std::string& name, std::optional<std::string> value);

  io::Clock& clock_;
  store::Store* const store_;
  const std::string key_prefix_;
  // The reports by name. No report is empty.
  std::map<std::string, Report> reports_;
  std::map<std::string, Observation> last_report_;
  std::map<std::string, io::Timer> retired_;  // Each timer erases its entry.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_INGRESS_BALANCER_REPORTS_H_
