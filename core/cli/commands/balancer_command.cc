#include "core/cli/commands/balancer_command.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/http/message.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/protocol/answers/ingress.pb.h"

namespace quorate::cli::commands {
namespace {

constexpr char kBalancerUsage[] =
    R"(usage: mesos balancer [--floating-address=IP] [--forget=NAME]
example: mesos balancer --floating-address=10.0.0.77

Lists the load balancers. If they have a floating address, the exit status is 3
unless one holds it and all others stand by.

flags
  --floating-address=IP  gives them an unused IPv4 address, which moves to
                         another one when its host fails; none removes it
  --forget=NAME          stops missing one that is gone for good, or the name
                         server dns@IP
)";

constexpr int kSecondsToFloat = 40;

bool IsFloatingSettled(const answers::BalancerList& list) {
  const std::string& ip = list.floating_address();
  int holders = 0;
  for (const answers::Balancer& each : list.balancers()) {
    if (!each.reporting() || each.address().empty()) continue;
    if (each.floating() == "holds " + ip) {
      ++holders;
    } else if (each.floating() != (ip.empty() ? "" : "stands by for " + ip)) {
      return false;
    }
  }
  return ip.empty() || holders == 1;
}

void SetFloatingAddress(Session& session, const std::string& ip) {
  http::Request request{.method = ip == "none" ? "DELETE" : "PUT",
                        .target = "/v2/quorate/floating-address"};
  if (ip != "none") {
    json::JsonWriter out(&request.body);
    out.StartObject().Key("address").String(ip).EndObject();
  }
  session.Check(session.Marathon(request));
}

void ForgetBalancer(Session& session, const answers::BalancerList& list,
                    const std::string& name) {
  if (std::ranges::count(list.name_servers(), name) == 0 &&
      std::ranges::count(list.awaited(), name) == 0 &&
      std::ranges::count(list.balancers(), name, &answers::Balancer::name) ==
          0) {
    session.Fail(absl::StrCat("Marathon lists no load balancer '",
                              Printable(name), "'; see 'mesos balancer'"));
  }
  session.Check(session.Marathon(
      {.method = "DELETE",
       .target = "/v2/quorate/balancers/" + http::PercentEncode(name)}));
}

}  // namespace

void RunBalancerCommand(Session& session) {
  std::optional<std::string> ip, forgotten;
  session.AddFlag(&ip, "floating_address");
  session.AddFlag(&forgotten, "forget");
  session.Parse({kBalancerUsage, 0, 0});
  if (ip) SetFloatingAddress(session, *ip);
  const auto read = [&session] {
    return session.Check(session.AskMarathon<answers::BalancerList>(
        {.target = "/v2/quorate/balancers"}));
  };
  if (forgotten) ForgetBalancer(session, read(), *forgotten);
  // Hosts that cannot hear each other take the address within two seconds.
  for (int waited = 0, settled = 0;
       ip && waited < kSecondsToFloat && settled < 4; ++waited) {
    settled = IsFloatingSettled(read()) ? settled + 1 : 0;
    session.Sleep(std::chrono::seconds(1));
  }
  const auto list = read();
  Table table({{"NAME"}, {"ADDRESS"}, {"REPORTED"}, {"FLOATING ADDRESS"}});
  const auto cell = [](const std::string& text) {
    return text.empty() ? "-" : Printable(text);
  };
  for (const answers::Balancer& each : list.balancers()) {
    table.Add({cell(each.name()), cell(each.address()),
               absl::StrCat(each.silent_seconds(), " s ago"),
               cell(each.reporting() ? each.floating() : "")});
  }
  session.Show(client::SourceOf(list), table.Lines());
  if (IsFloatingSettled(list)) return;
  session.Fail(
      "the floating address has not settled; see 'journalctl -u "
      "marathon-floating-address' on the load balancers. If several hold it "
      "for over a minute, let IP protocol 112 pass between them",
      Session::kFailed);
}

}  // namespace quorate::cli::commands
