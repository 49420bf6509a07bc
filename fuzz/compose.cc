// Compose files and .env: any text gives apps or errors, and each error names a
// file. A form feed separates compose.yaml, .env and other.yaml.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/definitions/compose/memory_files.h"
#include "core/definitions/compose/translate.h"
#include "fuzz/pieces.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace compose = quorate::cli::compose;
  std::vector<std::string> texts =
      absl::StrSplit(quorate::fuzz::ToView(data, size), '\f');
  texts.resize(3);
  compose::MemoryFiles files;
  files["/shop/compose.yaml"] = texts[0];
  files["/shop/.env"] = texts[1];
  files["/shop/other.yaml"] = texts[2];
  compose::Report report;
  const compose::Project project =
      compose::LoadProject({.files = {"/shop/compose.yaml"}}, files, report);
  if (!report.ok()) return 0;
  // Naming a stored secret is slow by design.
  const compose::Translation result = compose::Translate(
      project, files,
      {.cluster = {.stores_secrets = false}, .registry = "r.test"}, report);
  CHECK(!report.ok() || !result.apps.empty());
  CHECK(report.ok() || absl::StartsWith(report.errors()[0], "shop/"))
      << report.errors()[0];
  return 0;
}
