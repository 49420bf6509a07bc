// The place of the masters' events in the registry.

#ifndef QUORATE_CORE_COORDINATION_REGISTRY_CHANGE_RECORDS_H_
#define QUORATE_CORE_COORDINATION_REGISTRY_CHANGE_RECORDS_H_

namespace quorate::registry {

// Each record is a master::RecordedChange. A key continues with a number, since
// clocks differ between leaders. The time and a random part tell apart the
// changes that are written together.
inline constexpr char kChangePrefix[] = "change/";

}  // namespace quorate::registry

#endif  // QUORATE_CORE_COORDINATION_REGISTRY_CHANGE_RECORDS_H_
