// Marathon's answers about public certificates.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_CERTIFICATES_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_CERTIFICATES_H_

#include <map>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct PublicCertificate {
  std::string name;
  std::vector<std::string> apps;
  std::string valid_until;  // Empty if none has been issued.
  std::string problem;

  void Read(const Field& in) {
    in.Required("name", name);
    in.Required("apps", apps);
    in.Optional("validUntil", valid_until);
    in.Optional("problem", problem);
  }
};

// /v2/quorate/certificates.
struct CertificateList {
  static constexpr char kSubject[] = "Marathon's list of certificates";

  std::string server;  // Empty while ordering is off.
  std::vector<PublicCertificate> certificates;
  std::vector<std::string> wildcards;

  void Read(const Field& in) {
    in.Optional("server", server);
    in.Optional("wildcards", wildcards);
    in.Required("certificates", certificates);
  }
};

// /v2/quorate/certificates/bundle.
struct CertificateBundle {
  static constexpr char kSubject[] = "Marathon's bundle of certificates";

  std::string thumbprint;
  std::vector<std::string> names;  // Those whose challenges must be answered.
  std::map<std::string, std::string> certificates;  // Chains and keys, by name.

  void Read(const Field& in) {
    in.Required("thumbprint", thumbprint);
    in.Required("names", names);
    in.Required("certificates", certificates);
  }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_CERTIFICATES_H_
