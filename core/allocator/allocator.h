// Who is offered what. Pure: it is told the time, what there is, who holds it
// and who wants more, and answers with grants.
//
//   Allocator allocator({.interval = 1s});
//   allocator.SetSupply({.agent_id = "a1", .available = free, .total = total});
//   allocator.Refuse("f1", "*", "a1", offered, 5s, now);
//   for (const Grant& grant : allocator.Run(demands, now)) ...
//
// Roles whose guarantees are not met are served first, then all; each time the
// one that is due by its share (share_tree.h). A grant holds all of an agent
// that its taker may have: what it can see, and what no quota forbids
// (quota_book.h).
//
// A run costs what has changed, not what there is: an agent that nobody could
// take more of is looked at again when its supply is set, in the run after a
// part of it was granted, when a refusal of it ends, when somebody new is in
// line, or, if a quota kept something of it from somebody, when a quota has
// more room; for that at most once per interval. That leaves nothing out: what
// is granted or refused only takes away from what others may have.

#ifndef QUORATE_CORE_ALLOCATOR_ALLOCATOR_H_
#define QUORATE_CORE_ALLOCATOR_ALLOCATOR_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/allocator/demand.h"
#include "core/allocator/holdings.h"
#include "core/allocator/quota.h"
#include "core/allocator/quota_book.h"
#include "core/allocator/offer_filters.h"
#include "core/allocator/scalar_vector.h"
#include "core/allocator/share_tree.h"
#include "core/resources/resources.h"
#include "io/clock.h"

namespace quorate::allocator {

// One agent, without allocation marks.
struct Supply {
  std::string agent_id;
  Resources available;  // To be granted.
  // Kept for frameworks that know what to do with GPUs.
  bool has_gpus = false;
  // Shares are parts of the sum of these.
  Resources total;
  Holdings held;
  // In another region than the masters.
  bool is_remote = false;
};

// The same, for a caller that keeps `total` and `held` itself.
struct SupplyRef {
  const std::string& agent_id;
  Resources available;
  bool has_gpus;
  const Resources& total;
  const Holdings& held;
  bool is_remote;
};

struct Grant {
  std::string framework_id;
  std::string role;
  std::string agent_id;
  Resources resources;  // Without allocation marks.
};

// `seconds` as in v1 Filters: negative or NaN means the default; at most a
// year.
io::Duration FilterDuration(double seconds);

class Allocator {
 public:
  struct Options {
    // Between regular runs. A refusal outlives the next one.
    io::Duration interval = std::chrono::seconds(1);
    Minimums minimums = DefaultMinimums();
  };
  explicit Allocator(Options options) : options_(std::move(options)) {}
  Allocator(const Allocator&) = delete;
  Allocator& operator=(const Allocator&) = delete;

  // Above 0; 1 is the default. A role of weight 2 is due twice as much as its
  // siblings.
  void SetWeight(const std::string& role, double weight) {
    tree_.SetWeight(role, weight);
  }
  // Of a top-level role. An empty one removes it.
  void SetQuota(const std::string& role, const Quota& quota) {
    quotas_.SetQuota(role, quota);
  }
  // What counts against the quota of a top-level role: what it and the roles
  // below it are allocated, and what is reserved to them.
  Scalars Consumption(const std::string& role) const {
    return quotas_.Consumption(role).ToScalars();
  }

  // What there is of the agent from now on. A grant changes that until it is
  // set again.
  void SetSupply(const Supply& supply);
  void SetSupplyFrom(SupplyRef supply);
  // The agent is not there any more. Refusals of it stay.
  void RemoveSupply(const std::string& agent_id);

  // The framework does not want these resources, or a part of them, in this
  // role from this agent for a while. `seconds` as in v1 Filters: negative or
  // NaN means the default, 0 not at all; at most a year.
  void Refuse(const std::string& framework_id, const std::string& role,
              const std::string& agent_id, const Resources& refused,
              double seconds, io::Instant now);

  // Forget refusals.
  void Revive(const std::string& framework_id, const std::string& role);
  void ForgetFramework(const std::string& framework_id) {
    KeepRoles(framework_id, {});
  }
  // All that is known of the framework in other roles, but for what it holds.
  void KeepRoles(const std::string& framework_id,
                 const std::set<std::string>& roles);
  void ForgetAgent(const std::string& agent_id);

  // `demands` are all that there are, each once.
  std::vector<Grant> Run(const std::vector<Demand>& demands, io::Instant now);

  // The first obstacle between a demand and an agent. `offered` is what the
  // agent has in offers to others, which may come back.
  Verdict Explain(const Demand& demand, const std::string& agent_id,
                  const Resources& offered) const;

  size_t refusals() const { return refusals_; }
  // For each role that is in line or refuses something.
  std::map<std::string, size_t> FiltersByRole() const;
  // Frameworks, once for each role that is not forgotten.
  size_t takers() const { return takers_.size() - free_takers_.size(); }

 private:
  enum class Stage { kGuarantees, kAll };

