// How Marathon marks a volume whose first import has not succeeded.

#ifndef QUORATE_CORE_PROTOCOL_VOLUMES_IMPORT_H_
#define QUORATE_CORE_PROTOCOL_VOLUMES_IMPORT_H_

namespace quorate::volumes {

// This reason for a closed volume is stored, and clients compare it.
inline constexpr char kAwaitsImport[] =
    "it has no data until 'mesos volume import' succeeds";

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_PROTOCOL_VOLUMES_IMPORT_H_
