#include "core/master/roles/role_views.h"

#include <utility>

#include "core/api/json.h"
#include "core/json/writer.h"
#include "core/resources/resources.h"

namespace quorate::master {
namespace {

using json::JsonWriter;
using registry::Registry;
using Protos = google::protobuf::RepeatedPtrField<mesos::v1::Resource>;

double ToScalar(int64_t thousandths) {
  return static_cast<double>(thousandths) / 1000;
}

// Counts for the role and for all above it.
void Consume(const std::string& role, const std::string& resource,
             int64_t thousandths, std::map<std::string, Quantities>* consumed) {
  for (size_t end = role.find('/');; end = role.find('/', end + 1)) {
    (*consumed)[role.substr(0, end)][resource] += thousandths;
    if (end == std::string::npos) return;
  }
}

std::string ReservedTo(const mesos::v1::Resource& resource) {
  if (resource.reservations().empty()) return "";
  return resource.reservations().rbegin()->role();
}

Protos ToProtos(const Resources& resources) {
  Protos protos;
  resources.ToProto(&protos, Resources::Form::kRefined);
  return protos;
}

class RoleSurvey {
 public:
  explicit RoleSurvey(const Context& context) : context_(context) {
    AddSettings();
    AddFrameworks();
    AddAllocated();
    AddOffered();
    AddReserved();
    for (auto& [name, consumed] : consumed_) {
      roles_[name].consumed = std::move(consumed);
    }
  }

  std::map<std::string, RoleView> Take() { return std::move(roles_); }

 private:
  void AddSettings() {
    for (const auto& [role, weight] : WeightsOf(context_)) {
      roles_[role].weight = weight;
    }
    for (const auto& [role, quota] : context_.registry->state().quotas()) {
      roles_[role];
    }
  }

  void AddFrameworks() {
    for (const auto& [id, framework] : context_.cluster.frameworks()) {
      for (const std::string& role : framework->roles()) {
        roles_[role].frameworks.insert(id);
      }
    }
  }

  void AddAllocated() {
    Resources used;
    for (const auto& [id, agent] : context_.cluster.agents()) {
      used += context_.cluster.UsedOn(*agent);
    }
    for (const mesos::v1::Resource& resource : ToProtos(used)) {
      if (!resource.has_scalar()) continue;
      const int64_t amount = ToMillis(resource.scalar().value());
      const std::string& role = resource.allocation_info().role();
      roles_[role].allocated[resource.name()] += amount;
      // What is reserved counts as such.
      if (!ReservedTo(resource).empty()) continue;
      Consume(role, resource.name(), amount, &consumed_);
    }
  }

  void AddOffered() {
    Resources offered;
    for (const auto& [id, offer] : context_.cluster.offers()) {
      offered += offer.allocated();
    }
    for (const mesos::v1::Resource& resource : ToProtos(offered)) {
      if (!resource.has_scalar()) continue;
      roles_[resource.allocation_info().role()].offered[resource.name()] +=
          ToMillis(resource.scalar().value());
    }
  }

  void AddReserved() {
    Resources total;
    for (const auto& [id, agent] : context_.cluster.agents()) {
      total += agent->total;
    }
    for (const mesos::v1::Resource& resource : ToProtos(total)) {
      const std::string role = ReservedTo(resource);
      if (role.empty() || !resource.has_scalar()) continue;
      const int64_t amount = ToMillis(resource.scalar().value());
      roles_[role].reserved[resource.name()] += amount;
      Consume(role, resource.name(), amount, &consumed_);
    }
  }

