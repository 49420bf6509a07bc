#include "core/cli/commands/image_upload.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/crypto/secret.h"
#include "core/base/http/gzip.h"
#include "core/base/text/table.h"
#include "core/definitions/compose/names.h"
#include "core/protocol/wire/built_images.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr size_t kSmallestImagePart = 64 << 10;
// The upload fails when it has got no further for this long.
constexpr io::Duration kUploadTimeout = std::chrono::minutes(1);
constexpr io::Duration kUploadReportInterval = std::chrono::seconds(3);
constexpr int kMaxSendsPerBlob = 5;

std::string Megabytes(uint64_t bytes) {
  return absl::StrFormat("%.1f MB", std::max(0.1, bytes / 1e6));
}

class ImageUpload {
 public:
  ImageUpload(Session& session, const wire::BuiltImage& name,
              const ExportedImage& image, const std::string& fingerprint)
      : session_(session),
        path_("/images/" + name.project),
        query_(fingerprint.empty() ? "" : "?sources=" + fingerprint),
        image_(image) {
    const json::Value manifest =
        json::Parse(image.manifest).value_or(json::Value());
    for (const json::Value& layer : manifest["layers"].items())
      sizes_.emplace(layer["digest"].AsString(), layer["size"].AsUint());
    layers_ = sizes_.size();
    config_ = std::string(manifest["config"]["digest"].AsString());
    sizes_[config_] = manifest["config"]["size"].AsUint();
  }

  absl::Status Run() {
    for (;;) {
      const absl::StatusOr<bool> is_stored = Advance();
      if (is_stored.ok() && *is_stored) return absl::OkStatus();
      if (is_stored.ok()) continue;
      if (!absl::IsUnavailable(is_stored.status()) ||
          Now() - progressed_at_ > kUploadTimeout)
        return is_stored.status();
      Report(absl::StrCat("trying again: ", is_stored.status().message()));
      part_bytes_ = kSmallestImagePart;
      session_.Sleep(std::chrono::milliseconds(300));
    }
  }

 private:
  io::Instant Now() { return session_.clock().Now(); }

  void Report(const std::string& line) {
    if (Now() - reported_at_ < kUploadReportInterval) return;
    reported_at_ = Now();
    session_.Progress("  " + Printable(line));
  }

  // Returns whether enough masters have the image.
  absl::StatusOr<bool> Advance() {
    ASSIGN_OR_RETURN(const json::Value answer,
                     session_.MasterJson({.method = "PUT",
                                          .target = path_ + query_,
                                          .body = image_.manifest}));
    if (!answer["missing"].items().empty()) {
      RETURN_IF_ERROR(SendBlobs(answer["missing"].items()));
      return false;
    }
    const int64_t copies = answer["copies"].AsInt();
    if (copies >= answer["needed"].AsInt(1)) return true;
    if (const auto obstacle = answer["obstacle"].AsString(); !obstacle.empty())
      return absl::UnavailableError(
          absl::StrCat("too few masters can store a copy (", obstacle, ")"));
    progressed_at_ = Now();
    Report("the masters are copying the image");
    session_.Sleep(std::chrono::milliseconds(100));
    return false;
  }

  absl::Status SendBlobs(const json::Value::Array& digests) {
    size_t layers = 0;
    sent_ = total_ = 0;
    for (const json::Value& digest : digests) {
      const auto size = sizes_.find(std::string(digest.AsString()));
      if (size == sizes_.end())
        return absl::UnknownError("the master asks for an unknown layer");
      total_ += size->second;
      layers += size->first != config_;
    }
    if (!std::exchange(has_announced_, true))
      session_.Progress(absl::StrCat("  send ", layers, " of ", layers_,
                                     " layers, ", Megabytes(total_)));
    for (const json::Value& digest : digests)
      RETURN_IF_ERROR(SendBlob(std::string(digest.AsString())));
    return absl::OkStatus();
  }

