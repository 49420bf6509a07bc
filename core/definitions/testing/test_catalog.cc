#include "core/definitions/testing/test_catalog.h"

#include <optional>
#include <set>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/definitions/json/text.h"
#include "core/definitions/json/write.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/problem.h"

namespace quorate::marathon {
namespace {

json::Value Body(absl::string_view text) {
  return json::Parse(absl::StrReplaceAll(text, {{"'", "\""}})).value();
}

template <typename Map>
std::string Keys(const Map& map) {
  return absl::StrJoin(map, " ", [](std::string* out, const auto& entry) {
    out->append(entry.first);
  });
}

}  // namespace

EditContext TestCatalog::context() const {
  const Version last = changes_.empty() ? Version() : changes_.back().version;
  const auto find_version = [this](const std::string& id, Version version) {
    for (const Change& change : changes_) {
      if (change.version == version && change.specs.contains(id)) {
        return change.specs.at(id).after;
      }
    }
    return RunSpecPtr();
  };
  const auto changes_since = [this](Version version) {
    std::optional<Change> since;
    for (const Change& change : changes_) {
      if (since) Append(change, *since);
      if (change.version == version) since.emplace();
    }
    return since;
  };
  return {catalog_,
          rules,
          NextVersion(last, last),
          find_version,
          /*revision_of=*/nullptr,
          changes_since};
}

std::string TestCatalog::Commit(const absl::StatusOr<Change>& change) {
  if (change.ok()) {
    catalog_.Apply(*change);
    changes_.push_back(*change);
    return "ok";
  }
  std::set<std::string> paths;
  for (const Problem& problem : ProblemsOf(change.status())) {
    paths.insert(problem.path);
  }
  return paths.empty() ? absl::StatusCodeToString(change.status().code())
                       : absl::StrJoin(paths, " ");
}

std::string TestCatalog::PostApp(absl::string_view body) {
  return Commit(CreateApp(context(), Body(body)));
}

std::string TestCatalog::PutApp(const std::string& id, absl::string_view body,
                                UpdateMode mode) {
  return Commit(UpdateApp(context(), id, Body(body), mode));
}

std::string TestCatalog::PutApps(absl::string_view body, UpdateMode mode) {
  return Commit(UpdateApps(context(), Body(body), mode));
}

std::string TestCatalog::PostPod(absl::string_view body) {
  return Commit(CreatePod(context(), Body(body)));
}

std::string TestCatalog::PostGroup(absl::string_view body) {
  return Commit(CreateGroup(context(), kRootId, Body(body)));
}

std::string TestCatalog::PutGroup(const std::string& id,
                                  absl::string_view body) {
  return Commit(UpdateGroup(context(), id, Body(body)));
}

std::string TestCatalog::Get(const std::string& id,
                             absl::string_view key) const {
  const RunSpecPtr spec = catalog_.FindSpec(id);
  if (!spec) return "no such id";
  const json::Value value = json::Parse(SpecToJson(*spec)).value();
  return absl::StrReplaceAll(ToText(value[key]), {{"\"", "'"}});
}

std::string TestCatalog::Ids() const { return Keys(catalog_.specs()); }

std::string TestCatalog::GroupIds() const { return Keys(catalog_.groups()); }

}  // namespace quorate::marathon
