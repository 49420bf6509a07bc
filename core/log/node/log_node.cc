#include "core/log/log_node.h"

#include <utility>

#include "core/log/node/log_core.h"

namespace quorate::log {

LogNode::LogNode(io::Environment& environment, LogOptions options,
                 Listener* listener)
    : core_(std::make_unique<Core>(environment, std::move(options), listener)) {
}
LogNode::~LogNode() = default;

void LogNode::Start() { core_->Start(); }
void LogNode::SetPeers(const std::vector<io::Endpoint>& addresses) {
  core_->SetPeers(addresses);
}
void LogNode::CheckRecord(std::string cluster_id, OnDone done) {
  core_->bootstrap().CheckRecord(std::move(cluster_id), std::move(done));
}
void LogNode::SucceedOnlyMember(std::string cluster_id, uint32_t generation) {
  core_->bootstrap().SucceedOnlyMember({std::move(cluster_id), generation});
}
void LogNode::Accept(std::unique_ptr<wire::Link> link) {
  core_->peers().Accept(std::move(link));
}
void LogNode::SetAuthenticator(wire::Authenticator* authenticator) {
  core_->SetAuthenticator(authenticator);
}
void LogNode::WatchMembers(OnMembers callback) {
  core_->WatchMembers(std::move(callback));
}
void LogNode::WatchMajority(std::function<void(bool reached)> callback) {
  core_->WatchMajority(std::move(callback));
}
wire::Handshake LogNode::MyHandshake() const { return core_->MyHandshake(); }
void LogNode::Elect(OnElected done) {
  core_->leadership().Elect(std::move(done));
}
void LogNode::Resign() {
  core_->EndRest();
  core_->leadership().Resign();
}
void LogNode::TransferLeadership() { core_->leadership().TransferLeadership(); }
void LogNode::TransferLeadershipTo(const std::string& address) {
  core_->leadership().TransferLeadership(address);
}
void LogNode::Append(std::string payload, OnAppended done) {
  core_->appends().Append(std::move(payload), std::move(done));
}
std::shared_ptr<void> LogNode::BeginUserRequest(absl::string_view request) {
  return core_->appends().BeginUserRequest(request);
}
void LogNode::WatchChanges(OnChange callback) {
  core_->losses().WatchChanges(std::move(callback));
}
bool LogNode::CheckWitness(const witness::Changes& seen) {
  return core_->CheckWitness(seen);
}
void LogNode::DecideForHost(OnDispute on_dispute) {
  core_->rivals().DecideForHost(std::move(on_dispute));
}
void LogNode::SetUsageOfHost(const std::vector<Usage>& others, bool is_whole) {
  core_->rivals().SetUsageOfHost(others, is_whole);
}
void LogNode::Truncate(uint64_t to, OnAppended done) {
  core_->appends().Truncate(to, std::move(done));
}
void LogNode::Read(uint64_t from, uint64_t to, OnRead done) {
  core_->reader().Read(from, to, std::move(done));
}
void LogNode::Barrier(OnDone done) {
  core_->heartbeats().Barrier(std::move(done));
}
void LogNode::ChangeMembers(const MemberChange& change, OnDone done) {
  core_->changes().Request(change, std::move(done));
}
LogStatus LogNode::status() const { return core_->reporter().status(); }
LogProgress LogNode::progress() const { return core_->reporter().progress(); }
size_t LogNode::queued_appends() const { return core_->appends().queued(); }

}  // namespace quorate::log
