// Asks agents what the name of an image stands for. Only they have the logins
// and the routes to the registries.
//
// The client repeats its request until the result is final, and each repetition
// drives the lookup. Nothing is stored, so a new leader simply starts again.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_IMAGE_LOOKUPS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_IMAGE_LOOKUPS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"

namespace quorate::marathon {

class ImageLookups {
 public:
  // One agent is asked first, and the others if that fails or is slow.
  static constexpr size_t kMaxAgents = 8;
  static constexpr io::Duration kHeadStart = std::chrono::seconds(5);
  // After this much silence, an agent or the client is given up.
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(20);
  static constexpr size_t kMaxLookups = 4096;  // Further ones stay pending.

  ImageLookups(Context& context, Inquiries& inquiries)
      : context_(context), inquiries_(inquiries) {}

  // Starts or continues the lookup `key` for the app `spec`, which has an
  // image.
  volumes::ImageFacts Poll(const std::string& key, const RunSpec& spec);
  // Whether the lookup `key` lacks the result of an agent that is asked first.
  bool AwaitsAgent(const std::string& key) const;

  std::function<void()> on_answer;  // May be null.

 private:
  struct Source {
    std::string agent_id;
    volumes::ImageFacts facts;
    std::unique_ptr<Inquiry> inquiry = nullptr;
  };
  struct Lookup {
    io::Instant began;
    std::vector<Source> sources;
    io::Timer abandoned;
  };

  std::vector<Source> ChooseSources(const RunSpec& spec) const;
  void Prepare(const RunSpec& spec, Source& source);

  Context& context_;
  Inquiries& inquiries_;
  std::map<std::string, Lookup> lookups_;  // By "KEY IMAGE".
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_IMAGE_LOOKUPS_H_
