// What all GET routes of all servers show at one moment. The routes come from
// the servers' own tables, and their parameters from the other answers.
//
//   ShownState shown(stack, client);
//   ... a server restarts ...
//   for (...) shown.ReadAgain();
//   shown.Lost();

#ifndef QUORATE_SIM_STACK_FEATURES_SHOWN_STATE_H_
#define QUORATE_SIM_STACK_FEATURES_SHOWN_STATE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/stack/stack.h"

namespace quorate::sim::stack {

class ShownState {
 public:
  // Reads all routes. `stack` and `client` outlive this object.
  ShownState(Stack& stack, ApiClient& client, io::Random& random);

  // A route that has not answered, or "".
  const std::string& unanswered() const { return unanswered_; }
  // Forgets all that concerns this app, volume or job.
  void Disregard(const std::string& name);
  void DisregardNumbers();

  // Forgets each value that is shown again, or that keeps changing by itself.
  void ReadAgain();
  // A line for each value that is not forgotten.
  std::vector<std::string> Lost() const;

 private:
  // The values at each path of a document. The path names an element of an
  // array by its ids, so order does not matter, and additions do not either.
  using Values = std::map<std::string, std::set<std::string>>;
  struct Page {
    std::string server;          // "master", "agent", "marathon" or "chronos".
    const Node* node = nullptr;  // Null for the leader.
    std::string target;
    Values missing = {};
    Values latest = {};
    std::map<std::string, int> changes = {};  // Of `latest`, by path.
    int status = 0;
  };

  io::Endpoint AddressOf(const Page& page) const;
  void Read(const std::vector<Page*>& pages);
  std::vector<Page> Routes();
  void Add(std::vector<Page> pages);

  Stack& stack_;
  ApiClient& client_;
  std::vector<Page> pages_;
  std::string unanswered_;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_FEATURES_SHOWN_STATE_H_
