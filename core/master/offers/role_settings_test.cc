// Weights and quotas of roles, as operators set and see them.

#include "core/master/offers/role_settings.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/master/offers/role_views.h"
#include "core/master/state/limits.h"
#include "core/master/testing/harness.h"
#include "core/master/testing/requests.h"

namespace quorate::master {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::Harness;
using testing::Outcome;
using testing::TestAgent;
using testing::TestFramework;

http::Request Call(const std::string& body) {
  return {.method = "POST",
          .target = "/api/v1",
          .headers = {{"Content-Type", "application/json"}},
          .body = body};
}

// `weights` as a JSON array of WeightInfos.
http::Request UpdateWeights(const std::string& weights) {
  return Call(absl::StrCat(
      R"({"type":"UPDATE_WEIGHTS","update_weights":{"weight_infos":)", weights,
      "}}"));
}

// `quotas` as a JSON array of QuotaConfigs.
http::Request UpdateQuota(const std::string& quotas, bool force = false) {
  return Call(absl::StrCat(R"({"type":"UPDATE_QUOTA","update_quota":{"force":)",
                           force ? "true" : "false", R"(,"quota_configs":)",
                           quotas, "}}"));
}

constexpr char kQuota[] =
    R"([{"role":"role1","guarantees":{"cpus":{"value":1.0}},)"
    R"("limits":{"cpus":{"value":2.0},"mem":{"value":512.0}}}])";

class RoleSettingsTest : public ::testing::Test {
 protected:
  std::string Ask(const http::Request& request) {
    return Outcome(master_.Send(request));
  }
  std::string CallType(const std::string& type) {
    return Ask(Call(absl::StrCat(R"({"type":")", type, R"("})")));
  }
  std::string Get(const std::string& target) {
    return Outcome(master_.Get(target));
  }
  const registry::RegistryState& registry() {
    return master_.registry().state();
  }

