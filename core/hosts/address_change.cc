#include "core/hosts/address_change.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/hosts/calls.h"
#include "io/status_macros.h"

namespace quorate::hosts {
namespace {

struct RecordedAddress {
  static constexpr char kSubject[] = "the answer to the change of address";
  std::string address;
  std::string certificate;
  std::string masters;
  bool agent_connected = false;

  void Read(const client::Field& field) {
    field.Required("address", address);
    field.Required("certificate", certificate);
    field.Required("masters", masters);
    field.Optional("agent_connected", agent_connected);
  }
};

}  // namespace

AddressChange::AddressChange(io::Clock& clock, io::Network& network,
                             Identity identity, Role role, std::string new_ip,
                             std::vector<io::Endpoint> masters)
    : identity_(std::move(identity)),
      role_(role),
      former_ip_(std::exchange(identity_.enrollment.ip, std::move(new_ip))),
      masters_(WithNewAddress(std::move(masters))),
      channel_(NewLeaderChannel(clock, network, masters_)) {}

std::vector<io::Endpoint> AddressChange::WithNewAddress(
    std::vector<io::Endpoint> masters) const {
  if (role_ != Role::kMaster) return masters;
  const std::string& ip = identity_.enrollment.ip;
  std::erase_if(masters, [&](const io::Endpoint& each) {
    return each.ip == former_ip_ || each.ip == ip;
  });
  masters.push_back({ip, kMasterPort});
  return masters;
}

void AddressChange::Ask(std::function<void(absl::StatusOr<Granted>)> done) {
  channel_->Send(
      JsonPost("/join/renew",
               {{"name", json::Value(identity_.enrollment.name)},
                {"password", json::Value(identity_.Password())},
                {"new_address", json::Value(identity_.enrollment.ip)}}),
      client::Channel::Retry::kEachInstance,
      [this, done = std::move(done)](const client::Origin& from,
                                     const auto& response) {
        done(Decode(BodyOf(from, response)));
      });
}

absl::StatusOr<AddressChange::Granted> AddressChange::Decode(
    const absl::StatusOr<std::string>& body) const {
  const auto answer = client::DecodeText<RecordedAddress>(body);
  RETURN_IF_ERROR(answer.status());
  if (answer->address != identity_.enrollment.ip) {
    return absl::AbortedError(absl::StrCat(
        identity_.enrollment.name, " still answers at ", answer->address,
        "; stop mesos-agent there or, if this machine is a copy, clear it with "
        "'mesos leave --force'"));
  }
  const auto masters = ParseEndpoints(answer->masters);
  RETURN_IF_ERROR(masters.status());
  return Granted{answer->certificate, *masters, answer->agent_connected};
}

absl::StatusOr<AddressChange::Granted> AddressChange::GrantLocally(
    const Pki& pki, const SharedFiles& shared, io::WallTime now) const {
  const auto certificate =
      shared.Certify(pki, identity_.enrollment, role_, now);
  RETURN_IF_ERROR(certificate.status());
  return Granted{*certificate, masters_};
}

Files AddressChange::FilesFor(const Granted& granted) const {
  Files files = HostFiles({}, identity_, role_, granted.certificate,
                          WithNewAddress(granted.masters));
  std::erase_if(files, [](const auto& file) {
    return file.first != kCertificateFile && file.first != kMastersFile &&
           file.first != kIdentityFile;
  });
  return files;
}

absl::Status AddressChange::CheckComplete(const Granted& granted) const {
  const std::string& ip = identity_.enrollment.ip;
  if (role_ == Role::kMaster &&
      std::ranges::count(granted.masters, ip, &io::Endpoint::ip) == 0)
    return absl::UnavailableError("the leader sees no master at " + ip);
  if (granted.agent_connected) return absl::OkStatus();
  return absl::UnavailableError("no agent has registered from " + ip);
}

}  // namespace quorate::hosts
