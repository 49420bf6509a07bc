// `mesos drain` and `mesos why`.

#ifndef QUORATE_PROD_CMD_MESOS_OFFERS_OFFER_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_OFFERS_OFFER_COMMANDS_H_

#include <string>
#include <vector>

namespace quorate::prod {

// `command` is "drain" or "why"; `arguments` are the rest of the command line.
[[noreturn]] void RunOfferCommand(const std::string& command,
                                  const std::vector<std::string>& arguments);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_OFFERS_OFFER_COMMANDS_H_