  const Context& context_;
  std::map<std::string, RoleView> roles_;
  std::map<std::string, Quantities> consumed_;
};

void WriteQuantities(JsonWriter& writer, absl::string_view key,
                     const Quantities& quantities) {
  writer.Key(key).StartObject();
  for (const auto& [name, thousandths] : quantities) {
    writer.Key(name).Double(ToScalar(thousandths));
  }
  writer.EndObject();
}

Quantities ToQuantities(
    const google::protobuf::RepeatedPtrField<Registry::Quantity>& stored) {
  Quantities quantities;
  for (const Registry::Quantity& quantity : stored) {
    quantities[quantity.resource()] = quantity.thousandths();
  }
  return quantities;
}

Quantities Sum(Quantities a, const Quantities& b) {
  for (const auto& [name, thousandths] : b) a[name] += thousandths;
  return a;
}

void WriteRole(JsonWriter& writer, const std::string& name,
               const RoleView& role, const Registry::Quota& quota) {
  writer.StartObject();
  writer.Key("name").String(name);
  writer.Key("weight").Double(role.weight);
  writer.Key("quota").StartObject();
  writer.Key("role").String(name);
  WriteQuantities(writer, "guarantee", ToQuantities(quota.guarantees()));
  WriteQuantities(writer, "limit", ToQuantities(quota.limits()));
  WriteQuantities(writer, "consumed", role.consumed);
  writer.EndObject();
  WriteQuantities(writer, "resources", Sum(role.allocated, role.offered));
  WriteQuantities(writer, "allocated", role.allocated);
  WriteQuantities(writer, "offered", role.offered);
  WriteQuantities(writer, "reserved", role.reserved);
  writer.Key("frameworks").StartArray();
  for (const std::string& id : role.frameworks) writer.String(id);
  writer.EndArray();
  writer.EndObject();
}

void AddScalar(const std::string& name, int64_t thousandths, Protos* out) {
  mesos::v1::Resource& resource = *out->Add();
  resource.set_name(name);
  resource.set_type(mesos::v1::Value::SCALAR);
  resource.mutable_scalar()->set_value(ToScalar(thousandths));
}

}  // namespace

const std::map<std::string, double>& WeightsOf(const Context& context) {
  const registry::RegistryState& state = context.registry->state();
  return state.weights_are_set() ? state.weights() : context.options.weights;
}

std::map<std::string, RoleView> ViewRoles(const Context& context) {
  return RoleSurvey(context).Take();
}

std::string RolesJson(const Context& context) {
  const auto& quotas = context.registry->state().quotas();
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  writer.Key("roles").StartArray();
  for (const auto& [name, role] : ViewRoles(context)) {
    auto quota = quotas.find(name);
    WriteRole(writer, name, role,
              quota == quotas.end() ? Registry::Quota() : quota->second);
  }
  writer.EndArray();
  writer.EndObject();
  return text;
}

std::string WeightsJson(const Context& context) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartArray();
  for (const auto& [role, weight] : WeightsOf(context)) {
    writer.StartObject();
    writer.Key("role").String(role);
    writer.Key("weight").Double(weight);
    writer.EndObject();
  }
  writer.EndArray();
  return text;
}

std::string QuotaJson(const Context& context) {
  mesos::v1::quota::QuotaStatus status;
  FillQuota(context, &status);
  return api::MessageToJson(status);
}

void FillRoles(const Context& context,
               mesos::v1::master::Response::GetRoles* roles) {
  for (const auto& [name, role] : ViewRoles(context)) {
    mesos::v1::Role& added = *roles->add_roles();
    added.set_name(name);
    added.set_weight(role.weight);
    for (const std::string& id : role.frameworks) {
      added.add_frameworks()->set_value(id);
    }
    for (const auto& [resource, amount] : Sum(role.allocated, role.offered)) {
      AddScalar(resource, amount, added.mutable_resources());
    }
  }
}

void FillWeights(const Context& context,
                 mesos::v1::master::Response::GetWeights* weights) {
  for (const auto& [role, weight] : WeightsOf(context)) {
    mesos::v1::WeightInfo& info = *weights->add_weight_infos();
    info.set_role(role);
    info.set_weight(weight);
  }
}

void FillQuota(const Context& context, mesos::v1::quota::QuotaStatus* status) {
  for (const auto& [role, quota] : context.registry->state().quotas()) {
    mesos::v1::quota::QuotaInfo& info = *status->add_infos();
    mesos::v1::quota::QuotaConfig& config = *status->add_configs();
    info.set_role(role);
    config.set_role(role);
    for (const Registry::Quantity& quantity : quota.guarantees()) {
      AddScalar(quantity.resource(), quantity.thousandths(),
                info.mutable_guarantee());
      (*config.mutable_guarantees())[quantity.resource()].set_value(
          ToScalar(quantity.thousandths()));
    }
    for (const Registry::Quantity& quantity : quota.limits()) {
      (*config.mutable_limits())[quantity.resource()].set_value(
          ToScalar(quantity.thousandths()));
    }
  }
}

}  // namespace quorate::master
