#include "sim/models/provisioning/image_registry.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"
#include "core/base/http/server.h"
#include "core/base/json/value.h"
#include "io/status_macros.h"

namespace quorate::sim {
namespace {

class ImageRegistry final : public master::RegistryProgram {
 public:
  ImageRegistry(io::Environment& environment, const std::string& ip,
                Remote::Repositories& disk)
      : environment_(environment),
        address_{{ip, 5999}, "/secret/v2"},
        disk_(disk),
        server_(environment.clock(), {},
                [this](const http::Request& request, http::Responder answer) {
                  answer.Send(Serve(request));
                }) {}

  absl::StatusOr<Address> Start() override {
    if (port_ != nullptr) return address_;
    ASSIGN_OR_RETURN(port_, environment_.network().Listen(
                                address_.endpoint, [this](auto connection) {
                                  server_.Adopt(std::move(connection), "");
                                }));
    return address_;
  }
  bool HasData() override { return !disk_.empty(); }
  absl::Status CheckRoom() override { return absl::OkStatus(); }

  // Like the real one, it marks first and sweeps later.
  std::unique_ptr<io::Job> Collect(io::Job::Done done) override {
    struct Sweep final : io::Job {
      io::Timer timer;
    };
    std::string named;
    for (const auto& [name, repository] : disk_) {
      for (const auto& [digest, text] : repository.manifests) named += text;
    }
    auto job = std::make_unique<Sweep>();
    job->timer = environment_.clock().RunAfter(
        std::chrono::seconds(1), [this, named, done = std::move(done)] {
          for (auto& [name, repository] : disk_) {
            std::erase_if(repository.blobs, [&](const auto& blob) {
              return !absl::StrContains(named, blob.first);
            });
          }
          done(absl::OkStatus());
        });
    return job;
  }

 private:
  static std::string DigestOf(const std::string& bytes) {
    return "sha256:" + absl::BytesToHexString(crypto::Sha256(bytes));
  }
  static http::Response List(const char* key, const auto& map) {
    return http::Response::Json(absl::StrCat(
        "{\"", key, "\":[",
        absl::StrJoin(map, ",",
                      [](std::string* out, const auto& each) {
                        absl::StrAppend(out, "\"", each.first, "\"");
                      }),
        "]}"));
  }

  http::Response Serve(const http::Request& request) {
    const std::vector<std::string> parts =
        absl::StrSplit(request.path.substr(address_.prefix.size() + 1), '/');
    if (parts[0] == "_catalog") return List("repositories", disk_);
    Remote::Repository& repository = disk_[parts[0]];
    if (parts[1] == "tags") return List("tags", repository.tags);
    if (parts[2] == "uploads") return Upload(request, parts[3], repository);
    if (request.method == "PUT")
      return PutManifest(parts[2], request.body, repository);
    auto& files = parts[1] == "blobs" ? repository.blobs : repository.manifests;
    if (!files.contains(parts[2])) return {.status = 404};
    if (request.method == "DELETE") {
      files.erase(parts[2]);
      std::erase_if(repository.tags,
                    [&](const auto& tag) { return tag.second == parts[2]; });
      return {.status = 202};
    }
    // Simulated blobs are smaller than any range.
    return {.status = request.headers.Has("Range") ? 206 : 200,
            .body = files.at(parts[2])};
  }

  http::Response Upload(const http::Request& request, std::string id,
                        Remote::Repository& repository) {
    if (request.method == "POST") uploads_[id = environment_.random().Uuid()];
    if (!uploads_.contains(id)) return {.status = 404};
    uploads_[id] += request.body;
    if (request.method != "PUT")
      return {.status = 202, .headers = {{"Location", "/" + id + "?_state=s"}}};
    const std::string bytes = uploads_.extract(id).mapped();
    if (request.query.at("digest") != DigestOf(bytes)) return {.status = 400};
    repository.blobs[DigestOf(bytes)] = bytes;
    return {.status = 201};
  }

  static http::Response PutManifest(const std::string& tag,
                                    const std::string& text,
                                    Remote::Repository& repository) {
    const json::Value manifest = json::Parse(text).value();
    json::Value::Array blobs = manifest["layers"].items();
    blobs.push_back(manifest["config"]);
    std::vector<std::string> errors;
    for (const json::Value& blob : blobs) {
      const std::string digest(blob["digest"].AsString());
      if (repository.blobs.contains(digest)) continue;
      errors.push_back(R"({"code":"MANIFEST_BLOB_UNKNOWN","detail":")" +
                       digest + "\"}");
    }
    if (errors.empty()) {
      repository.manifests[DigestOf(text)] = text;
      repository.tags[tag] = DigestOf(text);
    }
    return {.status = errors.empty() ? 201 : 400,
            .body = "{\"errors\":[" + absl::StrJoin(errors, ",") + "]}"};
  }

  io::Environment& environment_;
  const Address address_;
  Remote::Repositories& disk_;
  std::map<std::string, std::string> uploads_;
  http::Server server_;
  std::unique_ptr<io::Acceptor> port_;
};

}  // namespace

std::shared_ptr<master::RegistryProgram> NewImageRegistry(
    io::Environment& environment, const std::string& ip,
    Remote::Repositories& disk) {
  return std::make_shared<ImageRegistry>(environment, ip, disk);
}

}  // namespace quorate::sim
