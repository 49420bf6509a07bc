// Decides which resources are offered to which framework. The allocator is
// pure: it takes the time, the agents' resources, the current allocations and
// the frameworks' demands, and returns grants.
//
//   Allocator allocator({.interval = 1s});
//   allocator.SetSupply({.agent_id = "a1", .available = free, .total = total});
//   allocator.Refuse("f1", "*", "a1", offered, 5s, now);
//   for (const Grant& grant : allocator.Run(demands, now)) ...
//
// Roles with unmet guarantees are served first, then all roles, in the order of
// their shares (share_tree.h). A grant holds all resources of an agent that are
// visible to the framework's role and that no quota forbids (quota_book.h).
//
// The cost of a run depends on what has changed, not on the cluster's size. An
// agent from which no framework could take more is examined again only when its
// supply is set, in the run after a partial grant, when one of its offer
// filters ends, or when a new demand appears. If a quota withheld some of it,
// it is also examined when a quota has more room, at most once per interval.
// This misses nothing, because grants and filters only reduce what can be
// offered.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_ALLOCATOR_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_ALLOCATOR_H_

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
#include "core/master/allocator/demand.h"
#include "core/master/allocator/holdings.h"
#include "core/master/allocator/offer_filters.h"
#include "core/master/allocator/quota.h"
#include "core/master/allocator/quota_book.h"
#include "core/master/allocator/scalar_vector.h"
#include "core/master/allocator/share_tree.h"
#include "core/resources/resources.h"
#include "io/clock.h"

namespace quorate::allocator {

// One agent, without allocation marks.
struct Supply {
  std::string agent_id;
  Resources available;  // The resources that can be granted.
  // An agent with GPUs is offered only to GPU-aware frameworks.
  bool has_gpus = false;
  // Shares are fractions of the sum of all agents' totals.
  Resources total;
  Holdings held;
  // True if the agent is in another region than the masters.
  bool is_remote = false;
};

// Like Supply, for a caller that keeps `total` and `held` itself.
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

// Converts `refuse_seconds` of v1 Filters. A negative value or NaN means the
// default, and the maximum is a year.
io::Duration FilterDuration(double seconds);

class Allocator {
 public:
  struct Options {
    // The time between regular runs. A filter lasts beyond the next run.
    io::Duration interval = std::chrono::seconds(1);
    Minimums minimums = DefaultMinimums();
  };
  explicit Allocator(Options options) : options_(std::move(options)) {}
  Allocator(const Allocator&) = delete;
  Allocator& operator=(const Allocator&) = delete;

  // `weight` must be positive; the default is 1. A role of weight 2 is entitled
  // to twice as much as its siblings.
  void SetWeight(const std::string& role, double weight) {
    tree_.SetWeight(role, weight);
  }
  // Sets the quota of a top-level role. An empty quota removes it.
  void SetQuota(const std::string& role, const Quota& quota) {
    quotas_.SetQuota(role, quota);
  }
  // Returns what counts against the quota of a top-level role: the allocations
  // and reservations of the role and its descendants.
  Scalars Consumption(const std::string& role) const {
    return quotas_.Consumption(role).ToScalars();
  }

  // Sets the agent's resources. Grants reduce them until they are set again.
  void SetSupply(const Supply& supply);
  void SetSupplyFrom(SupplyRef supply);
  // Stops offering the agent. Its offer filters remain.
  void RemoveSupply(const std::string& agent_id);

  // Adds an offer filter: `refused`, or any subset of it, is not offered from
  // this agent to the framework in this role for `seconds`. As in v1 Filters, a
  // negative value or NaN means the default, 0 means no filter, and the maximum
  // is a year.
  void Refuse(const std::string& framework_id, const std::string& role,
              const std::string& agent_id, const Resources& refused,
              double seconds, io::Instant now);

  // Removes the framework's offer filters in that role.
  void Revive(const std::string& framework_id, const std::string& role);
  void ForgetFramework(const std::string& framework_id) {
    KeepRoles(framework_id, {});
  }
  // Forgets the framework's state in all other roles, except its allocations.
  void KeepRoles(const std::string& framework_id,
                 const std::set<std::string>& roles);
  void ForgetAgent(const std::string& agent_id);

  // `demands` must contain every current demand exactly once.
  std::vector<Grant> Run(const std::vector<Demand>& demands, io::Instant now);

  // Returns the first reason why the demand gets no offer from the agent.
  // `offered` is the agent's resources in offers to other frameworks, which may
  // be returned.
  Verdict Explain(const Demand& demand, const std::string& agent_id,
                  const Resources& offered) const;

