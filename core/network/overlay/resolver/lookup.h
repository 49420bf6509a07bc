// Answers one query of a task, from the table or else as the host's C library
// would: by asking its name servers in their order. Pure.
//
//   Lookup lookup(table, host, {caller, bytes});
//   while (!lookup.done()) lookup.OnResponse(Ask(lookup.server(),
//   lookup.query())); Send(lookup.reply());
//
// Nothing is cached, so a task sees no answer that its host would not get now.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_LOOKUP_H_
#define QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_LOOKUP_H_

#include <chrono>
#include <cstddef>
#include <deque>
#include <string>

#include "core/network/addresses/addresses.h"
#include "core/network/overlay/resolver/message.h"
#include "core/network/overlay/resolver/name_table.h"
#include "core/network/overlay/resolver/resolv_conf.h"

namespace quorate::overlay {

class Lookup {
 public:
  struct Request {
    Address caller = 0;
    std::string bytes;
    bool over_tcp = false;
  };

  Lookup(const NameTable& table, ResolvSettings host, const Request& request);

  bool done() const { return queries_.empty(); }
  // Empty if the request was malformed.
  const std::string& reply() const { return reply_; }

  // The remaining calls require !done().
  const std::string& server() const { return upstream_.servers[server_]; }
  const std::string& query() const { return queries_.front(); }
  // It leaves time for the next server before the task gives up.
  std::chrono::milliseconds timeout() const;
  // `bytes` is empty if the server has not answered.
  void OnResponse(const std::string& bytes);

 private:
  // Both return "" for a name outside the cluster.
  std::string AnswerName(const NameTable& table, Address caller) const;
  std::string AnswerAddress(const NameTable& table, Address caller) const;
  bool AsksForAddress() const;
  void PlanQueries(const std::string& original);
  void Finish(std::string reply);

  DnsMessage request_;
  ResolvSettings upstream_;
  // One for each domain of the search list, and then the task's own.
  std::deque<std::string> queries_;
  size_t server_ = 0;
  std::string reply_;
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_RESOLVER_LOOKUP_H_
