#include "core/marathon/projects/kept_images.h"

#include <chrono>
#include <map>
#include <string>

#include "core/definitions/spec/encoding.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/protocol/wire/built_images.h"

namespace quorate::marathon {

void KeptImages::Report() {
  std::map<std::string, bool> is_current;  // By key.
  const Catalog& catalog = context_.state.catalog;
  const auto keep = [&](const RunSpecPtr& spec, bool) {
    if (!spec || !spec->app()) return;
    const auto& container = spec->app()->container;
    if (!container || !container->image) return;
    if (const auto image = wire::BuiltImage::FromName(container->image->name))
      is_current[image->Key()] |= catalog.FindSpec(spec->id) == spec;
  };
  // A service can return to any of its own versions, which are more than its
  // project's. Once it is deleted, only the project's versions keep its images.
  files_.ForEachOtherUser(keep);
  files_.ForEachKeptDefinition([&](const RunSpecPtr& spec, bool in_use) {
    if (spec && (in_use || catalog.FindSpec(spec->id) ||
                 ComposeSourceOf(*spec).service.empty()))
      keep(spec, in_use);
  });
  std::string list;
  for (const auto& [key, current] : is_current) {
    if (!current) list += wire::kOldImageMark;
    list += key + "\n";
  }
  calls_.Send(PrivateMessage(kToMaster, wire::kKeptImages, list));
  repeat_ =
      context_.clock.RunAfter(std::chrono::minutes(1), [this] { Report(); });
}

}  // namespace quorate::marathon
