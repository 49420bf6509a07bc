#include "core/security/auth/ticket.h"

#include <cstdint>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"

namespace quorate::auth {
namespace {

constexpr absl::string_view kTicketPrefix = "qtt_";

std::string WithSignature(absl::string_view key, absl::string_view claims) {
  return absl::StrCat(
      claims, ".", absl::WebSafeBase64Escape(crypto::HmacSha256(key, claims)));
}

}  // namespace

std::string SignTicket(absl::string_view key, const Ticket& ticket) {
  return WithSignature(
      key,
      absl::StrCat(kTicketPrefix, absl::WebSafeBase64Escape(ticket.principal),
                   ".", static_cast<int>(ticket.purpose), ".",
                   absl::WebSafeBase64Escape(ticket.container), ".",
                   ticket.granted ? "1" : "0", ".",
                   ticket.expires.time_since_epoch().count()));
}

absl::StatusOr<Ticket> VerifyTicket(absl::string_view key,
                                    absl::string_view text, io::Instant now) {
  const absl::string_view claims = text.substr(0, text.rfind('.'));
  if (key.empty() ||
      !crypto::ConstantTimeEquals(text, WithSignature(key, claims))) {
    return absl::UnauthenticatedError(
        "The ticket is for another agent, or this one has restarted since; try "
        "again");
  }
  const std::vector<absl::string_view> fields =
      absl::StrSplit(absl::StripPrefix(claims, kTicketPrefix), '.');
  Ticket ticket;
  int purpose = 0;
  int64_t expires = 0;
  if (fields.size() != 5 ||
      !absl::WebSafeBase64Unescape(fields[0], &ticket.principal) ||
      !absl::SimpleAtoi(fields[1], &purpose) ||
      !absl::WebSafeBase64Unescape(fields[2], &ticket.container) ||
      !absl::SimpleAtob(fields[3], &ticket.granted) ||
      !absl::SimpleAtoi(fields[4], &expires)) {
    return absl::UnauthenticatedError(
        "The ticket has a newer format; upgrade this agent");
  }
  ticket.purpose = static_cast<Ticket::Purpose>(purpose);
  ticket.expires = io::Instant(io::Duration(expires));
  if (now < ticket.expires) return ticket;
  return absl::UnauthenticatedError(
      "The ticket has expired; ask the leading master for another");
}

std::optional<std::string> TicketTextOf(const http::Request& request) {
  constexpr absl::string_view kScheme = "Bearer ";
  const std::string header = request.headers.Get("Authorization").value_or("");
  if (!absl::StartsWithIgnoreCase(header, absl::StrCat(kScheme, kTicketPrefix)))
    return std::nullopt;
  return header.substr(kScheme.size());
}

}  // namespace quorate::auth
