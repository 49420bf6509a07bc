// The routes below /secrets, which set, list, delete and re-encrypt the stored
// secrets. None of them returns a value.

#ifndef QUORATE_CORE_MASTER_SECRETS_SECRET_ROUTES_H_
#define QUORATE_CORE_MASTER_SECRETS_SECRET_ROUTES_H_

#include <cstddef>
#include <list>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/master/http/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

class SecretRoutes {
 public:
  struct Amount {
    size_t secrets = 0;
    size_t bytes = 0;
  };
  static constexpr Amount kClusterLimit = {10000, 64 << 20};
  // For the names with the same first component, so that one team cannot fill
  // the store.
  static constexpr Amount kTeamLimit = {1000, 16 << 20};

  // Both outlive this object.
  SecretRoutes(Context& context, Dispatch& dispatch);

  // The number of stored secrets whose key this master lacks.
  size_t CountUnreadable() const;

 private:
  void Set(const http::Request& request, http::Responder responder);
  void List(const http::Request& request, http::Responder responder);
  void Delete(const http::Request& request, http::Responder responder);
  void Rekey(const http::Request& request, http::Responder responder);
  absl::Status CheckStorable(const std::string& name, size_t bytes) const;

  Context& context_;
  // The names and sizes of the values that wait for the registry.
  std::list<std::pair<std::string, size_t>> pending_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_SECRET_ROUTES_H_
