#include "core/marathon/volumes/parts.h"

#include <functional>

#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/instances/killer.h"
#include "core/protocol/volumes/file_options.h"

namespace quorate::marathon {

VolumeParts::VolumeParts(const EngineParts& engine, io::Random& keys)
    : named(engine.named_volumes),
      survey(engine.volume_survey),
      written_files(engine.written_files),
      files(engine.context, engine.store),
      file_sender(engine.context.clock, engine.calls, files),
      transfers({engine.context, engine.calls, engine.inquiries, engine.killer,
                 engine.demand, engine.tracker, engine.reservations, named,
                 keys}) {
  engine.messages.FromAgent<volumes::FileRequest>(
      volumes::kFilesChannel,
      std::bind_front(&FileSender::OnRequest, &file_sender));
}

}  // namespace quorate::marathon
