#include "core/agent/nested/output_stream.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/base/http/recordio.h"
#include "core/protocol/api/agent.pb.h"

namespace quorate::agent {

using mesos::v1::agent::ProcessIO;

absl::StatusOr<OutputFormat> NegotiateOutput(const http::Headers& headers) {
  const std::optional<std::string> accept = headers.GetJoined("Accept");
  const bool recordio =
      absl::StrContains(absl::AsciiStrToLower(accept.value_or("")),
                        api::MediaTypeName(api::MediaType::kRecordIo));
  const api::Negotiation message = api::NegotiateAccept(
      recordio ? headers.GetJoined("Message-Accept") : accept);
  if (!message.type.has_value()) {
    return absl::InvalidArgumentError(message.error);
  }
  return OutputFormat{.message = *message.type, .recordio = recordio};
}

OutputStream::OutputStream(io::Clock& clock, OutputFormat format,
                           http::Responder responder, Callbacks callbacks)
    : clock_(clock), media_(format.message) {
  http::Headers headers;
  headers.Set(
      "Content-Type",
      api::MediaTypeName(format.recordio ? api::MediaType::kRecordIo : media_));
  if (format.recordio) {
    headers.Set("Message-Content-Type", api::MediaTypeName(media_));
  }
  stream_ = responder.StartStream(200, std::move(headers));
  stream_->OnClosed(std::move(callbacks.on_closed));
  stream_->OnWritable([this, on_writable = std::move(callbacks.on_writable)] {
    full_ = false;
    on_writable();
  });
  ScheduleHeartbeat();
}

void OutputStream::Write(io::Stdio::Stream stream, absl::string_view bytes) {
  ProcessIO io;
  io.set_type(ProcessIO::DATA);
  io.mutable_data()->set_type(stream == io::Stdio::Stream::kOut
                                  ? ProcessIO::Data::STDOUT
                                  : ProcessIO::Data::STDERR);
  io.mutable_data()->set_data(bytes.data(), bytes.size());
  if (!stream_->Write(http::EncodeRecord(api::SerializeBody(media_, io)))) {
    full_ = true;
  }
}

void OutputStream::Close() {
  heartbeat_.Cancel();
  stream_->Close();
}

void OutputStream::ScheduleHeartbeat() {
  heartbeat_ = clock_.RunAfter(kHeartbeatInterval, [this] {
    ScheduleHeartbeat();
    if (full_) return;
    ProcessIO io;
    io.set_type(ProcessIO::CONTROL);
    ProcessIO::Control& control = *io.mutable_control();
    control.set_type(ProcessIO::Control::HEARTBEAT);
    control.mutable_heartbeat()->mutable_interval()->set_nanoseconds(
        kHeartbeatInterval.count());
    stream_->Write(http::EncodeRecord(api::SerializeBody(media_, io)));
  });
}

}  // namespace quorate::agent
