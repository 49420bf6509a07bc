#include "core/marathon/operations/parts.h"

#include <functional>

#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/volumes/parts.h"
#include "core/protocol/wire/evacuation.h"

namespace quorate::marathon {

OperationParts::OperationParts(const EngineParts& engine, VolumeParts& volumes)
    : evacuations(engine.context, engine.calls, engine.maintenance,
                  volumes.transfers, volumes.written_files),
      stored(engine.context, engine.maintenance, engine.agents) {
  engine.messages.FromMaster<wire::EvacuationRequest>(
      wire::kEvacuation,
      std::bind_front(&Evacuations::OnRequest, &evacuations));
}

}  // namespace quorate::marathon
