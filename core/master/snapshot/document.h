// The body of a large response: a list of pieces, most of which point into the
// records of a snapshot. The body itself is never in memory as a whole.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_DOCUMENT_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_DOCUMENT_H_

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/master/snapshot/budget.h"
#include "core/master/snapshot/records.h"

namespace quorate::master {

// In JSON, every element and member is appended with a leading comma, which is
// dropped directly after an opening bracket or brace.
class Document {
 public:
  Document(Encoding encoding, const Meter& meter);

  // `text` must outlive the document.
  void Refer(absl::string_view text);
  void Copy(absl::string_view text);

  // A member of a v1 message that is a message itself: `name` in JSON, `field`
  // in protobuf. An empty name makes it an element of a list.
  void OpenMessage(absl::string_view name, int field);
  void CloseMessage();
  // Only JSON has anything around a list.
  void OpenList(absl::string_view name);
  void CloseList();
  // RecordIO framing.
  void OpenRecord();
  void CloseRecord();

  size_t size() const { return size_; }
  // Rises with the work that has gone into the document.
  size_t work() const { return charge_.bytes(); }

  // Appends up to `max_bytes` of what has not been read yet to `out`. Nothing
  // can be added afterwards.
  void Read(size_t max_bytes, std::string* out);
  bool at_end() const { return read_ == size_; }

 private:
  // A piece that is filled in when the length of what follows is known.
  struct Prefix {
    size_t piece;
    size_t size_before;
    int field;
  };

  // `text` without the comma, if one is to be dropped.
  absl::string_view Admit(absl::string_view text);
  void AddPiece(absl::string_view piece);
  void EndCopy();
  void OpenPrefix(int field);
  void ClosePrefix(std::string text);

  const bool is_json_;
  std::deque<absl::string_view> pieces_;
  std::deque<std::string> copies_;
  std::string copy_;  // Follows the last piece.
  std::vector<Prefix> open_;
  bool after_opening_ = false;
  size_t size_ = 0;
  size_t read_ = 0;
  Charge charge_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_DOCUMENT_H_
