// Checks the validation of the log's messages with those that replicas send.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_MALFORMED_MESSAGES_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_MALFORMED_MESSAGES_H_

#include <string>

#include "core/log/paxos/log.pb.h"
#include "io/random.h"

namespace quorate::sim {

// Puts one id, hash, number, address or entry of the message out of its range,
// or leaves out a part of a granted promise or query. Returns the field's name
// if ParseMessage accepts the result, and otherwise "".
std::string UncheckedField(log::LogMessage message, io::Random& random);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_MALFORMED_MESSAGES_H_
