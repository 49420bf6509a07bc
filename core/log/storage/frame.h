// The on-disk format of the journal.
//
// A frame is one write of votes. On disk it is a sequence of 512-byte sectors.
// Each sector has a trailer with its index in the frame, a checksum that also
// covers the sector's location, and finally the frame's number. After a crash
// each sector of a frame is either the new one or an older one, and its trailer
// shows which; anything else is damage.
//
// The payload begins with a header and an identifier (position, ballot, hash,
// and where the record is) for each vote; then come the records.

#ifndef QUORATE_CORE_LOG_STORAGE_FRAME_H_
#define QUORATE_CORE_LOG_STORAGE_FRAME_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

inline constexpr size_t kSectorBytes = 512;
inline constexpr size_t kTrailerBytes = 16;
inline constexpr size_t kSectorPayloadBytes = kSectorBytes - kTrailerBytes;
// Frames begin and end at multiples of this size.
inline constexpr size_t kBlockBytes = 4096;

// How many bytes a copy of a frame takes on disk.
uint64_t FrameBytes(uint64_t payload_bytes);

// The fields of a frame other than its votes.
struct FrameHeader {
  // The number of the previous durable frame. A frame with a number in between
  // was torn by a crash and is ignored.
  uint64_t previous = 0;
  // The number of a large frame whose identifiers this frame repeats, and the
  // number of the durable frame before that one.
  uint64_t noted = 0;
  uint64_t before_noted = 0;
  int copies = 2;
};

// Encodes a frame's payload. Unless `with_entries` is set, it contains only the
// votes' identifiers.
std::string EncodePayload(const FrameHeader& header,
                          const std::map<uint64_t, Slot>& slots,
                          bool with_entries,
                          const std::map<MemberId, Seen>& seen);
// Returns the size of the encoded payload for these slots.
uint64_t PayloadBytes(const std::map<uint64_t, Slot>& slots, bool with_entries,
                      size_t seen);

// The location of a sector. A sector is valid only where it was written.
struct SectorPlace {
  uint32_t journal = 0;  // Any value that distinguishes journals.
  int file = 0;
  uint64_t offset = 0;
};

// Appends the sectors of one copy, FrameBytes in all.
void AppendSectors(absl::string_view payload, uint64_t number, int copy,
                   SectorPlace place, std::string* out);

struct Sector {
  uint64_t number = 0;
  uint32_t index = 0;
  int copy = 0;
};
// Parses the sector in `bytes`. Returns nullopt unless it is intact and was
// written for `place`.
std::optional<Sector> ReadSector(absl::string_view bytes,
                                 const SectorPlace& place);
// Returns the frame number in a sector's trailer, without verifying it.
uint64_t RawNumber(absl::string_view bytes);

// A payload some sectors of which may be missing.
struct PartialPayload {
  std::string bytes;  // Missing sectors are filled with zeros.
  std::vector<bool> whole;

  bool Has(uint64_t begin, uint64_t end) const;
};

struct ParsedFrame {
  bool readable = false;  // True if the header is readable.
  // True if all identifiers and peer history records are readable too.
  bool identified = false;
  uint64_t payload_bytes = 0;
  FrameHeader header;
  // A slot is faulty if its record is unreadable or was not included.
  std::map<uint64_t, Slot> slots;
  std::map<MemberId, Seen> seen;
};
// Reads a frame's payload size and number of copies from the payload of its
// first sector. Returns 0 if that holds no header.
uint64_t PayloadBytesOf(absl::string_view first, int* copies);
// Parses a payload, skipping the records of positions below `settled`.
ParsedFrame ParsePayload(const PartialPayload& payload, uint64_t settled);

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_FRAME_H_
