// The codecs of what a replica has on disk, given bytes that nothing of ours
// wrote though their checksums fit: they believe no more than there is.

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "core/base/crc32c.h"
#include "core/log/storage/fixed_bytes.h"
#include "core/log/storage/frame.h"
#include "core/log/storage/leveldb_log.h"

namespace quorate::log {
namespace {

const MemberId kMe(16, 'm');

Slot VoteFor(const std::string& payload) {
  auto entry = std::make_shared<EntryProto>();
  entry->set_type(APPEND);
  entry->add_payload(payload);
  return {Slot::State::kAccepted, {1, kMe}, entry, EntryHash(*entry)};
}

ParsedFrame Parse(const std::string& bytes) {
  PartialPayload payload;
  payload.bytes = bytes;
  payload.whole.assign(bytes.size() / kSectorPayloadBytes + 1, true);
  return ParsePayload(payload, 0);
}

// Every entry that is shown is the one that was voted for.
void ExpectTrue(const ParsedFrame& frame,
                const std::map<uint64_t, Slot>& votes) {
  for (const auto& [position, slot] : frame.slots) {
    if (slot.state == Slot::State::kFaulty) continue;
    bool known = false;
    for (const auto& [voted, vote] : votes) {
      known = known || SameEntry(*vote.entry, *slot.entry);
    }
    EXPECT_TRUE(known) << position;
  }
}

TEST(Frame, OfWrongBytesNothingWrongIsRead) {
  const std::map<uint64_t, Slot> votes = {{7, VoteFor("seven")},
                                          {8, VoteFor(std::string(600, 'x'))}};
  const std::string payload =
      EncodePayload({.previous = 3}, votes, true, {{kMe, Seen{1, 2, {}, 9}}});
  const ParsedFrame whole = Parse(payload);
  ASSERT_TRUE(whole.identified);
  EXPECT_EQ(whole.slots.size(), 2u);
  EXPECT_EQ(whole.seen.at(kMe).end, 9u);
  for (size_t at = 0; at < payload.size(); ++at) {
    for (const char byte : {'\0', '\1', '\x7f', '\xff'}) {
      std::string wrong = payload;
      wrong[at] = byte;
      ExpectTrue(Parse(wrong), votes);
    }
    const ParsedFrame cut = Parse(payload.substr(0, at));
    EXPECT_FALSE(cut.readable) << at;
  }
}

std::string LengthOf(const std::string& bytes) {
  return std::string(1, static_cast<char>(bytes.size()));
}

// A record of LevelDB's log that holds this batch.
std::string LogOf(const std::string& batch) {
  constexpr char kFull = 1;
  const std::string typed = kFull + batch;
  const uint32_t sum = Crc32c(typed);
  std::string log;
  PutFixed(((sum >> 15) | (sum << 17)) + 0xa282ead8u, 4, &log);
  PutFixed(batch.size(), 2, &log);
  return log + typed;
}

TEST(LevelDbLog, ABatchThatEndsEarlyGivesWhatIsThere) {
  const std::string key = "key";
  std::string batch(12, '\0');
  std::vector<size_t> ends;
  for (const std::string value : {"one", "two"}) {
    batch += '\1' + LengthOf(key) + key + LengthOf(value) + value;
    ends.push_back(batch.size());
  }
  const auto count = [](const std::string& log) {
    size_t puts = 0;
    ForEachPut(log, [&](absl::string_view, absl::string_view) { ++puts; });
    return puts;
  };
  for (size_t size = 0; size <= batch.size(); ++size) {
    EXPECT_EQ(count(LogOf(batch.substr(0, size))),
              (size >= ends[0] ? 1u : 0u) + (size >= ends[1] ? 1u : 0u))
        << size;
  }
  // A deletion is passed over; a record of another kind ends it.
  const std::string deletion = '\0' + LengthOf(key) + key;
  EXPECT_EQ(count(LogOf(batch + deletion + batch.substr(12))), 4u);
  EXPECT_EQ(count(LogOf(batch + '\7' + batch.substr(12))), 2u);
  // Lengths have five bytes at most.
  EXPECT_EQ(count(LogOf(batch + '\1' + std::string(9, '\xff'))), 2u);
}

}  // namespace
}  // namespace quorate::log
