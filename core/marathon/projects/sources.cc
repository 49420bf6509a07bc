#include "core/marathon/projects/sources.h"

#include <glog/logging.h>

#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/definitions/catalog/edits.h"
#include "core/marathon/projects/records/project.h"
#include "core/protocol/wire/followers.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

bool NeedsFollower(const records::Source& source) {
  return source.has_repository() || source.state() != source.DEPLOYED;
}

records::Source EarlierSource(const records::Source& later) {
  records::Source source;
  source.set_file(later.earlier().file());
  source.set_variables(later.earlier().variables());
  source.set_requester(later.earlier().requester());
  source.set_hook_secret(later.hook_secret());
  source.set_request(later.request() + 1);
  source.set_state(source.DEPLOYED);
  records::Source::Progress& progress = *source.mutable_progress();
  progress.set_request(source.request());
  progress.set_state(source.state());
  progress.set_version(later.earlier().version());
  return source;
}

}  // namespace

absl::Status Sources::Load(const store::State& stored) {
  for (const auto& [key, bytes] : store::WithPrefix(stored, kSourcePrefix)) {
    records::Source record;
    if (!record.ParseFromString(bytes))
      return absl::DataLossError(
          absl::StrCat("cannot load Marathon's record '", key, "'"));
    Set(key.substr(kSourcePrefix.size()), record);
  }
  return absl::OkStatus();
}

const Sources::Source* Sources::Find(const std::string& id) const {
  const auto found = sources_.find(id);
  return found == sources_.end() ? nullptr : &found->second;
}

void Sources::Set(const std::string& id, const records::Source& record) {
  Source& source = sources_[id];
  source.record = record;
  source.expiry.Cancel();
  if (record.has_repository() && !record.hold()) return;
  const io::Duration life =
      record.is_obsolete() ? io::Duration::zero() : kAbandonedAfter;
  source.expiry = context_.clock.RunAfter(life, [this, id] {
    // Remove destroys this function, and so its `id`.
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization)
    const std::string expired = id;
    records::Source kept = sources_.at(expired).record;
    kept.clear_is_obsolete();  // A failed removal is repeated only later.
    // The project's page edits a deployed file with the same variables.
    if (!NeedsFollower(kept) &&
        !ServicesOf(context_.state.catalog, expired).empty())
      return Set(expired, kept);
    const absl::Status removed = Remove(expired);
    LOG(INFO) << "forgetting the source of " << expired << ": " << removed;
    if (!removed.ok()) Set(expired, kept);
  });
}

void Sources::Save(const std::string& id, const records::Source& record) {
  Set(id, record);
  context_.journal.Put(absl::StrCat(kSourcePrefix, id),
                       record.SerializeAsString());
  if (NeedsFollower(record)) return;
  const absl::Status removed = RemoveFollower(id);
  LOG_IF(WARNING, !removed.ok())
      << "the follower of " << id << " stays until it expires: " << removed;
}

absl::Status Sources::RemoveFollower(const std::string& id) {
  const std::string app = id + wire::kFollowerSuffix;
  const Catalog& current = context_.state.catalog;
  if (!current.FindSpec(app)) return absl::OkStatus();
  return deployer_
      .Submit(
          [&](const Catalog& catalog, Version version) {
            return marathon::Remove(catalog, app, version);
          },
          /*force=*/true)
      .status();
}

absl::Status Sources::Remove(const std::string& id) {
  RETURN_IF_ERROR(RemoveFollower(id));
  if (const records::Source& record = sources_.at(id).record;
      record.has_earlier()) {
    Save(id, EarlierSource(record));
    return absl::OkStatus();
  }
  context_.journal.Erase(absl::StrCat(kSourcePrefix, id));
  sources_.erase(id);
  return absl::OkStatus();
}

void Sources::OnHookCall(const std::string& call) {
  const size_t slash = call.find('/');
  const auto found = sources_.find("/" + call.substr(0, slash));
  if (slash != call.npos && found != sources_.end() &&
      crypto::ConstantTimeEquals(call.substr(slash + 1),
                                 found->second.record.hook_secret()))
    ++found->second.hook_calls;
}

void Sources::Flush() {
  std::erase_if(sources_, [this](const auto& each) {
    const auto& [id, source] = each;
    const Catalog& catalog = context_.state.catalog;
    const bool stays =
        NeedsFollower(source.record)
            ? catalog.FindSpec(id + wire::kFollowerSuffix) != nullptr
            : catalog.FindGroup(id) != nullptr;
    if (!stays) context_.journal.Erase(absl::StrCat(kSourcePrefix, id));
    return !stays;
  });
}

}  // namespace quorate::marathon
