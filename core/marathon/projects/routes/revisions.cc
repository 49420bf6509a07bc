// Lists the revisions of an app or a pod, or of all that are below a group.

#include <algorithm>
#include <ranges>
#include <string>
#include <vector>

#include "core/definitions/spec/id.h"
#include "core/definitions/spec/names.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/routes/projects.h"

namespace quorate::marathon::handlers {
namespace {

constexpr absl::string_view kRevisionCauses[] = {"unknown", "creation",
                                                 "upgrade", "edit in place"};
constexpr absl::string_view kRevisionOutcomes[] = {"pending", "worked",
                                                   "failed"};

void WriteRevisions(const Call& call, const std::string& id,
                    ObjectWriter& out) {
  const RevisionTree& tree = call.state().revisions.at(id);
  const Project& project = call.projects.history.Get(std::string(ParentId(id)));
  const std::vector<RevisionId> lineage = tree.LineageOf(tree.head);
  out.Put("id", id).Put("current", tree.head).Put("deleted", tree.is_deleted);
  out.PutEach(
      "revisions", std::views::reverse(tree.all),
      [&](const auto& each, ObjectWriter& item) {
        const auto& [own, revision] = each;
        item.Put("revision", own);
        if (tree.all.contains(revision.parent))
          item.Put("parent", revision.parent);
        item.Put("cause", NameOf(revision.cause, kRevisionCauses));
        item.Put("outcome", NameOf(revision.outcome, kRevisionOutcomes));
        item.Put("undone", std::ranges::count(lineage, own) == 0);
        item.Put("sameAs", revision.content)
            .Put("version", revision.definition);
        item.Put("replicas", revision.replicas).Put("ran", revision.ran);
        const RunSpecPtr spec = DefinitionOf(call.state(), project, id, own);
        if (spec && call.query.Last("embed") == "labels")
          item.Put("labels", spec->labels);
      });
}

}  // namespace

http::Response ListRevisions(const Call& call) {
  std::vector<std::string> ids;
  for (const auto& [id, tree] : call.state().revisions) {
    if ((id == call.id || IsWithin(id, call.id)) && call.Reads(id))
      ids.push_back(id);
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("apps", ids, [&](const std::string& id, ObjectWriter& item) {
      WriteRevisions(call, id, item);
    });
  });
}

}  // namespace quorate::marathon::handlers
