#include "core/protocol/api/media.h"

#include <glog/logging.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/message.h>

#include <limits>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/budget/decoded_size.h"
#include "core/protocol/api/json.h"

namespace quorate::api {
namespace {

using google::protobuf::Message;

// As deep as JSON may be.
constexpr int kMaxProtobufDepth = 64;

// "text/html; q=0.5" is "text/html".
absl::string_view WithoutParameters(absl::string_view media) {
  return absl::StripAsciiWhitespace(media.substr(0, media.find(';')));
}

bool Names(absl::string_view media, MediaType type) {
  return absl::EqualsIgnoreCase(media, MediaTypeName(type));
}

// Whether an item of an Accept field has q=0.
bool HasNoWeight(absl::string_view item) {
  for (absl::string_view parameter : absl::StrSplit(item, ';')) {
    parameter = absl::StripAsciiWhitespace(parameter);
    double weight = 1;
    if (absl::StartsWithIgnoreCase(parameter, "q=") &&
        absl::SimpleAtod(parameter.substr(2), &weight) && weight <= 0) {
      return true;
    }
  }
  return false;
}

// The most specific item that matches `type` decides (RFC 9110, 12.5.1).
bool Allows(absl::string_view accept, MediaType type) {
  for (const absl::string_view range :
       {MediaTypeName(type), absl::string_view("application/*"),
        absl::string_view("*/*")}) {
    for (const absl::string_view item : absl::StrSplit(accept, ',')) {
      if (absl::EqualsIgnoreCase(WithoutParameters(item), range)) {
        return !HasNoWeight(item);
      }
    }
  }
  return false;
}

// A server's responses and events grow with its cluster, and consist of what it
// has admitted within this limit.
absl::Status CheckSizeOfCall(absl::string_view body, const Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  if (type.name() == "Response" || type.name() == "Event")
    return absl::OkStatus();
  return CheckDecodedSize(body, type, kMaxDecodedCallBytes);
}

bool ParseProtobuf(absl::string_view body, Message* message) {
  if (body.size() > std::numeric_limits<int>::max()) return false;
  google::protobuf::io::CodedInputStream input(
      reinterpret_cast<const uint8_t*>(body.data()),
      static_cast<int>(body.size()));
  input.SetRecursionLimit(kMaxProtobufDepth);
  // Partial, then checked: otherwise protobuf logs what a peer gets wrong.
  message->Clear();
  return message->MergePartialFromCodedStream(&input) &&
         input.ConsumedEntireMessage() && message->IsInitialized();
}

std::string SerializeProtobuf(const Message& message) {
  std::string bytes(message.ByteSizeLong(), '\0');
  CHECK_LE(bytes.size(), std::numeric_limits<int>::max());
  google::protobuf::io::ArrayOutputStream array(bytes.data(),
                                                static_cast<int>(bytes.size()));
  google::protobuf::io::CodedOutputStream output(&array);
  // A map's own order differs between runs.
  output.SetSerializationDeterministic(true);
  message.SerializeWithCachedSizes(&output);
  CHECK(!output.HadError());
  return bytes;
}

}  // namespace

absl::string_view MediaTypeName(MediaType type) {
  switch (type) {
    case MediaType::kJson:
      return "application/json";
    case MediaType::kProtobuf:
      return "application/x-protobuf";
    case MediaType::kRecordIo:
      return "application/recordio";
  }
  return "";
}

Negotiation NegotiateContentType(const std::optional<std::string>& content_type,
                                 Streams streams) {
  if (!content_type) {
    return {.http_status = 400,
            .error = "Expecting 'Content-Type' to be present"};
  }
  const absl::string_view media = WithoutParameters(*content_type);
  if (Names(media, MediaType::kJson)) return {.type = MediaType::kJson};
  if (Names(media, MediaType::kProtobuf)) return {.type = MediaType::kProtobuf};
  std::string error = absl::StrCat("Expecting 'Content-Type' of ",
                                   MediaTypeName(MediaType::kJson), " or ",
                                   MediaTypeName(MediaType::kProtobuf));
  if (streams == Streams::kAllowed) {
    if (Names(media, MediaType::kRecordIo)) {
      return {.type = MediaType::kRecordIo};
    }
    absl::StrAppend(&error, " or ", MediaTypeName(MediaType::kRecordIo));
  }
  return {.http_status = 415, .error = std::move(error)};
}

Negotiation NegotiateAccept(const std::optional<std::string>& accept) {
  if (!accept || absl::StripAsciiWhitespace(*accept).empty()) {
    return {.type = MediaType::kJson};
  }
  for (const MediaType type : {MediaType::kJson, MediaType::kProtobuf}) {
    if (Allows(*accept, type)) return {.type = type};
  }
  return {.http_status = 406,
          .error = absl::StrCat("Expecting 'Accept' to allow '",
                                MediaTypeName(MediaType::kProtobuf), "' or '",
                                MediaTypeName(MediaType::kJson), "'")};
}

absl::Status ParseBody(MediaType type, absl::string_view body,
                       Message* message) {
  CHECK(type != MediaType::kRecordIo);
  if (type == MediaType::kProtobuf) {
    const absl::Status fits = CheckSizeOfCall(body, *message);
    if (fits.ok() && ParseProtobuf(body, message)) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat(
        "Failed to parse body into ", message->GetDescriptor()->name(),
        " protobuf", fits.ok() ? "" : ": ", fits.message()));
  }
  const absl::Status status = JsonToMessage(body, message);
  if (status.ok()) return status;
  return absl::InvalidArgumentError(
      absl::IsInvalidArgument(status)
          ? absl::StrCat("Failed to parse body into JSON: ", status.message())
          : absl::StrCat("Failed to convert JSON into ",
                         message->GetDescriptor()->name(),
                         " protobuf: ", status.message()));
}

std::string SerializeBody(MediaType type, const Message& message) {
  CHECK(type != MediaType::kRecordIo);
  return type == MediaType::kJson ? MessageToJson(message)
                                  : SerializeProtobuf(message);
}

}  // namespace quorate::api
