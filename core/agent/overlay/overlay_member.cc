#include "core/agent/overlay/overlay_member.h"

#include <glog/logging.h>

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/protocol/launch_spec/unfit_host.h"

namespace quorate::agent {

OverlayMember::OverlayMember(io::Environment& environment,
                             const ProvisioningOptions& options,
                             std::unique_ptr<io::HostNetwork> host)
    : environment_(environment),
      host_(std::move(host)),
      tag_(absl::StrCat(
          absl::Hex(Crc32c(options.runtime_dir), absl::kZeroPad8))),
      key_file_(options.work_dir + kOverlayDirectory + "/key"),
      bridge_(options.networks.bridge_name),
      has_cni_networks_(!options.networks.cni_config_dir.empty()),
      updater_(environment.clock(), *host_, plan_,
               [this] {
                 if (HasLease()) trial_.Follow();
                 ReportChanges();
               }),
      peers_(environment.clock(), *host_, plan_, updater_,
             [this] { ReportChanges(); }),
      firewall_(environment.clock(), *host_, updater_,
                options.networks.bridge_name, [this] { ReportChanges(); }),
      trial_(environment.clock(), *host_, plan_, updater_,
             [this] { ReportChanges(); }),
      guard_(environment.clock(), *host_,
             overlay::HostConfig{.tag = tag_}.table(),
             [this] { ReportChanges(); }),
      file_(environment, options.work_dir + kOverlayDirectory,
            options.runtime_dir + kOverlayDirectory, plan_) {}

void OverlayMember::Restore(const std::string& id, overlay::LocalTask task) {
  memberships_[id] = task.membership;
  plan_.AddTask(id, std::move(task));
}

void OverlayMember::Start(std::vector<std::string> forwarders,
                          std::function<void()> done) {
  forwarders_ = std::move(forwarders);
  file_.Load([this, done = std::move(done)] {
    started_ = true;
    // Even without tasks, the host's balancer needs the network.
    UpdateHost();
    Report(/*needs_table=*/true);
    done();
  });
}

void OverlayMember::OnRegistered(SendReport send) {
  send_ = std::move(send);
  following_ = false;
  Report(/*needs_table=*/true);
}

void OverlayMember::OnUpdate(const std::string& bytes) {
  overlay::Update update;
  if (!update.ParseFromString(bytes)) {
    LOG(ERROR) << "ignoring a malformed network update from the master";
    return;
  }
  if (!started_) return;
  guard_.OnUpdate(update);
  following_ |= update.has_self();
  if (update.off() && HasLease() && plan_.tasks().empty()) file_.Remove();
  if (following_ && update.changes_size() > 0) {
    plan_.Apply(update);
    file_.Add(update);
    peers_.OnTableChanged();
    UpdateHost();
  }
  std::vector<std::string> answered;
  for (const auto& [id, admission] : admissions_) {
    if (admission.sequence <= update.answered()) answered.push_back(id);
  }
  for (const std::string& id : answered) {
    // The lease that was refused may be another container's.
    const bool served = following_ && HasLease() &&
                        HasValue(plan_.table().Granted(memberships_.at(id)));
    if (served || !update.refusal().empty())
      Decide(id, served ? "" : update.refusal());
  }
}

void OverlayMember::UpdateHost() {
  UpdateGuard();
  if (!HasLease()) return;
  const overlay::Settings& settings = plan_.table().settings();
  const overlay::Host& host = plan_.table()[plan_.self()].host();
  if (!updater_.configured()) {
    peers_.Start();
    firewall_.Start();
  }
  updater_.Configure({.tag = tag_,
                      .range = settings.range(),
                      .port = settings.port(),
                      .encrypted = settings.encrypted(),
                      .encryption_pending = settings.encryption_pending(),
                      .address = host.address(),
                      .subnet = host.subnet(),
                      .link_mtu = settings.mtu(),
                      .forwarders = forwarders_,
                      .key_file = key_file_,
                      .bridge = bridge_,
                      .has_cni_networks = has_cni_networks_});
  trial_.Follow();
  updater_.Update(nullptr);
}

void OverlayMember::UpdateGuard() {
  overlay::RestrictedPorts ports;
  for (const auto& [id, rules] : port_rules_) {
    for (const auto& [port, networks] : rules.guarded) {
      if (!HasLease() || !rules.restricted.contains(port))
        ports[port] = networks;
    }
  }
  guard_.SetPorts(std::move(ports));
}

void OverlayMember::SetServing(const std::string& id, bool serving) {
  plan_.SetServing(id, serving && !withdrawn_);
  if (updater_.configured()) updater_.Update(nullptr);
}

void OverlayMember::RestrictPorts(const std::string& id,
                                  overlay::RestrictedPorts restricted,
                                  overlay::RestrictedPorts guarded) {
  port_rules_.erase(id);
  if (!guarded.empty()) port_rules_[id] = {restricted, std::move(guarded)};
  UpdateGuard();
  if (plan_.RestrictPorts(id, std::move(restricted)) && updater_.configured())
    updater_.Update(nullptr);
}

void OverlayMember::KeepFromMetadata(const std::string& id,
                                     std::vector<overlay::Address> addresses,
                                     const std::string& executor_id) {
  for (const overlay::Address address : addresses)
    kept_executors_[overlay::AddressText(address)] = executor_id;
  if (plan_.KeepFromMetadata(id, std::move(addresses)) && updater_.configured())
    updater_.Update(nullptr);
}

void OverlayMember::GuardBridgePorts(const std::string& id,
                                     overlay::BridgePorts ports) {
  if (plan_.GuardBridgePorts(id, std::move(ports)) && updater_.configured())
    updater_.Update(nullptr);
}

void OverlayMember::AwaitRules(Done done) {
  if (!updater_.configured()) return done(absl::OkStatus());
  updater_.Update(std::move(done));
}

void OverlayMember::Withdraw() {
  withdrawn_ = true;
  for (const auto& [id, task] : plan_.tasks()) plan_.SetServing(id, false);
  if (updater_.configured()) updater_.Update(nullptr);
}

void OverlayMember::FindUnrouted(
    std::vector<overlay::Address> addresses,
    std::function<void(std::vector<overlay::Address>)> done) {
  std::erase_if(addresses, [this](overlay::Address each) {
    return plan_.routing().IsBackend(each);
  });
  if (addresses.empty() || !started_) return;
  if (!updater_.configured()) return done(std::move(addresses));
  if (!following_ || !updater_.built()) return;
  updater_.Update([addresses = std::move(addresses),
                   done = std::move(done)](const absl::Status& status) {
    if (status.ok()) done(addresses);
  });
}

void OverlayMember::Admit(const std::string& id, overlay::Membership membership,
                          Done done) {
  const auto give_up = [this, id, membership] {
    Decide(id, updater_.configured() && HasLease() &&
                       HasValue(plan_.table().Granted(membership))
                   ? ""
                   : "no master has answered; all masters must have "
                     "--cluster_network");
  };
  memberships_[id] = std::move(membership);
  admissions_[id] = {sequence_ + 1, std::move(done),
                     environment_.clock().RunAfter(kMaxWaitForMaster, give_up)};
  Report(/*needs_table=*/false);
}

void OverlayMember::Decide(const std::string& id, const std::string& refusal) {
  const auto admission = admissions_.extract(id);
  const Done& done = admission.mapped().done;
  if (!refusal.empty()) return done(absl::FailedPreconditionError(refusal));
  // Connect waits for the changes that are still under way.
  updater_.working() ? done(absl::OkStatus()) : updater_.Update(done);
}

void OverlayMember::CheckPortsAreFree(const std::string& id,
                                      std::vector<std::string> ports,
                                      Done done) {
  if (ports.empty()) return done(absl::OkStatus());
  jobs_[id] = host_->Run(
      {"listeners", std::move(ports)},
      [this, id, done = std::move(done)](const auto& output) {
        const auto job = jobs_.extract(id);  // It owns this callback.
        if (!output.ok() || output->empty()) return done(output.status());
        const std::string port = output->substr(0, output->find('/'));
        done(launch_spec::UnfitHostError(absl::StrCat(
            "a program of the host has port ", port,
            "; publish another port, or stop the program that 'ss -lntup "
            "sport = ",
            port, "' shows")));
      });
}

void OverlayMember::Connect(const std::string& id, overlay::LocalTask task,
                            Done done) {
  std::set<std::pair<std::string, uint32_t>> taken;
  for (const auto& [other_id, other] : plan_.tasks()) {
    for (const auto& port : other.ports)
      taken.emplace(port.protocol, port.host);
  }
  for (const auto& port : task.ports) {
    if (taken.emplace(port.protocol, port.host).second) continue;
    return done(absl::AlreadyExistsError(absl::StrCat(
        "host port ", port.host, " is mapped already; choose another one")));
  }
  task.serving = !withdrawn_;
  plan_.AddTask(id, std::move(task));
  updater_.Update(std::move(done));
}

void OverlayMember::RedirectNames(const std::string& id,
                                  const std::string& network_namespace,
                                  overlay::Address address, Done done) {
  jobs_[id] = host_->Run(
      {"task_rules",
       {network_namespace},
       overlay::RenderTaskChains({.subnet = overlay::SubnetOf(address)})},
      [this, id, done = std::move(done)](const auto& output) {
        const auto job = jobs_.extract(id);  // It owns this callback.
        done(output.status());
      });
}

void OverlayMember::Disconnect(const std::string& id,
                               std::function<void()> done) {
  if (memberships_.erase(id) == 0) return done();
  plan_.RemoveTask(id);
  if (!updater_.working()) return done();
  // The updater reports a failure, and tries again.
  updater_.Update([done = std::move(done)](const absl::Status&) { done(); });
}

std::string OverlayMember::FirewallProblem() const {
  const std::string& obstacle = firewall_.obstacle();
  const auto executor = kept_executors_.find(firewall_.wants_metadata());
  if (executor == kept_executors_.end() ||
      (!obstacle.empty() && !obstacle.starts_with("warning: ")))
    return obstacle;
  return absl::StrCat(
      "warning: the task ", executor->second,
      " was refused the cloud's metadata service; if it may have the host's "
      "cloud credentials, give its team the privilege cloud_metadata, and "
      "restart it");
}

overlay::Report OverlayMember::Describe() const {
  overlay::Report report;
  report.set_subnet(plan_.table()[plan_.self()].host().subnet());
  report.set_public_key(updater_.public_key());
  std::set<std::string> keys;
  for (const auto& [id, membership] : memberships_) {
    if (keys.insert(KeyOf(membership)).second)
      *report.add_memberships() = membership;
  }
  const std::string of_firewall = FirewallProblem();
  if (!of_firewall.empty()) report.set_problem(of_firewall);
  peers_.AddTo(report);
  trial_.AddTo(report);
  guard_.AddTo(report);
  for (const auto& [id, task] : plan_.tasks()) {
    const overlay::Address subnet = overlay::SubnetOf(task.address);
    if (report.subnet() == 0) report.set_subnet(subnet);
    if (subnet == report.subnet()) continue;
    report.set_problem(
        "some tasks have addresses of a subnet that the agent has lost; drain "
        "the agent to replace them");
  }
  if (!updater_.problem().ok())
    report.set_problem(std::string(updater_.problem().message()));
  if (report.has_problem()) {
    // The first word of the script's output is its severity.
    report.set_problem_is_warning(report.problem() == of_firewall &&
                                  of_firewall.starts_with("warning: "));
  }
  return report;
}

void OverlayMember::Report(bool needs_table) {
  if (!started_ || !send_) return;
  overlay::Report report = Describe();
  reported_ = report.SerializeAsString();
  report.set_sequence(++sequence_);
  report.set_needs_table(needs_table);
  send_(report.SerializeAsString());
}

void OverlayMember::ReportChanges() {
  if (Describe().SerializeAsString() != reported_)
    Report(/*needs_table=*/false);
}

}  // namespace quorate::agent
