// The export file: what is accepted survives a round trip, and can be checked
// and planned whatever its records hold.

#include "core/cli/migration/file/export_file.h"

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/cli/migration/check/check.h"
#include "core/cli/migration/check/report.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/cli/migration/importing/plan.h"
#include "fuzz/pieces.h"

namespace quorate::migration {
namespace {

void UseExport(const Export& file) {
  const std::string encoded = EncodeExport(file).value();
  CHECK_EQ(EncodeExport(ParseExport(encoded).value()).value(), encoded);
  for (const json::Value& agent : file.agents) {
    AgentInfoOf(agent).status().IgnoreError();
  }
  const auto accept_all = [](auto&&...) { return FlagVerdict(); };
  for (const std::string& line :
       FindingsAsLines(CheckExport(file, accept_all))) {
    CHECK_EQ(line.find_first_of("\n\x1b"), line.npos);
  }
  Export empty;
  empty.marathon = empty.chronos = json::Value(json::Value::Object());
  for (const Phase phase : {Phase::kDefinitions, Phase::kFinal}) {
    CHECK(PlanImport(file, empty, phase).ok());
  }
}

}  // namespace
}  // namespace quorate::migration

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto file =
      quorate::migration::ParseExport(quorate::fuzz::ToView(data, size));
  if (file.ok()) quorate::migration::UseExport(*file);
  return 0;
}
