#include "core/protocol/client/operations.h"

#include "core/base/json/copy.h"

namespace quorate::client {

void Operation::Read(const Field& in) {
  in.Required("id", id);
  in.Required("kind", kind);
  in.Required("subject", subject);
  in.Required("state", state);
  in.Required("step", step);
  in.Required("waiting", waiting);
  in.Required("notes", notes);
  in.Required("error", error);
  in.Required("started", started);
  in.Required("cancellable", cancellable);
  in.Optional("codes", codes);
  in.Optional("left_down", left_down);
}

void Operation::Write(json::JsonWriter& writer) const {
  writer.StartObject().Key("id").String(id).Key("kind").String(kind);
  writer.Key("subject").String(subject).Key("state").String(state);
  writer.Key("step").String(step);
  json::WriteStrings(waiting, writer.Key("waiting"));
  json::WriteStrings(notes, writer.Key("notes"));
  if (!left_down.empty())
    json::WriteStrings(left_down, writer.Key("left_down"));
  if (!codes.empty()) json::WriteStrings(codes, writer.Key("codes"));
  writer.Key("error").String(error).Key("started").String(started);
  writer.Key("cancellable").Bool(cancellable).EndObject();
}

}  // namespace quorate::client
