#include "core/marathon/http/files.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/volumes/file_store.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/spec/file_mounts.h"
#include "core/marathon/spec/id.h"
#include "core/rights/rules.h"
#include "core/volume_protocol/files/archive.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// Erases as many expendable uploads of the app's own team as `bytes` need.
// Erases none if that is not enough.
absl::Status MakeRoomForUpload(const Call& call, size_t bytes) {
  FileStore& files = call.engine.files();
  size_t total = 0;
  for (const auto& [name, upload] : files.uploads()) total += upload.bytes;
  std::map<std::string, size_t> held;  // By team.
  const auto held_by = [&](const rights::Team& team) {
    if (held.try_emplace(team.name).second) {
      for (const auto& [name, upload] : files.uploads())
        held[team.name] += team.Owns(upload.app_id) ? upload.bytes : 0;
    }
    return held[team.name];
  };
  size_t freed = 0;
  const auto check = [&] {
    return call.caller.CheckShare(
        {call.id},
        {"bytes of files", call.engine.options().max_file_bytes,
         "delete unused apps, or raise --max_file_bytes"},
        total - freed, bytes, [&](const rights::Team& team) {
          return held_by(team) - std::min(freed, held_by(team));
        });
  };
  if (check().ok()) return absl::OkStatus();
  std::vector<std::string> victims;
  for (const std::string& name : files.Expendable()) {
    const FileStore::Upload& upload = files.uploads().at(name);
    if (call.caller.PartyOf(upload.app_id) != call.caller.PartyOf(call.id) ||
        !call.caller.May(rights::Right::kDeploy, upload.app_id)) {
      continue;
    }
    victims.push_back(name);
    freed += upload.bytes;
    if (check().ok()) break;
  }
  RETURN_IF_ERROR(check());
  for (const std::string& name : victims) files.Erase(name);
  return absl::OkStatus();
}

}  // namespace

void WriteMissingFiles(const Call& call, const Change& change,
                       ObjectWriter& out) {
  out.PutEachIfAny(
      "missingFiles", FindMissingUploads(call.engine, change),
      [](const MissingUpload& missing, ObjectWriter& item) {
        item.Put("appId", missing.app_id).Put("containerPath", missing.path);
        item.Put("digest", missing.digest);
      });
}

http::Response handlers::PostFiles(const Call& call) {
  if (const absl::Status id = ValidateId(call.id); !id.ok())
    return ErrorResponse(id);
  const auto archive = volumes::DecodeArchive(call.request.body);
  if (!archive.ok()) return ErrorResponse(archive.status());
  std::string text = volumes::EncodeArchive(*archive);
  const std::string digest = volumes::DigestOfArchive(text);
  const std::string name = UploadName(call.id, digest);
  if (!call.engine.files().uploads().contains(name)) {
    const absl::Status room =
        MakeRoomForUpload(call, text.size() + FileStore::kOverheadBytes);
    if (!room.ok()) return ErrorResponse(room);
  }
  call.engine.files().Put(name, std::move(text));
  return ObjectResponse([&](ObjectWriter& out) { out.Put("digest", digest); });
}

http::Response handlers::GetFiles(const Call& call) {
  const std::string* archive =
      call.engine.files().Find(UploadName(call.id, call.name));
  if (archive != nullptr) return http::Response::Json(*archive);
  return MessageResponse(
      404, absl::StrCat("App '", call.id, "' has no files with this digest"));
}

}  // namespace quorate::marathon
