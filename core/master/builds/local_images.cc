#include "core/master/builds/local_images.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/protocol/wire/built_images.h"
#include "io/transport/transport.h"

namespace quorate::master {
namespace {

constexpr io::Duration kRegistryTimeout = std::chrono::minutes(1);
constexpr size_t kMaxManifestBytes = 1 << 20;
constexpr size_t kMaxLabelsPerImage = 100;
constexpr size_t kProjectsPerPage = 1000;

json::Value JsonBodyOf(const http::Response& response) {
  return json::Parse(response.body).value_or(json::Value());
}

// A 404 means that the registry no longer has an upload.
absl::Status ExpectSuccess(const absl::StatusOr<http::Response>& response) {
  if (!response.ok() || response->status / 100 == 2) return response.status();
  const std::string message = absl::StrCat(
      "the master's image registry has answered ", response->status, ": ",
      JsonBodyOf(*response)["errors"][size_t{0}]["message"].AsString());
  return response->status == 400 ? absl::InvalidArgumentError(message)
                                 : absl::UnavailableError(message);
}

// The result is "UUID?_state=...".
std::string UploadOf(const http::Response& response) {
  const std::string location = response.headers.Get("Location").value_or("");
  return location.substr(location.rfind('/') + 1);
}

// The text becomes the end of a request's target.
bool IsUpload(absl::string_view text) {
  const size_t query = text.find("?_state=");
  return query != text.npos && text.find('%') > query &&
         std::ranges::all_of(text, [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains("-_?=%", c);
         });
}

// Returns a key itself, and the key of a label.
std::string KeyOfLabel(const std::string& label) {
  return label.substr(0, label.find('-', label.find('@')));
}

}  // namespace

LocalImages::LocalImages(io::Environment& environment, RegistryProgram& program,
                         io::Duration retention)
    : clock_(environment.clock()),
      program_(program),
      retention_(retention),
      last_write_(clock_.Now()),
      requests_(clock_, io::WithoutTls(environment.network())) {}

std::string LocalImages::KeyOf(const std::string& project,
                               const std::string& manifest) {
  return absl::StrCat(
      project, "@sha256:", absl::BytesToHexString(crypto::Sha256(manifest)));
}

bool LocalImages::Want(const std::string& key) {
  last_wanted_[key] = clock_.Now();
  return held_.contains(key);
}

void LocalImages::Send(http::Request request,
                       const SingleRequests::Done& done) {
  const auto address = program_.Start();
  if (!address.ok()) return done(address.status());
  request.target.insert(0, address->prefix);
  requests_.Send(address->endpoint, kRegistryTimeout, std::move(request),
                 [done](const absl::StatusOr<http::Response>& response) {
                   if (response.ok()) return done(response);
                   done(absl::UnavailableError(absl::StrCat(
                       "the master's image registry does not answer: ",
                       response.status().message())));
                 });
}

void LocalImages::Write(http::Request request,
                        const SingleRequests::Done& done) {
  if (phase_ == Phase::kCollecting)
    return done(absl::UnavailableError("the master is deleting old images"));
  ++writes_;
  Send(std::move(request), [this, done](const auto& response) {
    --writes_;
    last_write_ = clock_.Now();
    done(response);
  });
}

void LocalImages::PutManifest(const std::string& project,
                              const std::string& manifest, Done<Keys> done) {
  if (manifest.size() > kMaxManifestBytes) {
    return done(
        absl::InvalidArgumentError("an image's manifest may have 1 MiB; build "
                                   "it with fewer layers or annotations"));
  }
  const json::Value document = json::Parse(manifest).value_or(json::Value());
  const std::string type(document["mediaType"].AsString(kOciManifest));
  if (!document["config"].is_object() ||
      (type != kOciManifest && type != kDockerManifest)) {
    return done(absl::InvalidArgumentError(
        "the body must be the manifest of one Docker or OCI image"));
  }
  const std::string key = KeyOf(project, manifest);
  if (Want(key)) return done(Keys());
  // Only tags can be listed, so each image has its digest as a tag.
  Write({.method = "PUT",
         .target = absl::StrCat("/", project, "/manifests/",
                                key.substr(key.find(':') + 1)),
         .headers = {{"Content-Type", type}},
         .body = manifest},
        [this, key, done](const absl::StatusOr<http::Response>& response) {
          const json::Value body =
              response.ok() ? JsonBodyOf(*response) : json::Value();
          std::set<std::string> missing;
          for (const json::Value& error : body["errors"].items()) {
            if (error["code"].AsString() == "MANIFEST_BLOB_UNKNOWN")
              missing.emplace(error["detail"].AsString());
          }
          const absl::Status status = ExpectSuccess(response);
          if (status.ok()) held_.insert(key);
          for (const std::string& label : LabelsOf(key)) StoreLabel(label);
          if (!status.ok() && missing.empty()) return done(status);
          done(Keys(missing.begin(), missing.end()));
        });
}

void LocalImages::AddLabel(const std::string& label) {
  const std::string key = KeyOfLabel(label);
  if (key == label || !last_wanted_.contains(key) ||
      !wire::IsSourceFingerprint(label.substr(key.size() + 1)) ||
      (!labels_.contains(label) && LabelsOf(key).size() >= kMaxLabelsPerImage))
    return;
  labels_.emplace(label, false);
  StoreLabel(label);
}

std::vector<std::string> LocalImages::LabelsOf(const std::string& key) const {
  std::vector<std::string> labels;
  for (auto at = labels_.lower_bound(key);
       at != labels_.end() && at->first.starts_with(key + "-"); ++at)
    labels.push_back(at->first);
  return labels;
}

// After an error, the leader's next list brings the label again.
void LocalImages::StoreLabel(const std::string& label) {
  const std::string key = KeyOfLabel(label);
  if (!held_.contains(key) || std::exchange(labels_[label], true)) return;
  const auto check = [this,
                      label](const absl::StatusOr<http::Response>& answer) {
    const absl::Status status = ExpectSuccess(answer);
    LOG_IF(WARNING, !status.ok()) << "cannot tag " << label << ": " << status;
    if (!status.ok()) labels_[label] = false;
    return status.ok();
  };
  const size_t at = key.find('@');
  const std::string path = "/" + key.substr(0, at) + "/manifests/";
  Send({.target = path + key.substr(at + 1),
        .headers = {{"Accept",
                     absl::StrCat(kDockerManifest, ", ", kOciManifest)}}},
       [this, check, target = path + label.substr(label.find(':') + 1)](
           const absl::StatusOr<http::Response>& manifest) {
         if (!check(manifest)) return;
         Write(
             {.method = "PUT",
              .target = target,
              .headers = {{"Content-Type", manifest->headers.Get("Content-Type")
                                               .value_or(kOciManifest)}},
              .body = manifest->body},
             check);
       });
}

void LocalImages::Append(Part part, Done<std::string> done) {
  if (part.bytes.size() > wire::kImagePartBytes ||
      !(part.upload.empty() || IsUpload(part.upload)) ||
      !(part.digest.empty() || wire::IsImageDigest(part.digest))) {
    return done(absl::InvalidArgumentError(
        "a part has at most 4 MiB, 'upload' is from the previous answer, and "
        "'digest' is 'sha256:' and 64 hexadecimal digits"));
  }
  if (const absl::Status room = program_.CheckRoom(); !room.ok())
    return done(room);
  const std::string path = "/" + part.project + "/blobs/uploads/";
  if (part.upload.empty()) {
    return Write({.method = "POST", .target = path},
                 [this, part = std::move(part), done](const auto& response) {
                   const absl::Status status = ExpectSuccess(response);
                   if (!status.ok()) return done(status);
                   Part next = part;
                   next.upload = UploadOf(*response);
                   if (next.upload.empty())
                     return done(absl::InternalError(
                         "the master's image registry has begun no upload"));
                   Append(std::move(next), done);
                 });
  }
  const bool is_last = !part.digest.empty();
  Write({.method = is_last ? "PUT" : "PATCH",
         .target = absl::StrCat(path, part.upload, is_last ? "&digest=" : "",
                                part.digest),
         .headers = {{"Content-Type", "application/octet-stream"}},
         .body = std::move(part.bytes)},
        [is_last, done](const auto& response) {
          const absl::Status status = ExpectSuccess(response);
          if (!status.ok()) return done(status);
          done(is_last ? std::string() : UploadOf(*response));
        });
}

void LocalImages::Keep(const std::set<std::string>& keys) {
  for (const std::string& key : keys) Want(key);
  if (phase_ != Phase::kIdle || !program_.HasData()) return;
  phase_ = Phase::kListing;
  ListProjects({});
}

void LocalImages::ListProjects(Keys projects) {
  Send({.target = absl::StrCat("/_catalog?n=", kProjectsPerPage, "&last=",
                               projects.empty() ? "" : projects.back())},
       [this, projects](const auto& response) {
         if (const absl::Status status = ExpectSuccess(response); !status.ok())
           return EndKeeping(status);
         const json::Value page = JsonBodyOf(*response)["repositories"];
         Keys all = projects;
         for (const json::Value& name : page.items())
           all.emplace_back(name.AsString());
         if (page.items().size() == kProjectsPerPage)
           return ListProjects(std::move(all));
         ListImages(std::move(all), {});
       });
}

void LocalImages::ListImages(Keys projects, std::set<std::string> found) {
  if (projects.empty()) return OnListed(std::move(found));
  const std::string project = std::move(projects.back());
  projects.pop_back();
  Send({.target = "/" + project + "/tags/list"},
       [this, project, projects, found](const auto& response) {
         // A repository that has never had a manifest is unknown.
         const absl::Status status = ExpectSuccess(response);
         if (!status.ok() && !(response.ok() && response->status == 404))
           return EndKeeping(status);
         const json::Value tags = JsonBodyOf(*response)["tags"];
         std::set<std::string> all = found;
         for (const json::Value& tag : tags.items()) {
           const std::string name =
               absl::StrCat(project, "@sha256:", tag.AsString());
           all.insert(KeyOfLabel(name));
           if (KeyOfLabel(name) != name) labels_[name] = true;
         }
         ListImages(projects, std::move(all));
       });
}

void LocalImages::OnListed(std::set<std::string> found) {
  // A manifest that is still being written may not be in the list.
  if (writes_ > 0) {
    held_.merge(found);
    return EndKeeping(absl::OkStatus());
  }
  held_ = std::move(found);
  const auto has_ended = [this](io::Instant since) {
    return clock_.Now() - since > retention_;
  };
  Keys unwanted;
  for (const std::string& key : held_) {
    if (has_ended(last_wanted_.emplace(key, clock_.Now()).first->second))
      unwanted.push_back(key);
  }
  std::erase_if(last_wanted_,
                [&](const auto& each) { return has_ended(each.second); });
  std::erase_if(labels_, [this](const auto& each) {
    return !last_wanted_.contains(KeyOfLabel(each.first));
  });
  if (unwanted.empty() && !(last_write_ && has_ended(*last_write_)))
    return EndKeeping(absl::OkStatus());
  for (const std::string& key : unwanted) held_.erase(key);
  phase_ = Phase::kCollecting;
  Delete(std::move(unwanted));
}

void LocalImages::Delete(Keys keys) {
  if (keys.empty()) {
    collection_ = program_.Collect([this](const absl::Status& status) {
      if (status.ok()) last_write_.reset();
      EndKeeping(status);
    });
    return;
  }
  const std::string key = std::move(keys.back());
  keys.pop_back();
  LOG(INFO) << "deleting the unused image " << key;
  if (!last_write_) last_write_ = clock_.Now();
  const size_t at = key.find('@');
  Send({.method = "DELETE",
        .target = absl::StrCat("/", key.substr(0, at), "/manifests/",
                               key.substr(at + 1))},
       [this, keys](const auto& response) {
         const absl::Status status = ExpectSuccess(response);
         LOG_IF(WARNING, !status.ok()) << "cannot delete an image: " << status;
         Delete(keys);
       });
}

void LocalImages::EndKeeping(const absl::Status& status) {
  LOG_IF(WARNING, !status.ok())
      << "cannot look for unused images; will retry: " << status;
  phase_ = Phase::kIdle;
}

}  // namespace quorate::master
