// The labels that make an app a one-shot step or put it on every agent, and
// those that tell its instances apart.

#ifndef QUORATE_CORE_MARATHON_SPEC_MODES_H_
#define QUORATE_CORE_MARATHON_SPEC_MODES_H_

#include <set>
#include <string>

#include "core/marathon/spec/run_spec.h"

namespace quorate::marathon {

inline constexpr char kModeLabel[] = "QUORATE_MODE";
inline constexpr char kOnceMode[] = "once";
inline constexpr char kEveryAgentMode[] = "every-agent";
inline constexpr char kRestartLabel[] = "QUORATE_RESTART";
inline constexpr char kAwaitStartLabel[] = "QUORATE_AWAIT_START";
inline constexpr char kIndexedLabel[] = "QUORATE_INDEXED";
inline constexpr char kTemplatesLabel[] = "QUORATE_TEMPLATES";
inline constexpr char kSlotTemplate[] = "{{.Task.Slot}}";

// Each launch and each evaluation scans the instances of an indexed app.
inline constexpr int kMaxIndexedInstances = 1000;

// Exactly one of these three holds.
bool RunsOnce(const RunSpec& spec);
bool RunsOnEveryAgent(const RunSpec& spec);
bool IsReplicated(const RunSpec& spec);

// True if an instance that exits with 0 is not replaced.
bool RestartsOnlyOnFailure(const RunSpec& spec);

// The dependencies that need only run, and need not be healthy.
std::set<std::string> StartOnlyDependencies(const RunSpec& spec);

bool IsIndexed(const RunSpec& spec);
bool UsesTemplates(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_SPEC_MODES_H_
