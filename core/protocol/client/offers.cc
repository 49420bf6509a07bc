#include "core/protocol/client/offers.h"

namespace quorate::client {

void OfferHolder::Read(const Field& in) {
  in.Required("id", id);
  in.Required("name", name);
  in.Required("agents", agents);
}

void ExampleAgent::Read(const Field& in) { in.Required("hostname", hostname); }

void OfferObstacle::Read(const Field& in) {
  in.Required("reason", reason);
  in.Required("message", message);
  in.Required("agents", agents);
  in.Optional("examples", examples);
  in.Optional("frameworks", holders);
}

void RoleObstacles::Read(const Field& in) {
  in.Required("role", role);
  in.Required("reasons", reasons);
}

void OfferReport::Read(const Field& in) {
  in.Required("framework_id", framework_id);
  in.Required("name", name);
  in.Required("summary", summary);
  in.Required("roles", roles);
  in.Optional("roles_omitted", roles_omitted);
}

}  // namespace quorate::client
