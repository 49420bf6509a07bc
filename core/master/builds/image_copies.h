// Gives every master a copy of each image that is wanted.
//
// The leader passes Marathon's list on to all masters. Each of them fetches
// what it lacks from the others, and deletes what has not been listed for the
// retention. Nothing is stored but the images, and without a list nothing is
// deleted. An upload counts once a majority of the masters holds it.

#ifndef QUORATE_CORE_MASTER_BUILDS_IMAGE_COPIES_H_
#define QUORATE_CORE_MASTER_BUILDS_IMAGE_COPIES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/master/builds/local_images.h"
#include "core/master/hosts/host_authority.h"
#include "core/master/state/context.h"
#include "core/protocol/problems/problem.h"

namespace quorate::master {

// On a read from another master: answer only from your own registry.
inline constexpr char kOwnImagesHeader[] = "Quorate-Own-Images";

class ImageCopies {
 public:
  struct Count {
    size_t copies = 0;
    size_t needed = 0;
    std::string obstacle;  // Empty if enough copies are on their way.
  };

  // All arguments outlive this object.
  ImageCopies(Context& context, const HostAuthority& authority,
              LocalImages& local);

  // The other masters, those that answer first.
  std::vector<io::Endpoint> Peers() const;
  http::Request PeerRead(const std::string& target) const;

  // Has the others fetch an image that this master holds. Answers within a few
  // seconds, without waiting for them.
  void Spread(const std::string& key, std::function<void(const Count&)> done);
  // Takes a message on wire::kKeptImages.
  bool OnReport(const Framework& framework, const std::string& data);
  // Takes {"images": [KEY], "complete": BOOL, "from": ADDRESS, "labels":
  // [LABEL]}, and returns {"missing": [KEY], "error": TEXT}.
  json::Value OnList(const json::Value& list);

  void AddProblems(std::vector<problems::Problem>& out) const;

 private:
  struct Lack {
    std::vector<std::string> keys;
    std::string error;
  };
  struct Fetch {
    std::string key;
    std::vector<io::Endpoint> sources;  // The first is being read.
    std::string manifest = {};
    std::string blob = {};
    uint64_t size = 0;
    uint64_t offset = 0;
    std::string upload = {};
    std::string error = {};  // The first one.

    std::string project() const { return key.substr(0, key.find('@')); }
  };

  void Tell(const io::Endpoint& master, const std::set<std::string>& keys,
            bool complete, std::function<void(const Lack&)> done);
  void Enqueue(const std::string& key, const std::string& from, bool urgent);

  // The steps of the first fetch.
  void ReadManifest();
  void StoreManifest();
  void CopyPart();
  void Read(const std::string& path, const std::string& range,
            std::function<void(const std::string&)> done);
  void TryNextSource(absl::string_view error);
  void EndFetch();

  Context& context_;
  const HostAuthority& authority_;
  LocalImages& local_;
  std::deque<Fetch> fetches_;
  std::map<std::string, std::string> errors_;  // Of the last fetch, by key.
  // The leader's: each framework's list, and what each master lacks of the
  // images that are in use.
  std::map<std::string, std::string> reports_;
  std::map<io::Endpoint, Lack> lacks_;
  SingleRequests requests_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_BUILDS_IMAGE_COPIES_H_
