// The files of a host that has founded or joined a cluster, by their paths
// below one directory. Those at the top are public. Each subdirectory is for
// the program of that name alone, except that `host` is for root and
// `users` is for the master, Marathon and Chronos.

#ifndef QUORATE_CORE_HOSTS_FILES_H_
#define QUORATE_CORE_HOSTS_FILES_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/hosts/join_token.h"
#include "core/hosts/pki.h"
#include "core/protocol/client/decode.h"

namespace quorate::hosts {

using Files = std::map<std::string, std::string>;

inline constexpr char kDefaultDirectory[] = "/etc/mesos-security";
inline constexpr char kAuthorityFile[] = "ca.pem";
inline constexpr char kCertificateFile[] = "host.pem";
inline constexpr char kMastersFile[] = "masters";
inline constexpr char kMarathonsFile[] = "marathons";
inline constexpr char kIdentityFile[] = "host/identity.json";
// A copy of the files that all masters' hosts share. The leader hands them to
// hosts that join, and cannot read the other programs' directories.
inline constexpr char kSharedFile[] = "master/shared.json";

// The certificates of master hosts have this name, and those of agents do not.
inline constexpr char kNameOfAnyMaster[] = "localhost";

inline constexpr uint16_t kMasterPort = 5050;
inline constexpr uint16_t kMarathonPort = 8080;
inline constexpr io::Duration kDefaultLifetime = std::chrono::days(90);

// "agent/NAME"
std::string AgentPrincipal(absl::string_view name);

// What the masters record about a host. It has no secret.
struct Enrollment {
  static constexpr char kSubject[] = "the description of a host";
  std::string name;
  std::string ip;
  std::string signing_request;
  std::string verifier;       // For its agent's link; see crypto::VerifierText.
  std::string password_hash;  // The HexHash of Identity::Password.

  void Read(const client::Field& field);
  json::Value ToJson() const;
  // InvalidArgument, with the rule that a field breaks.
  absl::Status Check() const;
};

// The content of kIdentityFile, which never leaves its host.
struct Identity {
  static constexpr char kSubject[] = "the identity of this host";
  Enrollment enrollment;
  std::string private_key;
  std::string secret;  // The agent's.

  static absl::StatusOr<Identity> New(const Pki& pki, io::Random& random,
                                      std::string name, std::string ip);
  void Read(const client::Field& field);
  // Authenticates renewals. It does not lead to the agent's secret.
  std::string Password() const;
};

// The content of kSharedFile.
struct SharedFiles {
  Files files;
  // These are parsed from `files`.
  Authority authority;
  io::Duration lifetime{};
  Enrollment founder;

  static absl::StatusOr<SharedFiles> From(Files files);
  static absl::StatusOr<SharedFiles> Parse(absl::string_view text);

  // Those that a host with this role may have.
  Files For(Role role) const;
  absl::StatusOr<std::string> Certify(const Pki& pki, const Enrollment& host,
                                      Role role, io::WallTime now) const;
};

json::Value StringsJson(const std::map<std::string, std::string>& strings);
// A JSON object with the contents in base64, since they need not be UTF-8.
json::Value EncodeFiles(Files files);
absl::StatusOr<Files> DecodeFiles(const json::Value& value);
// InvalidArgument for a path that could lead out of the directory.
absl::Status CheckPaths(const Files& files);

// kMastersFile and kMarathonsFile.
Files ListFiles(const std::vector<io::Endpoint>& masters);

// All files of a host, given the shared ones for its role.
Files HostFiles(Files shared, const Identity& identity, Role role,
                std::string certificate,
                const std::vector<io::Endpoint>& masters);

// All files of a new cluster's first host. `settings` has the credentials, the
// ACLs and the other files that the programs of all hosts share.
absl::StatusOr<Files> FounderFiles(const Pki& pki, const Authority& authority,
                                   const Identity& identity, Files settings,
                                   io::Duration lifetime, io::WallTime now);

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_FILES_H_