  Harness master_;
};

TEST_F(RoleSettingsTest, ThereAreNone) {
  EXPECT_EQ(Get("/weights"), "200 []");
  EXPECT_EQ(Get("/quota"), "200 {}");
  EXPECT_EQ(Get("/master/roles"), R"(200 {"roles":[]})");
  EXPECT_EQ(CallType("GET_WEIGHTS"), R"(200 {"type":"GET_WEIGHTS"})");
  EXPECT_EQ(CallType("GET_QUOTA"),
            R"(200 {"type":"GET_QUOTA","get_quota":{"status":{}}})");
  EXPECT_EQ(CallType("GET_ROLES"),
            R"(200 {"type":"GET_ROLES","get_roles":{}})");
}

// As clients of Mesos have read it.
TEST_F(RoleSettingsTest, IsShownToOperators) {
  TestAgent agent(master_, "10.0.0.2");
  agent.Register("cpus:2;mem:1024;ports:[1-9]");
  TestFramework framework(master_);
  framework.Subscribe();
  framework.Launch(framework.TakeOffers(), {"t"}, "cpus:0.1;mem:32");
  EXPECT_EQ(Ask(UpdateWeights(R"([{"role":"role1","weight":2}])")), "200 ");
  EXPECT_EQ(Ask(UpdateQuota(kQuota)), "200 ");
  EXPECT_EQ(Get("/weights"), R"(200 [{"role":"role1","weight":2.0}])");
  const std::string status =
      R"({"infos":[{"role":"role1","guarantee":[{"name":"cpus",)"
      R"("type":"SCALAR","scalar":{"value":1.0}}]}],)"
      R"("configs":[{"role":"role1","guarantees":{"cpus":{"value":1.0}},)"
      R"("limits":{"cpus":{"value":2.0},"mem":{"value":512.0}}}]})";
  EXPECT_EQ(Get("/quota"), absl::StrCat("200 ", status));
  EXPECT_EQ(CallType("GET_QUOTA"),
            absl::StrCat(R"(200 {"type":"GET_QUOTA","get_quota":{"status":)",
                         status, "}}"));
  EXPECT_EQ(CallType("GET_WEIGHTS"),
            R"(200 {"type":"GET_WEIGHTS","get_weights":{"weight_infos":)"
            R"([{"weight":2.0,"role":"role1"}]}})");
  EXPECT_EQ(CallType("GET_ROLES"),
            R"(200 {"type":"GET_ROLES","get_roles":{"roles":[{"name":"*",)"
            R"("weight":1.0,"frameworks":[{"value":"M1-0000"}],"resources":)"
            R"([{"name":"cpus","type":"SCALAR","scalar":{"value":0.1}},)"
            R"({"name":"mem","type":"SCALAR","scalar":{"value":32.0}}]},)"
            R"({"name":"role1","weight":2.0}]}})");
  EXPECT_EQ(Get("/roles"),
            R"(200 {"roles":[{"name":"*","weight":1.0,"quota":{"role":"*",)"
            R"("guarantee":{},"limit":{},"consumed":{"cpus":0.1,"mem":32.0}},)"
            R"("resources":{"cpus":0.1,"mem":32.0},)"
            R"("allocated":{"cpus":0.1,"mem":32.0},"offered":{},"reserved":{},)"
            R"("frameworks":["M1-0000"]},{"name":"role1","weight":2.0,)"
            R"("quota":{"role":"role1","guarantee":{"cpus":1.0},)"
            R"("limit":{"cpus":2.0,"mem":512.0},"consumed":{}},"resources":{},)"
            R"("allocated":{},"offered":{},"reserved":{},"frameworks":[]}]})");
}

// Reservations count against a quota whether they are used or not, and so does
// what the roles below have.
TEST_F(RoleSettingsTest, ConsumptionIsThatOfAllBelow) {
  TestAgent agent(master_, "10.0.0.2");
  agent.Register("cpus:2;mem:1024;cpus(eng/ci):3");
  TestFramework framework(master_);
  framework.info.set_roles(0, "eng/ci");
  framework.Subscribe();
  framework.Launch(framework.TakeOffers(), {"t"}, "cpus:0.5;mem:32");
  const std::map<std::string, RoleView> roles = ViewRoles(master_.context());
  const Quantities consumed = {{"cpus", 3500}, {"mem", 32000}};
  EXPECT_EQ(roles.at("eng").consumed, consumed);
  EXPECT_EQ(roles.at("eng/ci").consumed, consumed);
  EXPECT_EQ(roles.at("eng/ci").reserved, (Quantities{{"cpus", 3000}}));
  EXPECT_EQ(
      Ask(UpdateQuota(R"([{"role":"eng","limits":{"cpus":{"value":3}}}])"))
          .substr(0, 48),
      "400 Role 'eng' has 3.5 of 'cpus', more than the ");
  EXPECT_EQ(Ask(UpdateQuota(R"([{"role":"eng","limits":{"cpus":{"value":3}}}])",
                            true)),
            "200 ");
  EXPECT_EQ(ViewRoles(master_.context()).at("eng").consumed, consumed);
}

TEST_F(RoleSettingsTest, AnAnswerWaitsForTheRegistry) {
  master_.registry().Hold();
  const auto weights =
      master_.Ask(UpdateWeights(R"([{"role":"a","weight":2}])"));
  const auto quota = master_.Ask(UpdateQuota(R"([{"role":"a"}])"));
  master_.Run(minutes(1));
  EXPECT_FALSE(weights->response.has_value());
  EXPECT_EQ(Get("/weights"), "200 []");
  master_.registry().Release();
  master_.Run();
  EXPECT_EQ(Outcome(*weights->response), "200 ");
  EXPECT_EQ(Outcome(*quota->response), "200 ");
  master_.registry().Refuse(absl::ResourceExhaustedError("full"));
  EXPECT_EQ(Ask(UpdateWeights(R"([{"role":"a","weight":3}])")), "503 full");
  EXPECT_EQ(registry().weights().at("a"), 2);
}

// As with requests that a client has sent without waiting.
TEST_F(RoleSettingsTest, TheNextChangeComesWithTheAnswer) {
  const auto weights = [](double weight) {
    WeightInfos infos;
    infos.Add()->set_role("a");
    infos.Mutable(0)->set_weight(weight);
    return infos;
  };
  std::vector<double> done;
  master_.roles().SetWeights(weights(2), [&](const absl::Status&) {
    for (double weight : {3, 4}) {
      master_.roles().SetWeights(weights(weight), [&, weight](const auto&) {
        done.push_back(weight);
      });
    }
  });
  master_.Run();
  EXPECT_EQ(done, (std::vector<double>{3, 4}));
  EXPECT_EQ(registry().weights().at("a"), 4);
  EXPECT_EQ(master_.registry().asked(), 3);
}

TEST_F(RoleSettingsTest, NotTooManyChangesWait) {
  master_.registry().Hold();
  const http::Request request = UpdateWeights(R"([{"role":"a","weight":2}])");
  for (size_t i = 0; i < kMaxRoleChanges; ++i) {
    EXPECT_FALSE(master_.Ask(request)->response.has_value());
  }
  EXPECT_EQ(master_.Ask(request)->response->status, 503);
  master_.registry().Release();
  master_.Run();
  EXPECT_EQ(master_.Ask(request)->response->status, 200);
}

TEST(RoleSettingsEndTest, WhatWasNotTriedMayBeTriedAgain) {
  auto master = std::make_unique<Harness>();
  master->registry().Hold();
  const http::Request request = UpdateWeights(R"([{"role":"a","weight":2}])");
  const auto tried = master->Ask(request);
  const auto waiting = master->Ask(request);
  master.reset();
  EXPECT_EQ(tried->response->status, 500);
  EXPECT_EQ(waiting->response->status, 503);
}

// Requests may be large: only what the registry would take waits for it.
TEST_F(RoleSettingsTest, WhatIsWrongInItselfDoesNotWait) {
  master_.registry().Hold();
  EXPECT_FALSE(
      master_.Ask(UpdateQuota(R"([{"role":"a"}])"))->response.has_value());
  std::string weights = R"({"role":"a","weight":2})";
  for (size_t i = 0; i < kMaxWeights; ++i) {
    absl::StrAppend(&weights, R"(,{"weight":1,"role":"r)", i, "\"}");
  }
  EXPECT_EQ(Ask(UpdateWeights(absl::StrCat("[", weights, "]"))),
            "400 The call has 10001 weights: set at most 10000 at a time");
  EXPECT_EQ(Ask(UpdateQuota(R"([{"role":"a/b"}])")).substr(0, 4), "400 ");
  EXPECT_EQ(master_.Post("/quota", R"({"role":"a"})").status, 400);
}

