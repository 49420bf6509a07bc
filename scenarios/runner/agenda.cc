#include "scenarios/runner/agenda.h"

#include <algorithm>
#include <utility>

#include "scenarios/runner/extra_fault.h"

namespace quorate::scenarios {

Agenda::Agenda(std::vector<size_t> scenarios, const Options& options,
               uint64_t first_seed)
    : scenarios_(std::move(scenarios)),
      options_(options),
      endless_(options.minutes.has_value() && !options.seed),
      first_(options.seed.value_or(first_seed)),
      count_(options.seed ? 1 : options.seeds) {}

std::optional<Job> Agenda::Next() {
  if (dropped_.size() == scenarios_.size()) Stop();
  if (!sweeps_.empty()) {
    const Job job = NextOf(sweeps_.front());
    if (sweeps_.front().begun == sweeps_.front().runs) sweeps_.pop_front();
    return job;
  }
  while (at_ < scenarios_.size()) {
    const size_t scenario = scenarios_[at_];
    const bool dropped = dropped_.count(scenario) != 0;
    const Job job{scenario, first_ + seeds_,
                  options_.at_each_step() ? "" : options_.extra_fault};
    if (endless_) {
      if (++at_ == scenarios_.size()) {
        at_ = 0;
        ++seeds_;
      }
      if (!dropped) return job;
    } else if (dropped || seeds_ == count_) {
      ++at_;
      seeds_ = 0;
    } else {
      ++seeds_;
      return job;
    }
  }
  return std::nullopt;
}

void Agenda::Passed(const Result& result) {
  if (!options_.at_each_step() || !result.job.extra_fault.empty()) return;
  if (result.steps == 0 || dropped_.count(result.job.scenario) != 0) return;
  const uint64_t most = options_.extra_fault_steps;
  const uint64_t chosen =
      most == 0 ? result.steps : std::min(most, result.steps);
  sweeps_.push_back({result.job, result.steps, 2 * chosen});
}

Job Agenda::NextOf(Sweep& sweep) {
  const uint64_t chosen = sweep.begun / 2 * sweep.steps / (sweep.runs / 2);
  ExtraFault fault;
  fault.step = (chosen + sweep.job.seed % sweep.steps) % sweep.steps;
  fault.fault_class =
      sweep.begun % 2 == 0 ? FaultClass::kMinor : FaultClass::kMajor;
  ++sweep.begun;
  Job job = sweep.job;
  job.extra_fault = ToString(fault);
  return job;
}

void Agenda::Drop(size_t scenario) {
  dropped_.insert(scenario);
  sweeps_.erase(std::remove_if(sweeps_.begin(), sweeps_.end(),
                               [scenario](const Sweep& sweep) {
                                 return sweep.job.scenario == scenario;
                               }),
                sweeps_.end());
}

void Agenda::Stop() {
  at_ = scenarios_.size();
  sweeps_.clear();
}

bool Agenda::Past(size_t scenario) const {
  for (const Sweep& sweep : sweeps_) {
    if (sweep.job.scenario == scenario) return false;
  }
  if (at_ >= scenarios_.size()) return true;
  const auto place = std::find(scenarios_.begin(), scenarios_.end(), scenario);
  const size_t index = static_cast<size_t>(place - scenarios_.begin());
  return !endless_ && (index < at_ || (index == at_ && seeds_ == count_));
}

}  // namespace quorate::scenarios
