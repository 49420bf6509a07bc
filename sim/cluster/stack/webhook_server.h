// An Alertmanager outside the cluster. It also counts heartbeats, and the lines
// of a chat that takes the format of ntfy.

#ifndef QUORATE_SIM_CLUSTER_STACK_WEBHOOK_SERVER_H_
#define QUORATE_SIM_CLUSTER_STACK_WEBHOOK_SERVER_H_

#include <memory>
#include <set>
#include <string>

#include "core/protocol/problems/sender.h"

namespace quorate::sim::stack {

struct WebhookServer {
  // For MasterOptions::webhook_sender.
  std::shared_ptr<const problems::Sender> NewSender();

  // Whether the id of an alert that fires begins with `prefix`.
  bool Fires(const std::string& prefix) const;

  bool refuses = false;
  // A request whose body has this text gets status 400.
  std::string rejected_text;
  int rejections = 0;
  int heartbeats = 0;
  int news = 0;        // The requests that began or ended an alert.
  int beginnings = 0;  // How often an alert has begun to fire.
  int chat_beginnings = 0;
  int chat_ends = 0;
  std::set<std::string> firing;
  std::set<std::string> ended;
  // The alerts whose end a real Alertmanager may learn only because they are no
  // longer repeated. A message had no room for more ends, or a stalled master
  // has sent them after its successor's news.
  std::set<std::string> left_to_expire;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_WEBHOOK_SERVER_H_
