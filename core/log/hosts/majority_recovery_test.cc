// What `mesos recover` decides when the masters have two histories. A has one,
// and B and C have the other.

#include "core/log/hosts/majority_recovery.h"

#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

namespace quorate::log_tool {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr char kA[] = "10.0.0.1";
constexpr char kB[] = "10.0.0.2";
constexpr char kC[] = "10.0.0.3";
constexpr int64_t kForkTime = 1000;

// Its operator reads the question, and declines.
class SurveyedHost final : public RecoveringHost {
 public:
  explicit SurveyedHost(LogView view) : view_(std::move(view)) {}

  absl::StatusOr<Views> Survey() override { return Views{{"the log", view_}}; }
  absl::StatusOr<std::vector<std::string>> LeadersOfAgents() override {
    return std::vector<std::string>();
  }
  absl::Status Confirm(const std::string& consequences) override {
    return absl::CancelledError("asks: " + consequences);
  }
  absl::Status Perform(const RecoveryStep&) override {
    return absl::InternalError("it acts without asking");
  }
  void Pause(io::Duration) override {}

 private:
  const LogView view_;
};

// A member whose history has that many changes since the fork.
log::LogStatusProto Member(const std::string& ip, uint64_t changes,
                           uint64_t length) {
  const bool is_a = ip == kA;
  log::LogStatusProto status;
  status.set_member_id(ip);
  status.set_cluster_id("cluster");
  status.set_status(log::ACTIVE);
  status.set_learned_upto(length);
  for (const std::string member : {kA, kB, kC}) {
    status.mutable_config()->add_members()->set_id(member);
    if (is_a != (member == kA)) status.add_forks(member + ":5050");
  }
  const auto add_mark = [&](uint64_t position, uint64_t process, uint64_t count,
                            const char* request) {
    log::Usage::Mark& mark = *status.mutable_usage()->add_marks();
    mark.set_position(position);
    mark.set_changed_at(position);
    mark.set_process(process);
    mark.set_changes(count);
    mark.set_time(kForkTime + (is_a ? 1 : 20));
    mark.set_request(request);
  };
  if (changes > 0)
    add_mark(20, is_a ? 2 : 3, 1 + changes, is_a ? "PUT /a" : "PUT /b");
  add_mark(10, 1, 1, "PUT /shared");
  return status;
}

std::string Recover(const std::string& ip,
                    const std::vector<log::LogStatusProto>& members) {
  LogView view;
  for (const auto& member : members) view.answers[member.member_id()] = member;
  SurveyedHost host(view);
  return std::string(RecoverLogs(host, ip).status().message());
}

TEST(RecoverLogs, PrefersChangesToLengthAndNamesWhatIsLost) {
  const std::vector members = {Member(kA, 3, 30), Member(kB, 2, 90)};
  EXPECT_THAT(Recover(kB, members), HasSubstr("10.0.0.1 has newer data"));
  EXPECT_THAT(Recover(kA, members),
              AllOf(HasSubstr("asks: "), HasSubstr("has 1 of 3 members"),
                    HasSubstr("there, only it has 2 changes by users (PUT /b"),
                    HasSubstr("here, only it has 3 changes by users (PUT /a")));
}

TEST(RecoverLogs, DoesNotReturnToAHistoryWhoseLossWasAccepted) {
  std::vector members = {Member(kA, 3, 90), Member(kB, 2, 30)};
  members[1].mutable_usage()->set_accepted_before(kForkTime + 10);
  EXPECT_THAT(Recover(kA, members), HasSubstr("10.0.0.2 has newer data"));
  EXPECT_THAT(Recover(kB, members), HasSubstr("asks: "));
}

TEST(RecoverLogs, LetsTheOperatorChooseIfBothHistoriesHaveChanges) {
  std::vector members = {Member(kA, 1, 30), Member(kB, 2, 30),
                         Member(kC, 2, 30)};
  for (const int i : {1, 2}) {
    members[i].set_leader(kB);
    members[i].set_leader_address("10.0.0.2:5050");
    members[i].set_missing_changes("it lacks a change");
  }
  EXPECT_THAT(
      Recover(kA, members),
      AllOf(HasSubstr("To keep that history, run 'mesos recover' there"),
            HasSubstr("To keep this one, switch the other masters off")));
  EXPECT_THAT(
      Recover(kB, members),
      AllOf(HasSubstr("asks: "), HasSubstr("was reverted"),
            HasSubstr("there, only it has 1 change by a user (PUT /a")));
  // This is what A finds once the others are off.
  EXPECT_THAT(Recover(kA, {members[0]}), HasSubstr("has 1 of 3 members"));
}

TEST(RecoverLogs, NamesTheChangesOfTheCopyThatItSetsAside) {
  std::vector members = {Member(kA, 1, 30), Member(kB, 2, 30),
                         Member(kC, 2, 30)};
  members[1].set_leader(kB);
  EXPECT_THAT(Recover(kA, members),
              AllOf(HasSubstr("sets its outdated copy aside"),
                    HasSubstr("here, only it has 1 change by a user (PUT /a")));
}

}  // namespace
}  // namespace quorate::log_tool
