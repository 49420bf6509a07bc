#include "core/master/ui/usage.h"

#include <utility>

#include "core/base/json/writer.h"
#include "core/master/state/context.h"
#include "core/master/ui/views.h"

namespace quorate::master::ui {
namespace {

using allocator::ScalarVector;
using json::JsonWriter;

double AmountOf(const ScalarVector& amounts, absl::string_view name) {
  return static_cast<double>(amounts.Get(name)) / 1000;
}

// Calls write(name, member of Sample) for each resource and each of its parts.
template <typename Sample, typename Write>
void WriteEachResource(JsonWriter& out, const Write& write) {
  out.Key("resources").StartObject();
  for (const absl::string_view name : kResourceNames) {
    out.Key(name).StartObject();
    for (const auto& [key, part] :
         {std::pair("total", &Sample::total), std::pair("used", &Sample::used),
          std::pair("offered", &Sample::offered)}) {
      out.Key(key);
      write(name, part);
    }
    out.EndObject();
  }
  out.EndObject();
}

}  // namespace

const Usage::Sample& Usage::Current() {
  const Cluster& cluster = context_.cluster;
  const io::Instant now = context_.clock().Now();
  if (changes_ != cluster.changes() && now >= next_sum_) {
    changes_ = cluster.changes();
    next_sum_ =
        now + kRestPerAgent * static_cast<int64_t>(cluster.agents().size());
    current_ = {};
    for (const auto& [id, agent] : cluster.agents()) {
      current_.total += ScalarVector(agent->total);
      current_.used += ScalarVector(agent->used);
      current_.offered += ScalarVector(agent->offered);
    }
  }
  current_.time = io::ToUnixSeconds(context_.clock().WallNow());
  return current_;
}

void Usage::Record() {
  timer_ = context_.clock().RunAfter(kInterval, [this] { Record(); });
  const Sample& sample = Current();
  // Charts need rising times, also after the wall clock was set back.
  while (!samples_.empty() && samples_.back().time >= sample.time) {
    samples_.pop_back();
  }
  samples_.push_back(sample);
  if (samples_.size() > kMaxSamples) samples_.pop_front();
}

bool Usage::TakeOutdated() { return std::exchange(outdated_, false); }

std::string Usage::SummaryJson() {
  const Sample& sample = Current();
  outdated_ |= changes_ != context_.cluster.changes();
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("cluster").String(context_.options.cluster);
  out.Key("version").String(kVersion).Key("now").Double(sample.time);
  if (context_.elected_time) {
    out.Key("elected").Double(io::ToUnixSeconds(*context_.elected_time));
  }
  WriteEachResource<Sample>(out, [&](absl::string_view name, auto part) {
    out.Double(AmountOf(sample.*part, name));
  });
  out.EndObject();
  return text;
}

std::string Usage::HistoryJson() const {
  std::string text;
  JsonWriter out(&text);
  out.StartObject().Key("times").StartArray();
  for (const Sample& sample : samples_) out.Double(sample.time);
  out.EndArray();
  WriteEachResource<Sample>(out, [&](absl::string_view name, auto part) {
    out.StartArray();
    for (const Sample& sample : samples_) {
      out.Double(AmountOf(sample.*part, name));
    }
    out.EndArray();
  });
  out.EndObject();
  return text;
}

}  // namespace quorate::master::ui
