#include "core/master/builds/image_copies.h"

#include <glog/logging.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "core/protocol/wire/built_images.h"
#include "core/security/auth/security.h"

namespace quorate::master {
namespace {

constexpr io::Duration kListTimeout = std::chrono::seconds(2);
constexpr io::Duration kPartTimeout = std::chrono::seconds(30);
constexpr size_t kMaxFetches = 10000;

uint64_t SizeOfBlob(const std::string& manifest, const std::string& digest) {
  const json::Value document = json::Parse(manifest).value_or(json::Value());
  for (const json::Value& layer : document["layers"].items()) {
    if (layer["digest"].AsString() == digest) return layer["size"].AsUint();
  }
  return document["config"]["size"].AsUint();
}

}  // namespace

ImageCopies::ImageCopies(Context& context, const HostAuthority& authority,
                         LocalImages& local)
    : context_(context),
      authority_(authority),
      local_(local),
      requests_(context.clock(), context.environment.network()) {}

std::vector<io::Endpoint> ImageCopies::Peers() const {
  std::vector<io::Endpoint> peers = authority_.Masters();
  std::erase(peers, context_.options.advertise);
  std::ranges::stable_partition(peers, [this](const io::Endpoint& each) {
    return authority_.HearsMaster(each.ip);
  });
  return peers;
}

http::Request ImageCopies::PeerRead(const std::string& target) const {
  http::Request request = {.target = target,
                           .headers = {{kOwnImagesHeader, "true"}}};
  if (const auto& login = context_.security->settings().replica_credential())
    request.headers.Set("Authorization", crypto::BasicAuthorization(*login));
  return request;
}

void ImageCopies::Tell(const io::Endpoint& master,
                       const std::set<std::string>& keys, bool complete,
                       std::function<void(const Lack&)> done) {
  json::Value::Array labels;
  for (const std::string& key : keys) {
    for (const std::string& label : local_.LabelsOf(key))
      labels.emplace_back(label);
  }
  json::Value::Object members = {
      {"images", json::Value(json::Value::Array(keys.begin(), keys.end()))},
      {"complete", json::Value(complete)},
      {"from", json::Value(context_.options.advertise.ToString())}};
  if (!labels.empty()) members["labels"] = json::Value(std::move(labels));
  const json::Value list(std::move(members));
  const auto report = [done](const json::Value& answer) {
    Lack lack = {.error = std::string(answer["error"].AsString())};
    for (const json::Value& key : answer["missing"].items())
      lack.keys.emplace_back(key.AsString());
    done(lack);
  };
  if (master == context_.options.advertise) return report(OnList(list));
  http::Request request = PeerRead("/images");
  request.method = "POST";
  request.body = json::ToText(list);
  requests_.Send(
      master, kListTimeout, std::move(request),
      [=](const absl::StatusOr<http::Response>& response) {
        const auto answer =
            response.ok() ? json::Parse(response->body) : response.status();
        if (answer.ok() && response->status == 200) return report(*answer);
        done({{keys.begin(), keys.end()},
              !response.ok()
                  ? std::string(response.status().message())
                  : absl::StrCat("it answers with status ", response->status)});
      });
}

void ImageCopies::Spread(const std::string& key,
                         std::function<void(const Count&)> done) {
  struct Tally {
    Count count;
    size_t open = 0;
    size_t copying = 0;
    std::vector<std::string> errors;
    std::function<void(const Count&)> done;
  };
  const std::vector<io::Endpoint> peers = Peers();
  const Count alone = {.copies = 1, .needed = (peers.size() + 1) / 2 + 1};
  if (peers.empty()) return done(alone);
  const auto tally = std::make_shared<Tally>(
      Tally{.count = alone, .open = peers.size(), .done = std::move(done)});
  for (const io::Endpoint& peer : peers) {
    Tell(peer, {key}, /*complete=*/false, [tally, peer](const Lack& lack) {
      Count& count = tally->count;
      if (lack.keys.empty()) {
        ++count.copies;
      } else if (lack.error.empty()) {
        ++tally->copying;
      } else {
        tally->errors.push_back(peer.ToString() + ": " + lack.error);
      }
      const bool is_enough = count.copies + tally->copying >= count.needed;
      if ((--tally->open > 0 && !is_enough) || tally->done == nullptr) return;
      if (!is_enough) count.obstacle = absl::StrJoin(tally->errors, "; ");
      std::exchange(tally->done, nullptr)(count);
    });
  }
}

bool ImageCopies::OnReport(const Framework& framework,
                           const std::string& data) {
  // An empty list deletes images, so not every framework may send one.
  const auto& acls = context_.security->settings().acls();
  if (acls != nullptr && !auth::Approver(acls, framework.info.principal())
                              .AllowsEverything(auth::Action::kUseSecrets))
    return true;
  reports_[framework.id] = data;
  std::erase_if(reports_, [this](const auto& each) {
    return context_.cluster.FindFramework(each.first) == nullptr;
  });
  std::set<std::string> all, in_use;
  for (const auto& [id, report] : reports_) {
    for (absl::string_view line :
         absl::StrSplit(report, '\n', absl::SkipEmpty())) {
      const bool is_old = line.front() == wire::kOldImageMark;
      all.emplace(line.substr(is_old ? 1 : 0));
      if (!is_old) in_use.emplace(line);
    }
  }
  // A cluster that has never built an image sends no lists.
  if (all.empty() && !local_.has_data()) return true;
  const std::vector<io::Endpoint> masters = authority_.Masters();
  std::erase_if(lacks_, [&](const auto& each) {
    return std::ranges::count(masters, each.first) == 0;
  });
  for (const io::Endpoint& master : masters) {
    Tell(master, all, /*complete=*/true, [this, master, in_use](Lack lack) {
      std::erase_if(lack.keys,
                    [&](const auto& key) { return !in_use.contains(key); });
      lacks_[master] = std::move(lack);
    });
  }
  return true;
}

json::Value ImageCopies::OnList(const json::Value& list) {
  const bool complete = list["complete"].AsBool();
  std::set<std::string> keys;
  for (const json::Value& item : list["images"].items()) {
    if (const auto image = wire::BuiltImage::FromKey(item.AsString()))
      keys.insert(image->Key());
  }
  json::Value::Array missing;
  std::string error;
  for (const std::string& key : keys) {
    if (local_.Want(key)) continue;
    missing.emplace_back(key);
    if (errors_.contains(key)) error = errors_.at(key);
    Enqueue(key, std::string(list["from"].AsString()), !complete);
  }
  for (const json::Value& label : list["labels"].items())
    local_.AddLabel(std::string(label.AsString()));
  if (complete) {
    std::erase_if(errors_,
                  [&](const auto& each) { return !keys.contains(each.first); });
    local_.Keep(keys);
  }
  return json::Value(json::Value::Object{{"missing", json::Value(missing)},
                                         {"error", json::Value(error)}});
}

void ImageCopies::Enqueue(const std::string& key, const std::string& from,
                          bool urgent) {
  if (fetches_.size() >= kMaxFetches ||
      std::ranges::count(fetches_, key, &Fetch::key) > 0)
    return;
  Fetch fetch = {key, Peers()};
  std::ranges::stable_partition(fetch.sources, [&](const io::Endpoint& each) {
    return each.ToString() == from;
  });
  // After a restart, the image may be here without being known.
  fetch.sources.insert(fetch.sources.begin(), context_.options.advertise);
  const bool is_idle = fetches_.empty();
  fetches_.insert(urgent && !is_idle ? fetches_.begin() + 1 : fetches_.end(),
                  std::move(fetch));
  if (is_idle) ReadManifest();
}

void ImageCopies::Read(const std::string& path, const std::string& range,
                       std::function<void(const std::string&)> done) {
  const Fetch& fetch = fetches_.front();
  http::Request request = PeerRead("/v2/" + fetch.project() + path);
  if (!range.empty()) request.headers.Set("Range", range);
  requests_.Send(fetch.sources.front(), kPartTimeout, std::move(request),
                 [this, done](const absl::StatusOr<http::Response>& response) {
                   if (response.ok() && response->status / 100 == 2)
                     return done(response->body);
                   TryNextSource("");
                 });
}

void ImageCopies::ReadManifest() {
  const std::string& key = fetches_.front().key;
  Read("/manifests/" + key.substr(key.find('@') + 1), "",
       [this](const std::string& manifest) {
         Fetch& fetch = fetches_.front();
         if (LocalImages::KeyOf(fetch.project(), manifest) != fetch.key)
           return TryNextSource("the manifest of another master is damaged");
         fetch.manifest = manifest;
         StoreManifest();
       });
}

void ImageCopies::StoreManifest() {
  local_.PutManifest(
      fetches_.front().project(), fetches_.front().manifest,
      [this](const absl::StatusOr<std::vector<std::string>>& missing) {
        if (!missing.ok()) return TryNextSource(missing.status().message());
        Fetch& fetch = fetches_.front();
        if (missing->empty()) {
          errors_.erase(fetch.key);
          return EndFetch();
        }
        fetch.blob = missing->front();
        fetch.size = SizeOfBlob(fetch.manifest, fetch.blob);
        fetch.offset = 0;
        fetch.upload.clear();
        CopyPart();
      });
}

void ImageCopies::CopyPart() {
  const Fetch& first = fetches_.front();
  Read("/blobs/" + first.blob,
       absl::StrCat("bytes=", first.offset, "-",
                    first.offset + wire::kImagePartBytes - 1),
       [this](const std::string& bytes) {
         Fetch& fetch = fetches_.front();
         fetch.offset += bytes.size();
         const bool is_last = bytes.empty() || fetch.offset >= fetch.size;
         local_.Append(
             {fetch.project(), fetch.upload, is_last ? fetch.blob : "", bytes},
             [this, is_last](const absl::StatusOr<std::string>& upload) {
               if (!upload.ok())
                 return TryNextSource(upload.status().message());
               errors_.erase(fetches_.front().key);
               fetches_.front().upload = *upload;
               is_last ? StoreManifest() : CopyPart();
             });
       });
}

void ImageCopies::TryNextSource(absl::string_view error) {
  Fetch& fetch = fetches_.front();
  if (fetch.error.empty()) fetch.error = std::string(error);
  fetch.sources.erase(fetch.sources.begin());
  if (!fetch.sources.empty()) return ReadManifest();
  if (fetch.error.empty()) fetch.error = "no master that answers has the image";
  LOG_IF(WARNING, errors_[fetch.key] != fetch.error)
      << "cannot fetch the image " << fetch.key << ": " << fetch.error;
  errors_[fetch.key] = fetch.error;
  EndFetch();
}

void ImageCopies::EndFetch() {
  fetches_.pop_front();
  if (!fetches_.empty()) ReadManifest();
}

void ImageCopies::AddProblems(std::vector<problems::Problem>& out) const {
  std::map<std::string, size_t> lacking;  // By key.
  for (const auto& [master, lack] : lacks_) {
    for (const std::string& key : lack.keys) ++lacking[key];
  }
  std::set<std::string> lost;  // Projects.
  for (const auto& [master, lack] : lacks_) {
    size_t copyable = 0;
    for (const std::string& key : lack.keys) {
      if (lacking[key] < lacks_.size()) ++copyable;
      if (lacking[key] == lacks_.size())
        lost.insert("/" + key.substr(0, key.find('@')));
    }
    if (copyable == 0) continue;
    out.push_back(
        {.kind = "images_not_copied",
         .subject = "host:" + master.ip,
         .summary = absl::StrCat("the master at ", master.ToString(), " lacks ",
                                 copyable, " of the built images"),
         .remedy = lack.error.empty() ? "wait for the copies" : lack.error,
         .host = master.ip,
         .grace = std::chrono::minutes(10)});
  }
  for (const std::string& project : lost) {
    out.push_back({.kind = "image_lost",
                   .subject = "app:" + project,
                   .summary = "no master has a built image of " + project +
                              ", so its instances cannot be replaced",
                   .remedy = "deploy the project again from its sources",
                   .owner = project,
                   .grace = std::chrono::minutes(3)});
  }
}

}  // namespace quorate::master
