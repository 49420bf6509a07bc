// Bounded exhaustive exploration of the real Acceptor and Proposer: every
// order of deliveries, losses, duplicates, candidacies, crashes and damage
// within the bounds, each reachable state once.
//
// What makes the space small enough, and why nothing is lost by it:
//
// * Messages are a set. A message may arrive at any time, repeatedly, or never,
//   so loss, duplication and reordering need no steps of their own. One that
//   can have no effect any more is taken out of the set.
// * A REJECT is not delivered. It could only depose a proposer, and a deposed
//   proposer behaves like one that receives no more messages.
// * A learned entry is sent to all replicas in one message that is never lost.
//   That message also answers a fetch.
// * A candidate's promise to itself is part of its first step: no other replica
//   sees the ballot before that.
// * What a step writes is durable at its end. That no answer overtakes the
//   disk is the business of other tests; a crash here takes away the proposer
//   and what was only learned.
// * Replicas are interchangeable at first: the rounds are given out so that a
//   new candidate is always the first one in the alphabet.
//
// A replica's state is interned: the machines run once for each pair of a
// replica's state and an input, and the exploration itself is over numbers.

#ifndef QUORATE_CORE_LOG_TESTING_EXPLORE_H_
#define QUORATE_CORE_LOG_TESTING_EXPLORE_H_

#include <cstdint>
#include <string>
#include <vector>

namespace quorate::log::testing {

struct Bounds {
  // Each letter names a replica: first the members, then the learners.
  std::string members = "ABC";
  std::string learners;
  // If 0, nothing is written yet. Otherwise the first member leads with that
  // round, was elected by itself and the last member, and its LEADER entry, at
  // position 1, is learned by all.
  uint64_t led_round = 0;
  // No entry is written above this position.
  uint64_t last_position = 2;
  // Each round up to this one is used by one proposer.
  uint64_t rounds = 3;
  int appends = 0;
  // A set of members that a leader may propose once.
  std::string configuration;
  int crashes = 0;
  // A wipe loses a replica's disk and the replica with it. The learners
  // represent the newly formatted replacements.
  int wipes = 0;
  // A damage makes a vote's record unreadable, or erases all trace of it.
  int damages = 0;
  // A truncation makes a replica drop its learned entries below a base.
  int truncations = 0;
  // If set, a replica answers NOT_READY after a crash until it may vote again.
  bool handshake = false;
  uint64_t max_states = 1000000;
};

struct Exploration {
  uint64_t states = 0;
  uint64_t steps = 0;
  uint64_t machine_steps = 0;  // The steps that ran a state machine.
  // No state within the bounds was left out.
  bool complete = false;
  // Empty if all properties hold. Otherwise this describes the violation, and
  // `trace` is the shortest path to it.
  std::string violation;
  std::vector<std::string> trace;
};

// Breadth first. The properties, at each state:
// * a ballot proposes one value at a position;
// * at a position one value is chosen (by the votes of a quorum of the
//   position's configuration), and what is learned is that one;
// * once a value is chosen, each higher ballot proposes the same;
// * a replica's promise never decreases.
Exploration Explore(const Bounds& bounds);

}  // namespace quorate::log::testing

#endif  // QUORATE_CORE_LOG_TESTING_EXPLORE_H_
