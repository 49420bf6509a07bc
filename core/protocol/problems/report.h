// How a framework tells the master of its problems. It has the label kChannel,
// and answers each MESSAGE with that executor id and an empty agent id. The
// message is a number, which the names of secrets may follow after spaces.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_REPORT_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_REPORT_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/problems/problem.h"

namespace quorate::problems {

class Entry;

inline constexpr char kChannel[] = "quorate/problems";
inline constexpr int kMaxReported = 2000;
inline constexpr size_t kMaxTextBytes = 1000;

// What needs each secret: "/shop/web", "job:report", "version 2 of /shop".
using UsersBySecret = std::map<std::string, std::set<std::string>>;

// How much a secret is needed apart from its listed users. Reports contain
// these numbers.
enum class SecretNeed {
  kNone = 0,
  kOldVersion =
      1,  // Only by a version of an app that no plain rollback reaches.
  kNeeded = 2,
};

// What the frameworks have said of one secret.
struct SecretSearch {
  std::set<std::string> users;
  std::set<std::string> programs;  // Those that have answered.
  std::set<std::string> silent;    // Those that may have users, but have not.
  SecretNeed need = SecretNeed::kNone;
};

struct Findings {
  std::string program;
  std::vector<std::string> addresses = {};
  std::vector<Problem> problems = {};
  // The reporters that cannot say at present whether their problems have ended.
  std::set<std::string> silent = {};
  UsersBySecret secret_users = {};
  std::map<std::string, SecretNeed> secret_needs = {};
};

// Has an empty entry for each secret that `question` names.
UsersBySecret SecretsInQuestion(const std::string& question);
// Does nothing unless `users` has an entry for `secret`.
void AddUserOfSecret(std::string secret, std::string user,
                     UsersBySecret& users);

// Judges a framework's log. `replicas` is its answer to /quorate/replicas.
Findings FindingsOfLog(const std::string& program, const std::string& replicas);

// Returns a serialized Report. The most urgent problems are never omitted.
std::string EncodeReport(const std::string& question, Findings findings);

Entry EntryOf(const Problem& problem);
// Makes each text one printable line of limited length.
void Sanitize(Entry& entry);

// "10.0.0.1:5050" -> "10.0.0.1".
inline std::string WithoutPort(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_REPORT_H_
