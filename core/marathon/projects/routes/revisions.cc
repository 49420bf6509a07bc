// Lists the revisions of an app or a pod, or of all that are below a group.

#include <algorithm>
#include <ranges>
#include <string>
#include <vector>

#include "core/definitions/spec/id.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/routes/projects.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"

namespace quorate::marathon::handlers {
namespace {

constexpr absl::string_view kRevisionCauses[] = {"unknown", "creation",
                                                 "upgrade", "edit in place"};
constexpr absl::string_view kRevisionOutcomes[] = {"pending", "worked",
                                                   "failed"};

void WriteRevisions(const Call& call, const std::string& id,
                    answers::AppRevisions& out) {
  const RevisionTree& tree = call.state().revisions.at(id);
  const Project& project = call.projects.history.Get(std::string(ParentId(id)));
  const std::vector<RevisionId> lineage = tree.LineageOf(tree.head);
  out.set_id(id);
  out.set_current(FormatTimestamp(tree.head));
  out.set_deleted(tree.is_deleted);
  for (const auto& [own, revision] : std::views::reverse(tree.all)) {
    answers::Revision& item = *out.add_revisions();
    item.set_revision(FormatTimestamp(own));
    if (tree.all.contains(revision.parent))
      item.set_parent(FormatTimestamp(revision.parent));
    item.set_cause(std::string(NameOf(revision.cause, kRevisionCauses)));
    item.set_outcome(std::string(NameOf(revision.outcome, kRevisionOutcomes)));
    item.set_undone(std::ranges::count(lineage, own) == 0);
    item.set_same_as(FormatTimestamp(revision.content));
    item.set_version(FormatTimestamp(revision.definition));
    item.set_replicas(revision.replicas);
    item.set_ran(revision.ran);
    const RunSpecPtr spec = DefinitionOf(call.state(), project, id, own);
    item.set_user(revision.user);
    item.set_message(revision.message);
    if (spec && spec->app() && spec->app()->container &&
        spec->app()->container->image)
      item.set_image(spec->app()->container->image->name);
    if (!spec || call.query.Last("embed") != "labels") continue;
    item.set_embeds_labels(true);
    answers::AddEntries(spec->labels, *item.mutable_labels());
  }
}

}  // namespace

http::Response ListRevisions(const Call& call) {
  answers::RevisionList out;
  for (const auto& [id, tree] : call.state().revisions) {
    if ((id == call.id || IsWithin(id, call.id)) && call.Reads(id))
      WriteRevisions(call, id, *out.add_apps());
  }
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
