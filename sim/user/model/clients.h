// The clients of the services, during the deployment of a file. They know
// nothing of checks or instances, and only see whether a request is answered.
//
// A port, a host name or a service's name that has answered before, and that
// the file still has, answers after exit status 0. If the file allows no
// outage, it also answers throughout, however the deployment ends.

#ifndef QUORATE_SIM_USER_MODEL_CLIENTS_H_
#define QUORATE_SIM_USER_MODEL_CLIENTS_H_

#include <string>
#include <vector>

#include "sim/user/model/checks.h"
#include "sim/user/model/programs.h"

namespace quorate::sim::stack::model {

class Clients {
 public:
  // All arguments outlive this object.
  Clients(Stack& stack, Checks& checks, const Programs& programs)
      : stack_(stack), checks_(checks), programs_(programs) {}

  void BeginDeployment(const Project& project, const State& file);
  void Tick();
  void EndDeployment(bool has_succeeded);

 private:
  // Without a port and a host name, it calls the service's own name.
  struct Client {
    std::string app;
    bool allows_outage = false;
    int port = 0;
    std::string host_name = {};
  };

  bool IsAnswered(const Client& client) const;
  void Require(const char* invariant, const Client& client);

  Stack& stack_;
  Checks& checks_;
  const Programs& programs_;
  std::vector<Client> clients_;
  io::Instant began_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_CLIENTS_H_
