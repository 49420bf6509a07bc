// The masters' answers about tokens and secrets.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_CREDENTIALS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_CREDENTIALS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct Token {
  std::string id;
  std::string principal;
  std::string expires;
  std::string creator;
  std::string description;

  void Read(const Field& in);
};

struct NewToken {
  static constexpr char kSubject[] = "the master's new token";

  std::string text;
  Token token;

  void Read(const Field& in);
};

struct TokenList {
  static constexpr char kSubject[] = "the master's list of tokens";

  std::vector<Token> tokens;

  void Read(const Field& in);
};

struct AgentTicket {
  static constexpr char kSubject[] = "the master's ticket";

  std::string ticket;  // Empty if the agent needs none.
  // The masters have no logins, so the caller's own is meant for the agent.
  bool use_login = false;
  std::string agent;      // "10.0.0.2:5051"
  std::string container;  // "parent.child", for `mesos exec`.

  void Read(const Field& in);
};

struct Secret {
  std::string name;
  std::string updated;
  std::string updater;
  std::string key;
  bool readable = false;
  json::Value source;
  int64_t version = 0;  // Only a deleted or replaced value has one.

  void Read(const Field& in);
};

struct SecretList {
  static constexpr char kSubject[] = "the master's list of secrets";

  std::vector<Secret> secrets;

  void Read(const Field& in);
};

struct Rekeying {
  static constexpr char kSubject[] = "the master's answer about the keys";

  int64_t rekeyed = 0;
  int64_t remaining = 0;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_CREDENTIALS_H_
