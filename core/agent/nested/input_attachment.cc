#include "core/agent/nested/input_attachment.h"

#include <utility>

#include "core/agent/launch_steps/stdio_step.h"

namespace quorate::agent {

using http::Response;
using mesos::v1::agent::Call;
using mesos::v1::agent::ProcessIO;

InputAttachment::InputAttachment(io::Clock& clock, api::MediaType media,
                                 std::unique_ptr<http::RequestBody> body,
                                 http::Responder responder, Callbacks callbacks)
    : media_(media),
      body_(std::move(body)),
      responder_(std::move(responder)),
      callbacks_(std::move(callbacks)),
      timeout_(clock.RunAfter(kFirstRecordTimeout, [this] {
        Finish(Response::Text(408, "The first record did not arrive in time"));
      })) {
  body_->Read({.on_data = [this](absl::string_view bytes) { OnData(bytes); },
               .on_end = [this](const absl::Status& end) { OnEnd(end); }});
}

InputAttachment::~InputAttachment() {
  if (console_ != nullptr) console_->SetWriter({});
}

void InputAttachment::OnData(absl::string_view bytes) {
  Ending ending;
  const absl::Status decoded =
      decoder_.Feed(bytes, [&](absl::string_view record) {
        if (!ending.has_value()) ending = OnRecord(record);
      });
  if (ending.has_value()) return Finish(*std::move(ending));
  if (!decoded.ok()) return Finish(Response::Text(400, decoded.message()));
  if (console_ != nullptr) return;
  unattached_bytes_ += bytes.size();
  if (unattached_bytes_ > kMaxFirstRecordBytes) {
    Finish(Response::Text(413, "The first record may have at most 16 KiB"));
  }
}

void InputAttachment::OnEnd(absl::Status status) {
  if (status.ok()) status = decoder_.Finish();
  if (!status.ok()) return Finish(Response::Text(400, status.message()));
  Finish(console_ != nullptr
             ? Response()
             : Response::Text(400, "The request has no records"));
}

InputAttachment::Ending InputAttachment::OnRecord(absl::string_view record) {
  Call call;
  const absl::Status parsed = api::ParseBody(media_, record, &call);
  if (!parsed.ok()) return Response::Text(400, parsed.message());
  if (call.type() != Call::ATTACH_CONTAINER_INPUT) {
    return Response::Text(
        415, "Only ATTACH_CONTAINER_INPUT takes 'application/recordio'");
  }
  const Input& input = call.attach_container_input();
  return console_ == nullptr ? Attach(input) : Apply(input);
}

InputAttachment::Ending InputAttachment::Attach(const Input& input) {
  if (input.type() != Input::CONTAINER_ID || !input.has_container_id()) {
    return Response::Text(400,
                          "Expecting the first record to have type "
                          "CONTAINER_ID and a 'container_id'");
  }
  Target target = callbacks_.find(input.container_id());
  if (auto* response = std::get_if<Response>(&target)) return *response;
  auto& console = std::get<std::shared_ptr<Console>>(target);
  if (console->has_writer()) {
    return Response::Text(409, "Multiple input connections are not allowed");
  }
  timeout_.Cancel();
  console_ = std::move(console);
  terminal_ =
      callbacks_.has_terminal && callbacks_.has_terminal(input.container_id());
  console_->SetWriter({.on_drained = [this] { body_->SetPaused(false); },
                       .on_closed = [this] { Finish(Response()); }});
  return std::nullopt;
}

InputAttachment::Ending InputAttachment::Apply(const Input& input) {
  const ProcessIO& io = input.process_io();
  io::Stdio& stdio = console_->stdio();
  if (input.type() != Input::PROCESS_IO) {
    return Response::Text(400, "Expecting a record of type PROCESS_IO");
  }
  if (io.type() == ProcessIO::DATA &&
      io.data().type() == ProcessIO::Data::STDIN) {
    if (io.data().data().empty()) {
      // Clients send this whenever they detach, which must not end a shell.
      if (!terminal_) stdio.CloseInput();
    } else if (!stdio.Write(io.data().data())) {
      body_->SetPaused(true);
    }
    return std::nullopt;
  }
  if (io.type() == ProcessIO::CONTROL) {
    const ProcessIO::Control& control = io.control();
    if (control.type() == ProcessIO::Control::HEARTBEAT) return std::nullopt;
    if (control.type() == ProcessIO::Control::TTY_INFO &&
        control.tty_info().has_window_size()) {
      stdio.Resize(ToWindowSize(control.tty_info()));
      return std::nullopt;
    }
  }
  return Response::Text(400,
                        "Expecting 'process_io' to hold STDIN data, a window "
                        "size or a heartbeat");
}

void InputAttachment::Finish(Response response) {
  responder_.Send(std::move(response));
  const auto on_finished = callbacks_.on_finished;
  on_finished();
}

}  // namespace quorate::agent
