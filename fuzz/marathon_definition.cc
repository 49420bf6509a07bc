// Marathon definitions. Each line of the input is sent as an app, a pod and a
// group to one catalog. A definition that is accepted must survive storage,
// must change nothing when its JSON is sent back, and must be revertible.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_split.h"
#include "core/definitions/catalog/dependencies.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/json/diff.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/json/text.h"
#include "core/definitions/json/write.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/requests/label_selector.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/testing/test_catalog.h"
#include "fuzz/pieces.h"

namespace quorate::marathon {
namespace {

void CheckAccepted(const TestCatalog& catalog, const RunSpec& spec) {
  const std::string text = SpecToJson(spec);
  const absl::StatusOr<RunSpecPtr> decoded = DecodeSpec(EncodeSpec(spec));
  CHECK(decoded.ok()) << decoded.status() << " " << text;
  CHECK(**decoded == spec) << text;

  const json::Value body = json::Parse(text).value();
  const absl::StatusOr<Change> again =
      spec.app()
          ? UpdateApp(catalog.context(), spec.id, body, UpdateMode::kReplace)
          : UpdatePod(catalog.context(), spec.id, body);
  CHECK(again.ok()) << again.status() << " " << text;
  CHECK(again->specs.empty()) << text;

  CHECK(catalog.catalog().FindGroup(spec.id) == nullptr) << text;
  CHECK(catalog.catalog().FindGroup(ParentId(spec.id)) != nullptr) << text;
}

void Commit(TestCatalog& catalog, const absl::StatusOr<Change>& change) {
  if (!change.ok()) return;
  CHECK_EQ(DependencyLevels(catalog.catalog(), *change).size(),
           change->specs.size());
  CHECK(DecodeChange(EncodeChange(*change)).ok());
  catalog.Commit(change);
  for (const auto& [id, entry] : change->specs) {
    if (entry.after) CheckAccepted(catalog, *entry.after);
    if (entry.after && entry.before) ChangedFields(*entry.before, *entry.after);
  }
  const absl::StatusOr<Change> reverse =
      Revert(catalog.catalog(), *change, catalog.context().version);
  CHECK(reverse.ok()) << reverse.status();
}

void Run(absl::string_view input) {
  TestCatalog catalog;
  catalog.rules.mesos_role = "role";
  catalog.rules.default_network_name = "network";
  catalog.rules.features = {"secrets", "external_volumes", "gpu_resources"};
  for (absl::string_view line : absl::StrSplit(input, '\n')) {
    if (const auto selector = LabelSelector::Parse(line); selector.ok()) {
      selector->Matches({{"a", "b"}});
    }
    const absl::StatusOr<json::Value> body = ParseDocument(line);
    if (!body.ok()) continue;
    const std::string id = ResolveId((*body)["id"].AsString());
    Commit(catalog,
           UpdateApp(catalog.context(), id, *body, UpdateMode::kMerge));
    Commit(catalog, UpdateApps(catalog.context(), *body, UpdateMode::kReplace));
    Commit(catalog, UpdatePod(catalog.context(), id, *body));
    Commit(catalog, UpdateGroup(catalog.context(), kRootId, *body));
  }
}

}  // namespace
}  // namespace quorate::marathon

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quorate::marathon::Run(quorate::fuzz::ToView(data, size));
  return 0;
}
