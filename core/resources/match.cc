#include "core/resources/match.h"

#include <algorithm>
#include <iterator>

#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resource_codec.h"

namespace quorate {
namespace {

using mesos::v1::Resource;

Amount Intersection(const Amount& a, const Amount& b) {
  Amount both;
  both.millis = std::min(a.millis, b.millis);
  for (const Range& x : a.ranges) {
    for (const Range& y : b.ranges) {
      const Range common = {std::max(x.first, y.first),
                            std::min(x.second, y.second)};
      if (common.first <= common.second) both.ranges.push_back(common);
    }
  }
  std::set_intersection(a.items.begin(), a.items.end(), b.items.begin(),
                        b.items.end(), std::back_inserter(both.items));
  return both;
}

// The arguments come from a Resources value, so they are valid.
Resources WithAmount(const Resource& resource, const Amount& amount) {
  if (amount.empty()) return {};
  Resources::Protos protos;
  *protos.Add() = *IdentityOf(resource);
  SetAmount(amount, protos[0]);
  return *Resources::FromProto(protos);
}

bool CanServe(Resource offered, const Resource& wanted) {
  offered.clear_reservations();
  return offered.name() == wanted.name() && offered.type() == wanted.type() &&
         HasPlainIdentity(offered);
}

// Returns the part of `wanted` that `available` lacks.
Amount TakePlain(const Resource& wanted, const Resources& available,
                 Resources* taken) {
  Resources::Protos candidates;
  (available - available.Unreserved()).ToProto(&candidates);
  available.Unreserved().ToProto(&candidates);
  Amount needed = *AmountOf(wanted);
  for (const Resource& candidate : candidates) {
    if (!CanServe(candidate, wanted)) continue;
    const Amount part = Intersection(needed, *AmountOf(candidate));
    needed.Subtract(part);
    *taken += WithAmount(candidate, part);
  }
  return needed;
}

}  // namespace

ResourceMatch MatchResources(const Resources& offered,
                             const Resources& wanted) {
  Resources::Protos requests;
  wanted.ToProto(&requests);
  ResourceMatch match;
  // Specific requests come first, so that plain ones do not use up their part.
  for (const Resource& request : requests) {
    if (HasPlainIdentity(request)) continue;
    const Resources exact = WithAmount(request, *AmountOf(request));
    (offered.Contains(match.taken + exact) ? match.taken : match.missing) +=
        exact;
  }
  for (const Resource& request : requests) {
    if (!HasPlainIdentity(request)) continue;
    match.missing += WithAmount(
        request, TakePlain(request, offered - match.taken, &match.taken));
  }
  return match;
}

}  // namespace quorate
