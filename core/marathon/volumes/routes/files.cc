#include "core/marathon/volumes/routes/files.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/file_store.h"
#include "core/marathon/volumes/parts.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/volumes/archive.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// The room for the uploads of one app, which those of its own team can make.
class UploadRoom {
 public:
  UploadRoom(const Call& call, std::string app_id)
      : call_(call), app_id_(std::move(app_id)), files_(call.volumes.files) {
    for (const auto& [name, upload] : files_.uploads()) total_ += upload.bytes;
  }

  // Erases as many expendable uploads as `bytes` need, or none if that is not
  // enough.
  absl::Status Make(size_t bytes) {
    const std::vector<std::string> victims = ChooseVictims(bytes);
    RETURN_IF_ERROR(Check(bytes));
    for (const std::string& name : victims) files_.Erase(name);
    return absl::OkStatus();
  }

  // The most that Make would accept.
  size_t Largest() {
    size_t fits = 0, exceeds = call_.engine.options().max_file_bytes + 1;
    ChooseVictims(exceeds);
    while (exceeds - fits > 1) {
      const size_t middle = fits + (exceeds - fits) / 2;
      (Check(middle).ok() ? fits : exceeds) = middle;
    }
    return fits;
  }

 private:
  std::vector<std::string> ChooseVictims(size_t bytes) {
    std::vector<std::string> victims;
    if (Check(bytes).ok()) return victims;
    for (const std::string& name : files_.Expendable()) {
      const FileStore::Upload& upload = files_.uploads().at(name);
      if (call_.caller.PartyOf(upload.app_id) !=
              call_.caller.PartyOf(app_id_) ||
          !call_.caller.May(rights::Right::kDeploy, upload.app_id))
        continue;
      victims.push_back(name);
      freed_ += upload.bytes;
      if (Check(bytes).ok()) break;
    }
    return victims;
  }

  size_t HeldBy(const rights::Team& team) {
    if (held_.try_emplace(team.name).second) {
      for (const auto& [name, upload] : files_.uploads())
        held_[team.name] += team.Owns(upload.app_id) ? upload.bytes : 0;
    }
    return held_[team.name] - std::min(freed_, held_[team.name]);
  }

  absl::Status Check(size_t bytes) {
    return call_.caller.CheckShare(
        {app_id_},
        {"bytes of files", call_.engine.options().max_file_bytes,
         "delete unused apps, or raise --max_file_bytes"},
        total_ - freed_, bytes,
        [this](const rights::Team& team) { return HeldBy(team); });
  }

  const Call& call_;
  const std::string app_id_;
  FileStore& files_;
  size_t total_ = 0;
  size_t freed_ = 0;
  std::map<std::string, size_t> held_;  // By team.
};

}  // namespace

void WriteMissingFiles(const Call& call, const Change& change,
                       ObjectWriter& out) {
  const std::vector<MissingUpload> all =
      FindMissingUploads(call.volumes.files, change);
  if (all.empty()) return;
  out.PutEach(
      "missingFiles", all,
      [](const MissingUpload& missing, ObjectWriter& item) {
        item.Put("appId", missing.app_id).Put("containerPath", missing.path);
        item.Put("digest", missing.digest);
      });
  const std::string& first = all.front().app_id;
  if (std::ranges::all_of(all, [&](const MissingUpload& each) {
        return call.caller.PartyOf(each.app_id) == call.caller.PartyOf(first);
      }))
    out.Put("fileRoomBytes", UploadRoom(call, first).Largest());
}

http::Response handlers::PostFiles(const Call& call) {
  if (const absl::Status id = ValidateId(call.id); !id.ok())
    return ErrorResponse(id);
  const auto archive = volumes::DecodeArchive(call.request.body);
  if (!archive.ok()) return ErrorResponse(archive.status());
  std::string text = volumes::EncodeArchive(*archive);
  const std::string digest = volumes::DigestOfArchive(text);
  FileStore& files = call.volumes.files;
  const std::string name = files.StoredName(UploadName(call.id, digest));
  if (!files.uploads().contains(name)) {
    const absl::Status room =
        UploadRoom(call, call.id).Make(text.size() + FileStore::kOverheadBytes);
    if (!room.ok()) return ErrorResponse(room);
  }
  files.Put(name, std::move(text));
  answers::Upload out;
  out.set_digest(digest);
  return AnswerResponse(out);
}

http::Response handlers::GetFiles(const Call& call) {
  const std::string* archive =
      call.volumes.files.Find(UploadName(call.id, call.name));
  if (archive != nullptr) return http::Response::Json(*archive);
  return MessageResponse(
      404, absl::StrCat("App '", call.id, "' has no files with this digest"));
}

}  // namespace quorate::marathon