  absl::Status SendBlob(const std::string& digest) {
    std::string upload;
    for (uint64_t offset = 0, size = sizes_.at(digest); offset < size;) {
      const size_t length = std::min<uint64_t>(part_bytes_, size - offset);
      ASSIGN_OR_RETURN(const std::string bytes,
                       image_.read(digest, offset, length));
      offset += length;
      const io::Instant began = Now();
      ASSIGN_OR_RETURN(const json::Value answer,
                       session_.MasterJson(
                           {.method = "POST",
                            .target = absl::StrCat(
                                path_, "?upload=", http::PercentEncode(upload),
                                "&digest=", offset == size ? digest : ""),
                            .headers = {{"Content-Encoding", "gzip"}},
                            .body = http::Gzip(bytes)}));
      upload = std::string(answer["upload"].AsString());
      // A part must arrive within the timeout, on a slow link too.
      if (const io::Duration took = Now() - began;
          took > session_.timeout() / 3) {
        part_bytes_ = std::max(part_bytes_ / 2, kSmallestImagePart);
      } else if (took < session_.timeout() / 8 && length == part_bytes_) {
        part_bytes_ = std::min(part_bytes_ * 2, wire::kImagePartBytes);
      }
      // A blob that fails again and again makes no progress.
      if (offset == length) ++sends_[digest];
      if (sends_[digest] <= kMaxSendsPerBlob) progressed_at_ = Now();
      Report(absl::StrCat("sent ", Megabytes(sent_ += length), " of ",
                          Megabytes(total_)));
    }
    if (Now() - progressed_at_ <= kUploadTimeout) return absl::OkStatus();
    return absl::UnavailableError("the master keeps losing a layer");
  }

  Session& session_;
  const std::string path_;
  const std::string query_;
  const ExportedImage& image_;
  std::map<std::string, uint64_t> sizes_;  // By digest.
  std::map<std::string, int> sends_;
  std::string config_;
  size_t layers_ = 0;
  size_t part_bytes_ = 4 * kSmallestImagePart;
  uint64_t sent_ = 0;
  uint64_t total_ = 0;
  bool has_announced_ = false;
  io::Instant progressed_at_ = Now();
  io::Instant reported_at_ = Now();
};

}  // namespace

absl::StatusOr<std::string> UploadImage(Session& session,
                                        const std::string& repository,
                                        const ExportedImage& image) {
  return UploadImage(session, repository, image, "");
}

absl::StatusOr<std::string> UploadImage(Session& session,
                                        const std::string& repository,
                                        const ExportedImage& image,
                                        const std::string& fingerprint) {
  std::string name = absl::StrCat(
      repository,
      "@sha256:", absl::BytesToHexString(crypto::Sha256(image.manifest)));
  const auto built = wire::BuiltImage::FromName(name);
  if (!built)
    return absl::InvalidArgumentError("the project's name is too long");
  RETURN_IF_ERROR(ImageUpload(session, *built, image, fingerprint).Run());
  return name;
}

absl::StatusOr<std::string> FindUploadedImage(Session& session,
                                              const std::string& repository,
                                              const std::string& fingerprint,
                                              const std::string& deployed) {
  const std::string path = "/v2" + repository.substr(repository.find('/'));
  ASSIGN_OR_RETURN(const std::string text,
                   ReadThroughFailover(session, path + "/tags/list"));
  ASSIGN_OR_RETURN(const json::Value list, json::Parse(text));
  std::string found;
  for (const json::Value& tag : list["tags"].items()) {
    const auto [hex, sources] = compose::Cut(tag.AsString(), "-");
    if (sources == fingerprint && (found.empty() || deployed.ends_with(hex)))
      found = hex;
  }
  if (found.empty()) return absl::NotFoundError("no image has these sources");
  return absl::StrCat(repository, "@sha256:", found);
}

absl::StatusOr<std::string> ReuseImage(Session& session,
                                       const std::string& repository,
                                       const std::string& fingerprint,
                                       const std::string& deployed) {
  ASSIGN_OR_RETURN(
      const std::string image,
      FindUploadedImage(session, repository, fingerprint, deployed));
  ASSIGN_OR_RETURN(
      const std::string manifest,
      ReadThroughFailover(
          session,
          absl::StrCat("/v2", repository.substr(repository.find('/')),
                       "/manifests/", compose::Cut(image, "@").second)));
  const auto read = [](const std::string&, uint64_t, size_t) {
    return absl::NotFoundError("the master no longer has the image's layers");
  };
  return UploadImage(session, repository, {manifest, read}, fingerprint);
}

absl::StatusOr<std::string> ReadThroughFailover(Session& session,
                                                const std::string& target) {
  for (const io::Instant began = session.clock().Now();;
       session.Sleep(std::chrono::milliseconds(300))) {
    auto body = session.Master({.target = target});
    if (!absl::IsUnavailable(body.status()) ||
        session.clock().Now() - began > kUploadTimeout / 2)
      return body;
  }
}

}  // namespace quorate::cli::commands
