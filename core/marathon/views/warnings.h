// Why a valid definition is not served as it is written.

#ifndef QUORATE_CORE_MARATHON_VIEWS_WARNINGS_H_
#define QUORATE_CORE_MARATHON_VIEWS_WARNINGS_H_

#include <map>
#include <string>
#include <vector>

#include "core/marathon/catalog/change.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The texts have a bounded length and number, but may quote any bytes of the
// definition.
struct Warnings {
  // Why no instance can start, as a clause. Empty if nothing prevents it.
  std::string obstacle;
  // The obstacle is a role that the master refuses, and may allow later.
  bool awaits_role = false;
  // One sentence for each thing that a load balancer ignores or does not serve.
  std::vector<std::string> notes;
  // One of its ports or routes gets no requests at any load balancer.
  bool leaves_unserved = false;
  std::vector<std::string> codes = {};  // One for each of `notes`.

  void Add(const std::string& code, std::string note);
  // Gives `code` to the notes that have been appended without one.
  void Classify(const std::string& code) { codes.resize(notes.size(), code); }
  // The obstacle as a sentence, followed by the notes.
  std::vector<std::string> Sentences() const;
  // One for each sentence. Clients act on them, so they never change.
  std::vector<std::string> Codes() const;
};

using WarningsById = std::map<std::string, Warnings>;

// The warnings of `ids` as they would be after `pending`, which may be empty.
// An id without any, or without a definition, has no entry. The time depends on
// `ids` and the definitions that share claims with them, not on the catalog.
WarningsById FindWarnings(const State& state, const Change& pending,
                          const std::vector<std::string>& ids);

// The ids that `change` creates or updates.
std::vector<std::string> IdsDefinedBy(const Change& change);

// The values of a response's Warning headers: printable ASCII, and together
// small enough for the buffers of common proxies. The last one counts those
// left out. `stored` is false for a dry run.
std::vector<std::string> WarningHeaders(const WarningsById& warnings,
                                        bool stored);

// Keeps the results of FindWarnings for one state until its catalog changes.
class WarningCache {
 public:
  WarningsById Find(const State& state, const std::vector<std::string>& ids);

 private:
  Version version_;
  // Includes the ids that have no warnings, but no refused roles.
  WarningsById known_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VIEWS_WARNINGS_H_
