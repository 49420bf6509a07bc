// Tells the master which built images the kept definitions name, so that it
// copies those and deletes the others; see wire::kKeptImages.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_KEPT_IMAGES_H_
#define QUORATE_CORE_MARATHON_PROJECTS_KEPT_IMAGES_H_

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/volumes/file_store.h"

namespace quorate::marathon {

class KeptImages {
 public:
  KeptImages(Context& context, CallQueue& calls, const FileStore& files)
      : context_(context), calls_(calls), files_(files) {}

  // Reports now, and then every minute.
  void Report();
  void OnDisconnected() { repeat_.Cancel(); }

 private:
  Context& context_;
  CallQueue& calls_;
  const FileStore& files_;
  io::Timer repeat_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_KEPT_IMAGES_H_
