// The resolver: any bytes, as a query or as a server's response, end in no
// reply or in a well-formed one.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/network/overlay/resolver/lookup.h"
#include "fuzz/pieces.h"

namespace quorate::overlay {
namespace {

void CheckLookups(const std::string& bytes) {
  NameTable table;
  table.Read(
      "task:0.0.0.0 2 NETWORK /a\nhost 2 RANGE 10.0.0.0/8\n"
      "db.a.quorate.internal. 2 A 10.0.0.1\ncommit\n");
  for (const auto& query : {bytes, EncodeQuery(7, "db2", RecordType::kA)}) {
    Lookup lookup(table, {{"first", "second"}, {"test"}}, {.bytes = query});
    while (!lookup.done()) lookup.OnResponse(bytes);
    const auto reply = DnsMessage::Parse(lookup.reply());
    CHECK(reply ? reply->is_response && reply->id == Uint16At(query, 0)
                : lookup.reply().empty());
  }
}

}  // namespace
}  // namespace quorate::overlay

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quorate::overlay::CheckLookups(
      std::string(quorate::fuzz::ToView(data, size)));
  return 0;
}