// Of several roles all are changed, or none.
TEST_F(RoleSettingsTest, RejectsInvalidWeights) {
  for (const char* bad :
       {R"("role":"a","weight":0)", R"("role":"a","weight":-1)",
        R"("role":"a","weight":"NaN")", R"("role":"a","weight":"Infinity")",
        R"("role":"a","weight":1e300)", R"("role":"a","weight":1e-300)",
        R"("role":"/a","weight":2)", R"("role":"","weight":2)", R"("weight":2)",
        R"("role":"a")", R"("role":"good","weight":3)"}) {
    const std::string infos =
        absl::StrCat(R"([{"role":"good","weight":2},{)", bad, "}]");
    EXPECT_EQ(master_.Send(UpdateWeights(infos)).status, 400) << bad;
  }
  const std::string long_role(kMaxIdBytes + 1, 'a');
  EXPECT_EQ(master_
                .Send(UpdateWeights(absl::StrCat(R"([{"role":")", long_role,
                                                 R"(","weight":2}])")))
                .status,
            400);
  EXPECT_EQ(Ask(UpdateWeights(R"([{"role":"a","weight":0}])")),
            "400 The weight of role 'a' is 0; it must be between 1e-06 and "
            "1e+09");
  EXPECT_EQ(master_.registry().asked(), 0);
}

