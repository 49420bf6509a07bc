// Converts what earlier releases have stored, when a leader loads it. The rest
// of Marathon sees only today's records.
//
//   const OlderRecords older(store.state());
//   ... each part loads older.records() ...
//   older.Complete(context, projects, sources, commits);

#ifndef QUORATE_CORE_MARATHON_OLDER_RECORDS_OLDER_RECORDS_H_
#define QUORATE_CORE_MARATHON_OLDER_RECORDS_OLDER_RECORDS_H_

#include "core/coordination/store/store.h"

namespace quorate::marathon {

class Commits;
struct Context;
class Projects;
class Sources;

class OlderRecords {
 public:
  // `stored` outlives this object, and does not change meanwhile. An unreadable
  // record stays as it is, so that the part that loads it reports the error.
  explicit OlderRecords(const store::State& stored);

  // The store's content after the conversions that concern a single record. It
  // may lack the uploads, which FileStore reads from the store itself.
  const store::State& records() const {
    return converted_.empty() ? stored_ : merged_;
  }

  // Makes the conversions that depend on several records, and stores all
  // results. It follows the loading of all parts, and precedes their recovery.
  void Complete(Context& context, Projects& projects, Sources& sources,
                Commits& commits) const;

 private:
  const store::State& stored_;
  store::State converted_;  // Only the records that differ from the store's.
  store::State merged_;     // Empty if `converted_` is.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_OLDER_RECORDS_OLDER_RECORDS_H_
