#include "core/cli/deploy/definition_file.h"

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/client/framework_client.h"

namespace quorate::cli {

absl::StatusOr<DefinitionFile> ReadDefinitionFile(absl::string_view text) {
  const absl::StatusOr<json::Value> document = marathon::ParseDocument(text);
  if (!document.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "not valid JSON: ", Printable(document.status().message())));
  }
  const json::Value& value =
      (*document)["app"].is_object() && (*document)["id"].is_null()
          ? (*document)["app"]
          : *document;
  DefinitionFile file;
  file.body = marathon::ToText(value);
  if (value.is_array()) {
    file.target = "/v2/apps?partialUpdate=false&";
    for (const json::Value& app : value.items()) {
      file.ids.push_back(marathon::ResolveId(app["id"].AsString()));
    }
    return file;
  }
  // A group without an id would replace the root group.
  if (value["id"].AsString().empty()) {
    return absl::InvalidArgumentError(
        "the definition needs a top-level \"id\" that is a non-empty string");
  }
  file.ids = {marathon::ResolveId(value["id"].AsString())};
  file.names_root = value["id"].AsString() == "/";
  const std::string path = client::IdPath(file.ids.front());
  if (!value["containers"].is_null()) {
    file.target = absl::StrCat("/v2/pods", path, "?");
  } else if (!value["apps"].is_null() || !value["groups"].is_null() ||
             !value["pods"].is_null()) {
    file.target = absl::StrCat("/v2/groups", path, "?");
  } else {
    file.target = absl::StrCat("/v2/apps", path, "?partialUpdate=false&");
  }
  if (const absl::Status status = marathon::ValidateId(file.ids.front());
      !status.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("/id: ", Printable(status.message())));
  }
  return file;
}

}  // namespace quorate::cli