  // Returns the total number of offer filters.
  size_t refusals() const { return filters_; }
  // When Run next has a filter to drop. Requires refusals() > 0.
  io::Instant next_filter_end() const { return ends_.begin()->first; }
  // Counts the offer filters of each role that has a demand or a filter.
  std::map<std::string, size_t> FiltersByRole() const;
  // The number of pairs of framework and role that the allocator tracks.
  size_t takers() const { return takers_.size() - free_takers_.size(); }

 private:
  enum class Stage { kGuarantees, kAll };

  // A framework in one role, identified by its index in takers_.
  struct Taker {
    std::string framework_id;
    std::string role;
    Demand demand;  // The demand from the last run that had one.
    // True if the taker has had a demand or a filter since it was last
    // forgotten.
    bool is_known = false;
    size_t held_agents = 0;
    ShareTree::Node node;
  };
  // A taker's allocation on one agent.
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
    uint64_t number;  // Older agents have lower numbers.
    bool has_supply = false;
    bool has_gpus = false;
    bool is_remote = false;
    bool has_reservations = false;  // True if `left` has reservations.
    bool has_refinements = false;
    bool is_touched = false;
    bool is_withheld = false;
    bool is_open = false;
    Resources left;
    ScalarVector all;   // All scalars of `left`.
    ScalarVector free;  // The unreserved scalars of `left`.
    ScalarVector total;
    std::map<std::string, ScalarVector> reserved;  // By top-level role.
    std::vector<Held> held;                        // By taker.
    OfferFilters filters;
    // The entry in ends_, if the agent has filters.
    std::optional<Ends::iterator> end;
  };
  // The resources that some roles may get from the agent being served, and the
  // takers that filter them.
  struct View {
    const Resources* offer;  // The agent's `left`, or `part`.
    Resources part;
    ScalarVector amounts;
    // A taker filters the offer if refused_by[taker] == serial. Each view has a
    // unique serial.
    uint64_t serial = 0;
    std::vector<uint64_t> refused_by;
    size_t refusing;
  };

  Agent& AgentOf(const std::string& agent_id);
  Taker& TakerOf(absl::string_view framework_id, absl::string_view role);
  void DropIfUnknown(Taker& taker);
  // Makes the next run examine the agent.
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
  // Returns why the demand is excluded from the agent regardless of its free
  // resources, or kEligible.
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
  // A view is valid until the next grant.
  View& NewView(Agent& agent, const Resources* offer,
                const ScalarVector& amounts);
  View& ViewOf(const std::string& role, Agent& agent, bool refinements);
  bool IsUseful(const View& view, const std::string& role, Stage stage) const;
  // Cuts an offer down to a quota's room. Returns nothing if the rest is not
  // worth offering.
  Resources Cut(const std::string& role, const Resources& whole,
                const Scalars& room) const;
  Resources Take(Agent& agent, Taker& taker, const View& view);

  const Options options_;
  ShareTree tree_;
  QuotaBook quotas_;

  // The agents that have a supply or offer filters.
  absl::flat_hash_map<std::string, std::unique_ptr<Agent>> agents_;
  uint64_t next_agent_ = 0;
  std::vector<Agent*> touched_;
  // The agents that were partly granted in this run and have resources left.
  std::vector<Agent*> partly_granted_;
  // The agents that have had resources left since the last new demand.
  std::vector<Agent*> open_;
  // The agents from which a quota has withheld resources.
  std::vector<Agent*> withheld_;
  // True if a quota has gained room since withheld_ was last examined.
  bool quotas_have_grown_ = false;
  io::Instant next_look_;  // withheld_ is not examined before this time.
  Ends ends_;  // The next filter expiry of each agent that has filters.
  size_t filters_ = 0;

  // A null element is a free index.
  std::vector<std::unique_ptr<Taker>> takers_;
  std::vector<uint32_t> free_takers_;
  std::vector<char> is_in_line_;  // By taker.
  using Roles = std::map<std::string, uint32_t, std::less<>>;
  absl::flat_hash_map<std::string, Roles> takers_by_framework_;

  // The demands of the last run, and their takers.
  std::vector<Demand> demands_;
  std::vector<uint32_t> line_;
  bool line_is_old_ = false;
  bool any_own_minimums_ = false;  // True if any demand has its own minimums.

  std::deque<View> views_;  // The first `used_views_` elements are current.
  size_t used_views_ = 0;
  uint64_t view_serial_ = 0;
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_ALLOCATOR_H_
