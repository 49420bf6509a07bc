#include "core/cli/commands/admin/token_command.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/cli/commands/admin/security_command.h"
#include "core/protocol/client/credentials.h"
#include "core/security/auth/access_token.h"

namespace quorate::cli::commands {
namespace {

constexpr char kTokenUsage[] =
    R"(usage: mesos security token create|list|revoke ...
example: mesos security token create --description=CI --expires=90d

A token is a login for a script. Give it to mesos in MESOS_TOKEN, or send it to
a master, an agent, Marathon or Chronos as 'Authorization: Bearer TOKEN'. Each
server accepts it if its credentials file has the token's principal.

usage: mesos security token create [flags]
example: mesos security token create --description=CI --expires=90d

Prints a new token, which cannot be shown again.

  --expires=TIME      how long it is valid, up to 731days (30days)
  --description=TEXT  what it is for
  --principal=NAME    another principal than yours, which needs a rule in the
                      ACL manage_tokens

usage: mesos security token list
example: mesos security token list

Lists the tokens by their ids.

usage: mesos security token revoke ID|TOKEN
example: mesos security token revoke "$TOKEN"

Revokes a token, and those that were created with it.
)";

struct TokenFlags {
  std::optional<flags::Duration> expires;
  std::optional<std::string> description;
  std::optional<std::string> principal;
};

void CreateToken(Session& session, const TokenFlags& given) {
  http::Request request{.method = "POST", .target = "/tokens"};
  json::JsonWriter writer(&request.body);
  writer.StartObject();
  if (given.principal) writer.Key("principal").String(*given.principal);
  if (given.description) writer.Key("description").String(*given.description);
  if (given.expires) {
    writer.Key("lifetime_seconds")
        .Int(*given.expires / std::chrono::seconds(1));
  }
  writer.EndObject();
  const auto created =
      session.Check(session.AskMaster<client::NewToken>(request));
  const client::Token& token = created.token;
  session.Show(created.source, {created.text});
  session.Note(absl::StrCat("created the token ", token.id, " for ",
                            token.principal, "; it expires at ",
                            token.expires));
}

void ListTokens(Session& session) {
  const auto list = session.Check(
      session.AskMaster<client::TokenList>({.target = "/tokens"}));
  Table table(
      {{"ID"}, {"PRINCIPAL"}, {"EXPIRES"}, {"CREATOR"}, {"DESCRIPTION"}});
  for (const client::Token& token : list.tokens) {
    std::vector<std::string> cells;
    for (const std::string& cell : {token.id, token.principal, token.expires,
                                    token.creator, token.description}) {
      cells.push_back(Printable(cell));
    }
    table.Add(std::move(cells));
  }
  session.Show(list.source, table.Lines());
}

void RevokeToken(Session& session, const std::string& given) {
  // A token that has leaked is often all that one has. It must not appear in a
  // URL, which is logged.
  const std::string id = auth::IsAccessToken(given)
                             ? auth::TokenIdOf(crypto::Sha256(given))
                             : given;
  const json::Value answer = session.Check(session.MasterJson(
      {.method = "DELETE", .target = "/tokens/" + http::PercentEncode(id)}));
  session.Show(answer, {"revoked " + id});
}

void RunTokenCommand(Session& session) {
  TokenFlags given;
  session.AddFlag(&given.expires, "expires");
  session.AddFlag(&given.description, "description");
  session.AddFlag(&given.principal, "principal");
  const std::vector<std::string> words = session.Parse({kTokenUsage, 2, 3});
  const std::string& verb = words[1];
  if (verb == "create" && words.size() == 2) return CreateToken(session, given);
  if (given.expires || given.description || given.principal) {
    session.FailUsage("only 'token create' takes these flags");
  }
  if (verb == "list" && words.size() == 2) return ListTokens(session);
  if (verb == "revoke" && words.size() == 3 && !words[2].empty()) {
    return RevokeToken(session, words[2]);
  }
  session.FailUsage("expected token create, token list or token revoke ID");
}

}  // namespace

void RunTokenOrSecurityCommand(Session& session) {
  const std::vector<std::string>& arguments = session.arguments();
  const std::string verbs[] = {"token", "init", "add-hosts", "hash"};
  const auto verb = std::ranges::find_first_of(arguments, verbs);
  if (verb != arguments.end() && *verb == "token") {
    return RunTokenCommand(session);
  }
  RunSecurityCommand(session);
}

}  // namespace quorate::cli::commands
