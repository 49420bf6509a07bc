#include "core/marathon/engine/context/inquiry.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::marathon {
namespace {

// Such a question starts nothing and follows from no stored decision, so it
// need not wait for the store. An empty one asks whether the agent answers.
bool OnlyObserves(const volumes::Question& question) {
  return question.has_sockets_of() || !question.routes_to().empty() ||
         question.ByteSizeLong() == 0;
}

}  // namespace

Inquiries::Inquiries(Context& context, CallQueue& calls)
    : clock_(context.clock), calls_(calls), id_prefix_(context.random.Uuid()) {}

bool Inquiries::can_ask() const { return calls_.subscribed(); }

void Inquiries::OnAnswer(const std::string& agent_id,
                         const volumes::Answer& answer) {
  if (answering_.size() >= AgentTable::kMaxAgents) answering_.clear();
  answering_.insert(agent_id);
  const auto found = open_.find(answer.id());
  if (found != open_.end() && found->second->agent_id_ == agent_id)
    found->second->Take(answer);
}

Inquiry::Inquiry(Inquiries& all, std::string agent_id,
                 volumes::Question question, Options options)
    : all_(all),
      id_(absl::StrCat(all.id_prefix_, "-", all.next_number_++)),
      agent_id_(std::move(agent_id)),
      question_(std::move(question)),
      options_(std::move(options)),
      heard_at_(all.clock_.Now()) {
  all_.open_[id_] = this;
}

Inquiry::~Inquiry() { all_.open_.erase(id_); }

bool Inquiry::Poll(io::Duration pause) {
  if (has_timed_out()) return false;
  if (!asked_at_ || all_.clock_.Now() - *asked_at_ >= pause) Ask();
  return true;
}

void Inquiry::Ask() {
  asked_at_ = all_.clock_.Now();
  is_round_open_ = true;
  volumes::Question sent = question_;
  sent.set_id(id_);
  CallQueue::Call call = PrivateMessage(agent_id_, volumes::kInquiryChannel,
                                        sent.SerializeAsString());
  OnlyObserves(question_) ? all_.calls_.SendNow(std::move(call))
                          : all_.calls_.Send(std::move(call));
}

void Inquiry::Amend(const volumes::Question& changes) {
  question_.MergeFrom(changes);
  answer_.reset();
  Ask();
}

void Inquiry::RenewTimeout(io::Duration timeout) {
  options_.timeout = timeout;
  heard_at_ = all_.clock_.Now();
}

void Inquiry::Take(const volumes::Answer& answer) {
  if (std::exchange(is_round_open_, false)) ++answered_rounds_;
  refusal_ = answer.error();
  if (!refused()) {
    answer_ = answer;
    heard_at_ = all_.clock_.Now();
  }
  // The copy survives this object.
  if (const auto on_answer = options_.on_answer) on_answer(answer);
}

}  // namespace quorate::marathon
