// A catalog with its history, for tests that make requests without an engine.
//
//   TestCatalog catalog;
//   ASSERT_EQ(catalog.PostApp(R"({"id": "a", "cmd": "true"})"), "ok");
//   EXPECT_EQ(catalog.Get("/a", "instances"), "1");

#ifndef QUORATE_CORE_DEFINITIONS_TESTING_TEST_CATALOG_H_
#define QUORATE_CORE_DEFINITIONS_TESTING_TEST_CATALOG_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/definitions/catalog/catalog.h"
#include "core/definitions/requests/context.h"
#include "core/definitions/requests/spec_edits.h"

namespace quorate::marathon {

class TestCatalog {
 public:
  // Each applies its change and returns "ok". After an error it returns the
  // paths of the problems, separated by spaces, or else the status code's name.
  // Bodies must be valid JSON, in which single quotes stand for double quotes.
  std::string PostApp(absl::string_view body);
  std::string PutApp(const std::string& id, absl::string_view body,
                     UpdateMode mode = UpdateMode::kMerge);
  std::string PutApps(absl::string_view body, UpdateMode mode);
  std::string PostPod(absl::string_view body);
  std::string PostGroup(absl::string_view body);
  std::string PutGroup(const std::string& id, absl::string_view body);
  std::string Commit(const absl::StatusOr<Change>& change);

  // A member of a definition's JSON, with sorted keys and single quotes.
  std::string Get(const std::string& id, absl::string_view key) const;
  // The ids of all apps and pods, or of all groups, separated by spaces.
  std::string Ids() const;
  std::string GroupIds() const;

  // For the next change.
  EditContext context() const;
  const Catalog& catalog() const { return catalog_; }
  const Change& last_change() const { return changes_.back(); }

  SpecRules rules;

 private:
  Catalog catalog_;
  std::vector<Change> changes_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_TESTING_TEST_CATALOG_H_
