// What a host and each of its services have used in the last week: means of
// five minutes for a day, and of an hour before that. Periods begin at the same
// times on all hosts, so a client can add them up.

#ifndef QUORATE_CORE_AGENT_HTTP_LEDGER_H_
#define QUORATE_CORE_AGENT_HTTP_LEDGER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/json/writer.h"

namespace quorate::agent {

// A quantity that was not measured is NaN.
struct Usage {
  // The numbers are stored.
  enum Quantity {
    kInstances,
    kCpus,
    kMemory,
    kDisk,
    kReceived,  // Bytes per second, like the next.
    kSent,
    kCpusReserved,
    kMemoryReserved,
    kDiskReserved,
    kCpusPeak,  // Peaks are not added up.
    kMemoryPeak,
    kQuantities,
  };

  Usage();
  void Add(const Usage& other);
  // Leaves the peaks as they are.
  Usage Times(double factor) const;
  // Writes the measured quantities into an open JSON object.
  void Write(json::JsonWriter& out) const;

  std::array<float, kQuantities> values;
};

// Times are seconds since 1970.
class UsageLedger {
 public:
  static constexpr char kHost[] = "";  // Takes the place of a service's name.
  static constexpr int64_t kSpan = 7 * 24 * 3600;
  // The services' history is shortened beyond this size of the file, which
  // holds a week of 250 services.
  static constexpr size_t kMaxBytes = 8 << 20;

  // Adds a measurement that stands for the last `seconds`. A service counts as
  // idle whenever only the host is recorded.
  void Record(const std::string& name, const std::string& user, Usage usage,
              int64_t now, double seconds);
  // Merges and drops old periods.
  void Trim(int64_t now);

  // Null if the ledger has no such service.
  const std::string* UserOf(const std::string& name) const;
  // Writes an array of the periods that end after `since`, oldest first.
  void Write(const std::string& name, int64_t since,
             json::JsonWriter& out) const;

  std::string Serialize() const;
  static absl::StatusOr<UsageLedger> Parse(const std::string& bytes);

 private:
  struct Period {
    int64_t start = 0;
    int32_t length = 0;
    float measured_seconds = 0;
    Usage sums;  // Each measurement is multiplied by its seconds.
  };
  struct Series {
    std::string user;
    std::vector<Period> periods;  // Ordered by their starts.

    void Add(const Period& period);
  };

  std::map<std::string, Series> series_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_LEDGER_H_
