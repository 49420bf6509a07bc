// Looks images up in their registries, without downloading any layer.

#ifndef QUORATE_CORE_AGENT_IMAGES_IMAGE_INSPECTOR_H_
#define QUORATE_CORE_AGENT_IMAGES_IMAGE_INSPECTOR_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/agent/images/image_store.h"
#include "core/base/outside_call.h"
#include "core/protocol/volumes/inquiry.pb.h"
#include "io/clock.h"
#include "io/images.h"

namespace quorate::agent {

class ImageInspector {
 public:
  // Further lookups stay pending until they are asked for again.
  static constexpr int kMaxRunning = 8;
  static constexpr size_t kMaxKept = 2048;
  static constexpr io::Duration kTimeout = std::chrono::seconds(40);

  // The arguments outlive the inspector.
  ImageInspector(io::Clock& clock, io::Images& backend,
                 const ImageOptions& options, const ImageStore& store)
      : clock_(clock), backend_(backend), options_(options), store_(store) {}

  // Starts the lookup `id`, or returns its state. A result is kept for
  // kTimeout. Without a name, it only checks the first of the stored logins,
  // and FOUND means that its registry accepts it.
  volumes::ImageFacts Inspect(const std::string& id,
                              const volumes::Question::Image& image);
  // Sets what is called when the lookup `id` ends, if that is still running.
  using OnFacts = std::function<void(const volumes::ImageFacts&)>;
  void Await(const std::string& id, OnFacts on_end);

 private:
  struct Lookup {
    std::string id;
    ImageReference reference;
    bool may_use_copy = false;
    volumes::ImageFacts facts;
    std::unique_ptr<io::Job> request;
    io::Timer timer;
    std::string credentials;
    ImageRights rights = {};
    Attempts attempts{3};  // A user waits, so this is fewer than for a pull.
    io::Timer retry = {};
    OnFacts on_end = {};
  };

  void CheckLogin(Lookup& lookup, const std::string& logins);
  bool IsInsecure(const std::string& registry) const;
  void Request(Lookup& lookup, io::Images::Document document);
  void OnManifest(Lookup& lookup, const std::string& text);
  void OnConfiguration(Lookup& lookup, const std::string& text);
  void OnError(Lookup& lookup, const absl::Status& error);
  void Describe(Lookup& lookup, const StoredImage& image);
  // Empty if one of the image's platforms runs on this host.
  std::string PlatformError(const Lookup& lookup, bool of_index) const;
  void Finish(Lookup& lookup, volumes::ImageFacts::State state,
              absl::string_view message = "");

  io::Clock& clock_;
  io::Images& backend_;
  const ImageOptions& options_;
  const ImageStore& store_;
  std::map<std::string, Lookup> lookups_;
  int running_ = 0;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_IMAGE_INSPECTOR_H_
