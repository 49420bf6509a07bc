#include "core/scheduler/roles.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"

namespace quorate::scheduler {
namespace {

// Answers as a master that refuses `denied`. Returns the number of calls.
int Negotiate(Roles& roles, const Roles::Set& denied) {
  int calls = 0;
  while (const auto wanted = roles.NextUpdate()) {
    absl::Status answer;
    for (const std::string& role : denied) {
      if (wanted->contains(role)) answer = absl::PermissionDeniedError(role);
    }
    roles.OnAnswer(answer);
    if (++calls == 1000) break;
  }
  return calls;
}

TEST(Roles, OneRefusedRoleAmongManyIsFoundInFewCalls) {
  Roles roles("*");
  for (int i = 0; i < 200; ++i) roles.Want(absl::StrCat("r", i));
  EXPECT_LT(Negotiate(roles, {"r77"}), 20);
  for (int i = 0; i < 200; ++i) {
    EXPECT_EQ(roles.IsGranted(absl::StrCat("r", i)), i != 77);
  }
  EXPECT_EQ(roles.refused().at("r77"), "r77");
  roles.Want("r77");
  EXPECT_EQ(Negotiate(roles, {}), 1);
  EXPECT_TRUE(roles.refused().empty());
}

TEST(Roles, ANewRoleIsNotBlamedForOneThatWasRevoked) {
  Roles roles("*");
  roles.Want("old");
  Negotiate(roles, {});
  roles.Want("new");
  Negotiate(roles, {"old"});
  EXPECT_TRUE(roles.IsGranted("new"));
  EXPECT_EQ(roles.refused().size(), 1u);
  EXPECT_TRUE(roles.refused().contains("old"));
}

TEST(Roles, NegotiationEndsIfTheBaseRoleWasRevoked) {
  Roles roles("*");
  roles.Want("a");
  roles.Want("b");
  EXPECT_LT(Negotiate(roles, {"*"}), 10);
  EXPECT_EQ(roles.refused().size(), 2u);
}

TEST(Roles, ABusyMasterAndANewSubscriptionAreAskedAgain) {
  Roles roles("*");
  roles.Want("a");
  const Roles::Set both = {"*", "a"};
  EXPECT_EQ(roles.NextUpdate(), both);
  EXPECT_FALSE(roles.NextUpdate());
  roles.OnAnswer(absl::UnavailableError("busy"));
  EXPECT_EQ(Negotiate(roles, {}), 1);
  roles.OnSubscribed();
  EXPECT_FALSE(roles.IsGranted("a"));
  EXPECT_EQ(roles.NextUpdate(), both);
}

}  // namespace
}  // namespace quorate::scheduler
