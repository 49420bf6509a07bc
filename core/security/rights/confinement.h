// What the privilege `containers` stands for. Root in a container that has an
// image and namespaces of its own is not root on the host.

#ifndef QUORATE_CORE_SECURITY_RIGHTS_CONFINEMENT_H_
#define QUORATE_CORE_SECURITY_RIGHTS_CONFINEMENT_H_

#include "core/security/rights/bounds.h"

namespace quorate::rights {

// The demands that remain for a team with that privilege. A confined container
// needs no user, and no Docker parameter whose effect ends at the container.
Demands BeyondConfinement(const Demands& demands);

}  // namespace quorate::rights

#endif  // QUORATE_CORE_SECURITY_RIGHTS_CONFINEMENT_H_