TEST_F(RoleSettingsTest, RejectsInvalidQuotas) {
  TestAgent agent(master_, "10.0.0.2");
  agent.Register("cpus:2;mem:1024");
  const int asked = master_.registry().asked();
  const std::string long_name(kMaxQuotaResourceBytes + 1, 'a');
  for (const std::string& bad : std::vector<std::string>{
           R"("role":"*","limits":{"cpus":{"value":1}})",
           R"("role":"a/b","limits":{"cpus":{"value":1}})",
           R"("role":"..","limits":{"cpus":{"value":1}})",
           R"("role":"a","limits":{"cpus":{"value":-1}})",
           R"("role":"a","limits":{"cpus":{"value":"NaN"}})",
           R"("role":"a","limits":{"cpus":{"value":"Infinity"}})",
           R"("role":"a","limits":{"cpus":{"value":1e12}})",
           R"("role":"a","limits":{"":{"value":1}})",
           absl::StrCat(R"("role":"a","limits":{")", long_name,
                        R"(":{"value":1}})"),
           R"("role":"a","guarantees":{"cpus":{"value":2}},)"
           R"("limits":{"cpus":{"value":1}})",
           R"("role":"good")", R"("limits":{"cpus":{"value":1}})"}) {
    const std::string configs = absl::StrCat(
        R"([{"role":"good","limits":{"cpus":{"value":1}}},{)", bad, "}]");
    // Not for the cluster's state.
    EXPECT_EQ(master_.Send(UpdateQuota(configs, true)).status, 400) << bad;
  }
  std::string limits;
  for (int i = 0; i <= kMaxQuotaResources; ++i) {
    absl::StrAppend(&limits, i == 0 ? "" : ",", "\"r", i, R"(":{"value":1})");
  }
  EXPECT_EQ(Ask(UpdateQuota(
                absl::StrCat(R"([{"role":"a","limits":{)", limits, "}}]"))),
            "400 The quota of role 'a' names more than 16 resources");
  EXPECT_EQ(master_.registry().asked(), asked);
}

TEST_F(RoleSettingsTest, GuaranteesNoMoreThanThereIs) {
  TestAgent agent(master_, "10.0.0.2");
  agent.Register("cpus:2;mem:1024");
  EXPECT_EQ(Ask(UpdateQuota(kQuota)), "200 ");
  const std::string two = R"([{"role":"b","guarantees":{"cpus":{"value":2}}}])";
  EXPECT_EQ(Ask(UpdateQuota(two)),
            "400 All roles together would be guaranteed 3 of 'cpus', and the "
            "agents have 2: lower a guarantee, add agents, or say 'force'");
  const std::string old_form =
      R"({"role":"b","guarantee":[{"name":"cpus","type":"SCALAR",)"
      R"("scalar":{"value":2}}])";
  EXPECT_EQ(master_.Post("/quota", absl::StrCat(old_form, "}")).status, 409);
  EXPECT_EQ(master_.Post("/quota", absl::StrCat(old_form, R"(,"force":true})"))
                .status,
            200);
  // Guarantees that were already too high do not block a request for less.
  EXPECT_EQ(
      Ask(UpdateQuota(R"([{"role":"b","guarantees":{"cpus":{"value":1.5}}}])")),
      "200 ");
}

TEST_F(RoleSettingsTest, TheOlderCalls) {
  TestAgent agent(master_, "10.0.0.2");
  agent.Register("cpus:2;mem:1024");
  const std::string request =
      R"({"role":"a","guarantee":[{"name":"cpus","type":"SCALAR",)"
      R"("scalar":{"value":1}}]})";
  const http::Request set = Call(absl::StrCat(
      R"({"type":"SET_QUOTA","set_quota":{"quota_request":)", request, "}}"));
  const http::Request remove =
      Call(R"({"type":"REMOVE_QUOTA","remove_quota":{"role":"a"}})");
  EXPECT_EQ(Ask(remove), "400 Role 'a' has no quota");
  EXPECT_EQ(Ask(set), "200 ");
  ASSERT_EQ(registry().quotas().at("a").limits_size(), 1);
  EXPECT_EQ(registry().quotas().at("a").limits(0).thousandths(), 1000);
  EXPECT_EQ(master_.Send(set).status, 400);
  EXPECT_EQ(Ask(remove), "200 ");
  EXPECT_TRUE(registry().quotas().empty());
}

