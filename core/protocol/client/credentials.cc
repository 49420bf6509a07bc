#include "core/protocol/client/credentials.h"

namespace quorate::client {

void Token::Read(const Field& in) {
  in.Required("id", id);
  in.Required("principal", principal);
  in.Required("expires", expires);
  in.Optional("creator", creator);
  in.Optional("description", description);
}

void NewToken::Read(const Field& in) {
  in.Required("token", text);
  in.Read(token);
}

void TokenList::Read(const Field& in) { in.Required("tokens", tokens); }

void Secret::Read(const Field& in) {
  in.Required("name", name);
  in.Required("updated", updated);
  in.Required("updater", updater);
  in.Required("key", key);
  in.Required("readable", readable);
  in.Optional("version", version);
  in.Read(source);
}

void SecretList::Read(const Field& in) { in.Required("secrets", secrets); }

void Rekeying::Read(const Field& in) {
  in.Required("rekeyed", rekeyed);
  in.Optional("remaining", remaining);
}

void AgentTicket::Read(const Field& in) {
  in.Required("ticket", ticket);
  in.Required("use_login", use_login);
  in.Required("agent", agent);
  in.Required("container", container);
}

}  // namespace quorate::client
