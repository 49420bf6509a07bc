// Reads a build's context, for its fingerprint.

#ifndef QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_SOURCES_H_
#define QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_SOURCES_H_

#include <map>
#include <string>
#include <vector>

#include "core/definitions/compose/build_sources.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class LocalSources final : public cli::compose::BuildSources {
 public:
  // `loop` outlives this object.
  explicit LocalSources(EventLoop& loop) : loop_(loop) {}

  absl::StatusOr<std::vector<Entry>> List(
      const std::string& directory) override;
  absl::StatusOr<std::string> HashOf(const std::string& file) override;
  std::vector<LocalImage> LocalImages(
      const std::string& builder, const cli::compose::Build& build) override;
  std::map<std::string, std::string> PullSettingsOfHost() override;

 private:
  EventLoop& loop_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_COMPOSE_LOCAL_SOURCES_H_
