// What stands above the engine's records of volumes: uploaded files, and the
// moves, backups and restores.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_PARTS_H_
#define QUORATE_CORE_MARATHON_VOLUMES_PARTS_H_

#include "core/marathon/engine/extension.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/volume_survey.h"
#include "core/marathon/engine/volumes/written_files.h"
#include "core/marathon/volumes/file_sender.h"
#include "core/marathon/volumes/file_store.h"
#include "core/marathon/volumes/transfers.h"
#include "io/random.h"

namespace quorate::marathon {

struct VolumeParts {
  // `keys` is Environment::random() itself, which nobody can predict.
  VolumeParts(const EngineParts& engine, io::Random& keys);

  // These three are the engine's, because they decide where it launches.
  NamedVolumes& named;
  VolumeSurvey& survey;
  WrittenFiles& written_files;

  FileStore files;
  FileSender file_sender;
  Transfers transfers;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_PARTS_H_
