// GET /why?framework=ID_OR_NAME[&role=ROLE]: why a framework gets no offers.

#ifndef QUORATE_CORE_MASTER_OFFERS_WHY_H_
#define QUORATE_CORE_MASTER_OFFERS_WHY_H_

namespace quorate::master {

struct Context;
class Dispatch;
class Offers;

// `context` and `offers` outlive all requests.
void AddWhyRoute(Dispatch& dispatch, Context& context, Offers& offers);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_WHY_H_