TEST_F(RoleSettingsTest, OverPlainHttp) {
  TestAgent agent(master_, "10.0.0.2");
  agent.Register("cpus:2;mem:1024");
  const auto send = [&](const std::string& method, const std::string& target,
                        const std::string& body = "") {
    return master_.Send({.method = method, .target = target, .body = body});
  };
  EXPECT_EQ(send("PUT", "/weights", R"([{"role":"a","weight":2}])").status,
            200);
  EXPECT_EQ(registry().weights().at("a"), 2);
  for (const char* bad : {"", "{", "{}", "[{}]", R"([{"role":"a"}])"}) {
    EXPECT_EQ(send("PUT", "/weights", bad).status, 400) << bad;
    EXPECT_EQ(send("POST", "/quota", bad).status, 400) << bad;
  }
  EXPECT_EQ(send("POST", "/weights").headers.Get("Allow"), "GET, PUT");
  EXPECT_EQ(send("PUT", "/quota").headers.Get("Allow"), "GET, POST");
  ASSERT_EQ(Ask(UpdateQuota(kQuota)), "200 ");
  EXPECT_EQ(Outcome(send("DELETE", "/quota/a/b")),
            "400 Role 'a/b' has no quota");
  EXPECT_EQ(send("DELETE", "/master/quota/role1/").status, 200);
  EXPECT_TRUE(registry().quotas().empty());
  master_.leadership_state().phase = LeadershipState::Phase::kFollowing;
  master_.leadership_state().leader->mutable_address()->set_ip("10.0.0.9");
  EXPECT_EQ(send("DELETE", "/quota/a").status, 307);
}

// Resources that were offered under the old weights are allocated again.
TEST_F(RoleSettingsTest, AChangeTakesOffersBack) {
  TestAgent agent(master_, "10.0.0.2");
  agent.Register("cpus:2;mem:1024");
  TestFramework framework(master_);
  framework.Subscribe();
  const std::vector<mesos::v1::Offer> offers = framework.TakeOffers();
  ASSERT_EQ(offers.size(), 1u);
  EXPECT_EQ(Ask(UpdateWeights(R"([{"role":"*","weight":2}])")), "200 ");
  const auto events = framework.Take();
  ASSERT_FALSE(events.empty());
  EXPECT_EQ(events[0].rescind().offer_id().value(), offers[0].id().value());
}

TEST_F(RoleSettingsTest, TheFlagCountsUntilAnOperatorHasDecided) {
  MasterOptions options;
  options.weights = *ParseWeights("a=2,b=3");
  Harness first(options);
  EXPECT_EQ(first.Get("/weights").body,
            R"([{"role":"a","weight":2.0},{"role":"b","weight":3.0}])");
  EXPECT_TRUE(first.registry().state().weights().empty());
  // The others are kept.
  first.Send(UpdateWeights(R"([{"role":"a","weight":1}])"));
  options.weights = *ParseWeights("c=7");
  Harness next(options, first.registry().state());
  EXPECT_EQ(next.Get("/weights").body, R"([{"role":"b","weight":3.0}])");
}

TEST(ParseWeights, AcceptsATrailingComma) {
  const auto weights = ParseWeights("a=2,");
  ASSERT_TRUE(weights.ok());
  EXPECT_EQ(*weights, *ParseWeights("a=2"));
}

TEST(ParseWeights, RejectsInvalidText) {
  for (const char* bad : {"", "a", "a=", "a=x", "=2", "a=0", "a=nan", "a=inf",
                          "a=1,a=2", "a=1=2", "/a=2"}) {
    EXPECT_FALSE(ParseWeights(bad).ok()) << bad;
  }
}

// A new leader with quotas, and agents that have yet to come back.
class QuotaRecoveryTest : public ::testing::Test {
 protected:
  static registry::RegistryState Registry(int agents, bool with_quota) {
    registry::RegistryState state;
    for (int i = 0; i < agents; ++i) {
      registry::Operation operation;
      mesos::v1::AgentInfo& info =
          *operation.mutable_admit_agent()->mutable_info();
      info.set_hostname("host");
      info.mutable_id()->set_value(absl::StrCat("S", i));
      EXPECT_TRUE(state.Apply(operation).ok());
    }
    registry::Operation operation;
    auto& quota = *operation.mutable_update_quotas()->add_quotas();
    quota.set_role("eng");
    quota.add_limits()->set_resource("cpus");
    quota.mutable_limits(0)->set_thousandths(9000);
    quota.add_guarantees()->set_resource("cpus");
    quota.mutable_guarantees(0)->set_thousandths(1000);
    EXPECT_TRUE(!with_quota || state.Apply(operation).ok());
    return state;
  }

