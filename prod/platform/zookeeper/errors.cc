#include "prod/platform/zookeeper/errors.h"

#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <iterator>

namespace quorate::prod {
// The name keeps these enumerators from the other files of the unit.
namespace error_table {
namespace {

using enum absl::StatusCode;
using enum ZooKeeperError::Reaction;

// Servers since 3.7 send this, but the client's header lacks it.
constexpr int kQuotaExceededCode = -125;

constexpr ZooKeeperError kErrors[] = {
    {ZOK, kOk, ""},
    // The state of the znodes.
    {ZNONODE, kNotFound, "no node"},
    {ZNODEEXISTS, kAlreadyExists, "node exists"},
    {ZBADVERSION, kFailedPrecondition, "bad version"},
    {ZNOTEMPTY, kFailedPrecondition, "not empty"},
    {ZNOCHILDRENFOREPHEMERALS, kFailedPrecondition,
     "an ephemeral node cannot have children"},
    {ZNOAUTH, kPermissionDenied, "its ACL does not allow that"},

    // The connection and the session.
    {ZCONNECTIONLOSS, kUnavailable, "the connection was lost"},
    {ZOPERATIONTIMEOUT, kUnavailable, "the server did not answer in time"},
    {ZSSLCONNECTIONERROR, kUnavailable, "the TLS connection failed",
     kReconnect},
    {ZSESSIONMOVED, kUnavailable, "the session has moved to another server",
     kReconnect},
    {ZNOTREADONLY, kUnavailable, "the server has no quorum, and is read-only",
     kReconnect},
    {ZSESSIONEXPIRED, kAborted, "the session has expired"},
    {ZINVALIDSTATE, kAborted, "the session has ended"},
    {ZCLOSING, kAborted, "the session is being closed"},
    {ZAUTHFAILED, kPermissionDenied, "the servers refuse the credentials",
     kGiveUp},
    {ZSESSIONCLOSEDREQUIRESASLAUTH, kPermissionDenied,
     "the servers demand an authentication that this client lacks; add "
     "digest to their enforce.auth.schemes, and a user and password to the "
     "zk:// URL",
     kGiveUp},

    // Refusals by the servers.
    {kQuotaExceededCode, kResourceExhausted,
     "a quota is exceeded; raise it with 'setquota' in zkCli.sh"},
    {ZTHROTTLEDOP, kResourceExhausted,
     "the servers are overloaded; reduce their load, or raise their "
     "throttled_op_wait_time"},
    {ZEPHEMERALONLOCALSESSION, kUnimplemented,
     "the server has only local sessions; set "
     "localSessionsUpgradingEnabled=true in its zoo.cfg"},
    {ZUNIMPLEMENTED, kUnimplemented,
     "the server lacks this operation; use ZooKeeper 3.4 or later"},
    {ZDATAINCONSISTENCY, kDataLoss,
     "the server has found its data inconsistent; see its log"},
    {ZRUNTIMEINCONSISTENCY, kInternal,
     "the server has found its state inconsistent; see its log"},
    {ZSYSTEMERROR, kInternal,
     "a system call has failed in the server or in this client; see their "
     "logs"},
    {ZMARSHALLINGERROR, kInternal,
     "a message could not be encoded or decoded; check that the address is a "
     "ZooKeeper server's"},
    {ZBADARGUMENTS, kInvalidArgument, "the path or the data is not valid"},
    {ZINVALIDACL, kInvalidArgument,
     "the ACL is not valid; the servers must support digest authentication"},

    // No request of this client should cause these.
    {ZAPIERROR, kInternal, "the server reports an unspecified error"},
    {ZINVALIDCALLBACK, kInternal, "the request had no valid callback"},
    {ZNOTHING, kInternal, "there was no response to process"},
    {ZNOWATCHER, kInternal, "the watch to remove does not exist"},
    {ZNEWCONFIGNOQUORUM, kInternal, "a new configuration has no quorum"},
    {ZRECONFIGINPROGRESS, kInternal, "a reconfiguration is in progress"},
    {ZRECONFIGDISABLED, kInternal, "reconfiguration is disabled"},
};

}  // namespace
}  // namespace error_table

const ZooKeeperError* FindZooKeeperError(int code) {
  using error_table::kErrors;
  const auto* error = std::ranges::find(kErrors, code, &ZooKeeperError::code);
  return error == std::end(kErrors) ? nullptr : error;
}

}  // namespace quorate::prod
