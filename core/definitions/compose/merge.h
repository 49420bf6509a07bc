// Compose's rules for a later file, and for a service that extends another.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_MERGE_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_MERGE_H_

#include "core/definitions/compose/node.h"

namespace quorate::cli::compose {

// Mappings are merged, and lists are joined. A command replaces the earlier
// one, and so does a mount with the same target. Both nodes have the long
// syntax.
void Merge(Node later, Node& earlier);

// Removes what has the tag !reset, after the last merge.
void DropResets(Node& node);

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_MERGE_H_