  // A framework in a role. Others know it by its index in takers_.
  struct Taker {
    std::string framework_id;
    std::string role;
    Demand demand;  // As of the last time that it was in line.
    // In line or refusing at some time, and not forgotten since.
    bool is_known = false;
    size_t held_agents = 0;
    ShareTree::Node node;
  };
  // What a taker has of one agent.
  struct Held {
    uint32_t taker;
    ScalarVector all;
    ScalarVector unreserved;

    friend bool operator==(const Held&, const Held&) = default;
  };
  struct Agent;
  using Ends = std::multimap<io::Instant, Agent*>;
  struct Agent {
    std::string id;
    uint64_t number;  // Older ones have lower numbers.
    bool has_supply = false;
    bool has_gpus = false;
    bool is_remote = false;
    bool has_reservations = false;  // In `left`.
    bool has_refinements = false;
    bool is_touched = false;
    bool is_withheld = false;
    bool is_open = false;
    Resources left;
    ScalarVector all;   // The scalars of that,
    ScalarVector free;  // and of what is unreserved.
    ScalarVector total;
    std::map<std::string, ScalarVector> reserved;  // By top-level role.
    std::vector<Held> held;                        // By taker.
    OfferFilters refusals;
    std::optional<Ends::iterator> end;  // Of these, if there are any.
  };
  // What some roles may have of the agent that is being served, and who refuses
  // that.
  struct View {
    const Resources* offer;  // The agent's `left`, or `part`.
    Resources part;
    ScalarVector amounts;
    // refused_by[taker] == serial: no other view has the same.
    uint64_t serial = 0;
    std::vector<uint64_t> refused_by;
    size_t refusing;
  };

  Agent& AgentOf(const std::string& agent_id);
  Taker& TakerOf(absl::string_view framework_id, absl::string_view role);
  void DropIfUnknown(Taker& taker);
  // The next run looks at it.
  void Touch(Agent& agent);
  void Withhold(Agent& agent);

  void SetLeft(Agent& agent, Resources left);
  void SetTotal(Agent& agent, const Resources& total);
  void SetHeld(Agent& agent, const Holdings& holdings);

  template <typename Edit>
  bool EditFilters(Agent& agent, const Edit& edit);
  void ForgetFilters(const Taker& taker);
  void DropExpired(io::Instant now);

  void UpdateLine(const std::vector<Demand>& demands);
  void TouchWithheld(io::Instant now);
  void CloseTouched();

  // Whether these amounts could satisfy any demand, or this one.
  bool IsWorthOffering(const ScalarVector& amounts) const;
  bool Satisfies(const ScalarVector& amounts, const Demand& demand) const;
  // kEligible, or why the demand gets nothing of this agent, whatever is free.
  static Verdict::Reason Exclusion(const Demand& demand, const Agent& agent);
  Verdict ExplainFree(const Demand& demand, const Agent& agent,
                      const Resources& free, bool with_quotas) const;

  void Serve(Agent& agent, Stage stage, std::vector<Grant>* grants);
  // These return whether something was granted.
  bool ServeNext(Agent& agent, Stage stage, std::vector<Grant>* grants);
  bool ServeRole(const ShareTree::Node& role, Agent& agent, Stage stage,
                 std::vector<Grant>* grants);
  bool ServeFrameworks(const ShareTree::Node& frameworks, Agent& agent,
                       Stage stage, std::vector<Grant>* grants);
  // Good until something is granted.
  View& NewView(Agent& agent, const Resources* offer,
                const ScalarVector& amounts);
  View& ViewOf(const std::string& role, Agent& agent, bool refinements);
  bool IsUseful(const View& view, const std::string& role, Stage stage) const;
  // What a quota leaves of an offer; empty if that is of no use.
  Resources Cut(const std::string& role, const Resources& whole,
                const Scalars& room) const;
  Resources Take(Agent& agent, Taker& taker, const View& view);

  const Options options_;
  ShareTree tree_;
  QuotaBook quotas_;

  // With a supply or with refusals.
  absl::flat_hash_map<std::string, std::unique_ptr<Agent>> agents_;
  uint64_t next_agent_ = 0;
  std::vector<Agent*> touched_;
  // Of which a part was granted in this run, and something is left.
  std::vector<Agent*> partly_granted_;
  // Of which something was left, at some time since somebody new came.
  std::vector<Agent*> open_;
  // Of which a quota kept something from somebody.
  std::vector<Agent*> withheld_;
  bool quotas_have_grown_ = false;  // Since these were looked at.
  io::Instant next_look_;           // Not before.
  Ends ends_;                       // One for each agent with refusals.
  size_t refusals_ = 0;

  std::vector<std::unique_ptr<Taker>> takers_;  // Null: free.
  std::vector<uint32_t> free_takers_;
  std::vector<char> is_in_line_;  // By taker.
  using Roles = std::map<std::string, uint32_t, std::less<>>;
  absl::flat_hash_map<std::string, Roles> takers_by_framework_;

  // As of the last run.
  std::vector<Demand> demands_;
  std::vector<uint32_t> line_;
  bool line_is_old_ = false;
  bool any_own_minimums_ = false;  // Among the demands.

  std::deque<View> views_;  // The first `used_views_` are those of now.
  size_t used_views_ = 0;
  uint64_t view_serial_ = 0;
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_ALLOCATOR_ALLOCATOR_H_
