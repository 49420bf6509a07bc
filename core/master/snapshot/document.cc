#include "core/master/snapshot/document.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/snapshot/encoders.h"

namespace quorate::master {
namespace {

// Longer copies are split, so that no string is ever reallocated at length.
constexpr size_t kMaxCopyBytes = 64 << 10;

}  // namespace

Document::Document(Encoding encoding, const Meter& meter)
    : is_json_(encoding != Encoding::kProtobuf) {
  charge_.Add(meter, sizeof(Document));
}

absl::string_view Document::Admit(absl::string_view text) {
  if (text.empty()) return text;
  if (after_opening_ && text.front() == ',') text.remove_prefix(1);
  after_opening_ =
      is_json_ && (text.empty() || text.back() == '[' || text.back() == '{');
  size_ += text.size();
  return text;
}

void Document::AddPiece(absl::string_view piece) {
  pieces_.push_back(piece);
  charge_.Add(sizeof(piece));
}

void Document::Refer(absl::string_view text) {
  text = Admit(text);
  if (text.empty()) return;
  EndCopy();
  AddPiece(text);
}

void Document::Copy(absl::string_view text) {
  text = Admit(text);
  copy_.append(text.data(), text.size());
  charge_.Add(text.size());
  if (copy_.size() >= kMaxCopyBytes) EndCopy();
}

void Document::EndCopy() {
  if (copy_.empty()) return;
  AddPiece(copies_.emplace_back(std::exchange(copy_, {})));
  charge_.Add(sizeof(std::string));
}

void Document::OpenPrefix(int field) {
  EndCopy();
  open_.push_back({pieces_.size(), size_, field});
  AddPiece({});
}

void Document::ClosePrefix(std::string text) {
  size_ += text.size();
  pieces_[open_.back().piece] = copies_.emplace_back(std::move(text));
  open_.pop_back();
}

void Document::OpenMessage(absl::string_view name, int field) {
  if (!is_json_) return OpenPrefix(field);
  Copy(name.empty() ? ",{" : absl::StrCat(",\"", name, "\":{"));
}

void Document::CloseMessage() {
  if (is_json_) return Copy("}");
  const Prefix& prefix = open_.back();
  ClosePrefix(v1::FieldPrefix(prefix.field, size_ - prefix.size_before));
}

void Document::OpenList(absl::string_view name) {
  if (is_json_) Copy(absl::StrCat(",\"", name, "\":["));
}

void Document::CloseList() {
  if (is_json_) Copy("]");
}

void Document::OpenRecord() { OpenPrefix(0); }

void Document::CloseRecord() {
  ClosePrefix(absl::StrCat(size_ - open_.back().size_before, "\n"));
}

void Document::Read(size_t max_bytes, std::string* out) {
  CHECK(open_.empty());
  EndCopy();
  while (max_bytes > 0 && !pieces_.empty()) {
    const absl::string_view part = pieces_.front().substr(0, max_bytes);
    out->append(part.data(), part.size());
    max_bytes -= part.size();
    read_ += part.size();
    pieces_.front().remove_prefix(part.size());
    if (pieces_.front().empty()) pieces_.pop_front();
  }
}

}  // namespace quorate::master
