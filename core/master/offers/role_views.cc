#include "core/master/offers/role_views.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/writer.h"
#include "core/master/routing/replies.h"
#include "core/protocol/api/json.h"
#include "core/resources/amount.h"
#include "core/resources/resources.h"

namespace quorate::master {
namespace {

using json::JsonWriter;
using registry::Registry;
using Protos = google::protobuf::RepeatedPtrField<mesos::v1::Resource>;

double ToScalar(int64_t thousandths) {
  return static_cast<double>(thousandths) / 1000;
}

// Adds the amount to the role and to all its ancestors.
void Consume(const std::string& role, const std::string& resource,
             int64_t thousandths, std::map<std::string, Quantities>* consumed) {
  for (size_t end = role.find('/');; end = role.find('/', end + 1)) {
    (*consumed)[role.substr(0, end)][resource] += thousandths;
    if (end == std::string::npos) return;
  }
}

class RoleSurvey {
 public:
  explicit RoleSurvey(const Context& context) : context_(context) {
    AddSettings();
    AddFrameworks();
    AddAgents();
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

  // Agent::held has the sums that are needed, so no task is visited.
  void AddAgents() {
    struct Held {
      allocator::ScalarVector all;
      allocator::ScalarVector unreserved;
    };
    std::map<std::string, Held> held;
    for (const auto& [id, agent] : context_.cluster.agents()) {
      for (const allocator::Holding& holding : agent->held) {
        Held& sum = held[holding.role];
        sum.all += holding.all;
        sum.unreserved += holding.unreserved;
      }
      if (agent->total.HasReservations()) AddReserved(agent->total);
    }
    std::map<std::string, Held> offered;
    for (const auto& [id, offer] : context_.cluster.offers()) {
      Held& sum = offered[offer.role];
      sum.all += allocator::ScalarVector(offer.resources);
      sum.unreserved += allocator::ScalarVector::Unreserved(offer.resources);
    }
    for (auto& [role, sum] : held) {
      const Held& in_offers = offered[role];
      roles_[role].offered = in_offers.all.ToScalars();
      roles_[role].allocated = (sum.all -= in_offers.all).ToScalars();
      // Reserved resources count whether they are allocated or not.
      for (const auto& [name, amount] :
           (sum.unreserved -= in_offers.unreserved).ToScalars()) {
        Consume(role, name, amount, &consumed_);
      }
    }
  }

  void AddReserved(const Resources& total) {
    total.VisitScalars([this](const std::string& name, const std::string& role,
                              int64_t amount) {
      if (role == "*") return;
      roles_[role].reserved[name] += amount;
      Consume(role, name, amount, &consumed_);
    });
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

Quantities Sum(Quantities a, const Quantities& b) {
  for (const auto& [name, thousandths] : b) a[name] += thousandths;
  return a;
}

void WriteRole(JsonWriter& writer, const std::string& name,
               const RoleView& role, const Registry::Quota& quota) {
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

Quantities ToQuantities(
    const google::protobuf::RepeatedPtrField<Registry::Quantity>& stored) {
  Quantities quantities;
  for (const Registry::Quantity& quantity : stored) {
    quantities[quantity.resource()] = quantity.thousandths();
  }
  return quantities;
}

std::map<std::string, RoleView> ViewRoles(const Context& context) {
  return RoleSurvey(context).Take();
}

std::string DescribeQuota(const Context& context, const std::string& role) {
  const auto& quotas = context.registry->state().quotas();
  const auto quota = quotas.find(role);
  if (quota == quotas.end()) return "";
  std::vector<std::string> bounds;
  const auto add = [&](const char* kind, const auto& stored) {
    for (const auto& [name, thousandths] : ToQuantities(stored))
      bounds.push_back(
          absl::StrCat(name, kind, ScalarToText(ToScalar(thousandths))));
  };
  add(" guarantee ", quota->second.guarantees());
  add(" limit ", quota->second.limits());
  std::ranges::sort(bounds);
  return absl::StrJoin(bounds, ", ");
}

std::string DescribeWeight(const Context& context, const std::string& role) {
  const auto weight = WeightsOf(context).find(role);
  if (weight == WeightsOf(context).end() || weight->second == 1) return "";
  return json::DoubleToText(weight->second);
}

std::string RolesJson(const Context& context, const auth::ViewFilter& filter,
                      bool with_stamps) {
  const auto& quotas = context.registry->state().quotas();
  std::string text;
  JsonWriter writer(&text);
  writer.StartObject();
  writer.Key("roles").StartArray();
  for (const auto& [name, role] : ViewRoles(context)) {
    if (!filter.Role(name)) continue;
    auto quota = quotas.find(name);
    WriteRole(writer.StartObject(), name, role,
              quota == quotas.end() ? Registry::Quota() : quota->second);
    if (with_stamps) {
      writer.Key("quota_stamp")
          .String(StampOfContent(DescribeQuota(context, name)));
      writer.Key("weight_stamp")
          .String(StampOfContent(DescribeWeight(context, name)));
    }
    writer.EndObject();
  }
  writer.EndArray();
  writer.EndObject();
  return text;
}

std::string WeightsJson(const Context& context,
                        const auth::ViewFilter& filter) {
  std::string text;
  JsonWriter writer(&text);
  writer.StartArray();
  for (const auto& [role, weight] : WeightsOf(context)) {
    if (!filter.Role(role)) continue;
    writer.StartObject();
    writer.Key("role").String(role);
    writer.Key("weight").Double(weight);
    writer.EndObject();
  }
  writer.EndArray();
  return text;
}

std::string QuotaJson(const Context& context, const auth::ViewFilter& filter) {
  mesos::v1::quota::QuotaStatus status;
  FillQuota(context, &status, filter);
  return api::MessageToJson(status);
}

void FillRoles(const Context& context,
               mesos::v1::master::Response::GetRoles* roles,
               const auth::ViewFilter& filter) {
  for (const auto& [name, role] : ViewRoles(context)) {
    if (!filter.Role(name)) continue;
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
                 mesos::v1::master::Response::GetWeights* weights,
                 const auth::ViewFilter& filter) {
  for (const auto& [role, weight] : WeightsOf(context)) {
    if (!filter.Role(role)) continue;
    mesos::v1::WeightInfo& info = *weights->add_weight_infos();
    info.set_role(role);
    info.set_weight(weight);
  }
}

void FillQuota(const Context& context, mesos::v1::quota::QuotaStatus* status,
               const auth::ViewFilter& filter) {
  for (const auto& [role, quota] : context.registry->state().quotas()) {
    if (!filter.Quota(role)) continue;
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