  static void Return(TestAgent& agent, int i) {
    agent.info.mutable_id()->set_value(absl::StrCat("S", i));
    EXPECT_TRUE(ParseInto("cpus:1;mem:1024", &agent.info));
    agent.Reregister();
  }
  static bool ParseInto(const std::string& text, mesos::v1::AgentInfo* info) {
    auto resources = Resources::ParseText(text);
    if (resources.ok()) resources->ToProto(info->mutable_resources());
    return resources.ok();
  }
};

TEST_F(QuotaRecoveryTest, OffersWaitForFourFifthsOfTheAgents) {
  Harness master({}, Registry(5, true));
  TestFramework framework(master);
  framework.info.set_roles(0, "eng/ci");
  framework.Subscribe();
  std::vector<std::unique_ptr<TestAgent>> agents;
  for (int i = 0; i < 4; ++i) {
    master.Run(seconds(5));
    EXPECT_TRUE(framework.TakeOffers().empty()) << i;
    agents.push_back(
        std::make_unique<TestAgent>(master, absl::StrCat("10.0.1.", i)));
    Return(*agents.back(), i);
  }
  master.Run(seconds(2));
  EXPECT_EQ(framework.TakeOffers().size(), 4u);
}

TEST_F(QuotaRecoveryTest, ForTenMinutes) {
  Harness master({}, Registry(5, true));
  TestAgent agent(master, "10.0.1.0");
  Return(agent, 0);
  TestFramework framework(master);
  framework.info.set_roles(0, "eng/ci");
  framework.Subscribe();
  for (int i = 0; i < 9; ++i) {
    master.Run(minutes(1));
    agent.SendPong();
    EXPECT_TRUE(framework.TakeOffers().empty()) << i;
  }
  master.Run(seconds(61));
  EXPECT_EQ(framework.TakeOffers().size(), 1u);
}

TEST_F(QuotaRecoveryTest, UntilTheLastQuotaIsRemoved) {
  Harness master({}, Registry(5, true));
  TestAgent agent(master, "10.0.1.0");
  Return(agent, 0);
  TestFramework framework(master);
  framework.info.set_roles(0, "eng/ci");
  framework.Subscribe();
  master.Run(seconds(5));
  EXPECT_TRUE(framework.TakeOffers().empty());
  EXPECT_EQ(master.Send(UpdateQuota(R"([{"role":"eng"}])")).status, 200);
  master.Run(seconds(2));
  EXPECT_EQ(framework.TakeOffers().size(), 1u);
}

TEST_F(QuotaRecoveryTest, UntilTheLostAgentsAreMarkedGone) {
  Harness master({}, Registry(2, true));
  TestAgent agent(master, "10.0.1.0");
  Return(agent, 0);
  TestFramework framework(master);
  framework.info.set_roles(0, "eng");
  framework.Subscribe();
  master.Run(seconds(5));
  EXPECT_TRUE(framework.TakeOffers().empty());
  http::Request gone = UpdateQuota("[]");
  gone.body = R"({"type":"MARK_AGENT_GONE",
                  "mark_agent_gone":{"agent_id":{"value":"S1"}}})";
  EXPECT_EQ(master.Send(gone).status, 200);
  master.Run(seconds(2));
  EXPECT_EQ(framework.TakeOffers().size(), 1u);
}

TEST_F(QuotaRecoveryTest, OtherRolesGetAllButTheGuaranteesAtOnce) {
  Harness master({}, Registry(5, true));
  TestAgent first(master, "10.0.1.0");
  TestAgent second(master, "10.0.1.1");
  Return(first, 0);
  Return(second, 1);
  TestFramework framework(master);
  framework.Subscribe();
  master.Run(seconds(1));
  double cpus = 0;
  for (const mesos::v1::Offer& offer : framework.TakeOffers())
    cpus += Resources::FromProto(offer.resources())->Scalar("cpus");
  EXPECT_EQ(cpus, 1);
}

TEST_F(QuotaRecoveryTest, WithoutQuotasOffersDoNotWait) {
  Harness master({}, Registry(5, false));
  TestAgent agent(master, "10.0.1.0");
  Return(agent, 0);
  TestFramework framework(master);
  framework.Subscribe();
  master.Run(seconds(1));
  EXPECT_EQ(framework.TakeOffers().size(), 1u);
}

}  // namespace
}  // namespace quorate::master
