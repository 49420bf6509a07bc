// The web UI's terminals. A browser reaches only a master and cannot stream a
// request, so the leader is the client of the agent, as `mesos exec -it` is.
//
//   POST /ui/terminal?task_id=ID&rows=24&columns=80    ["sh"]
//
// The answer is a stream with one JSON object on each line. Closing the stream
// kills the command.
//
//   {"id": "..."}         the terminal takes input from now on
//   {"output": "BASE64"}
//   {}                    a heartbeat
//   {"exit": 0}           the last line, or else {"error": "..."}
//
//   POST /ui/terminal/input?id=ID&rows=24&columns=80    the typed bytes, if any
//
// The agent gets the caller's ticket, so it authorizes and audits the session
// as it does for `mesos exec`. The master checks the caller's rights again at
// each heartbeat, and takes input only from the principal who opened it.

#ifndef QUORATE_CORE_MASTER_UI_TERMINALS_H_
#define QUORATE_CORE_MASTER_UI_TERMINALS_H_

namespace quorate::master {
class Dispatch;
class TeamAccess;
struct Context;
}  // namespace quorate::master

namespace quorate::master::ui {

// All arguments outlive the routes, and the terminals end with the routes.
void AddTerminalRoutes(Dispatch& dispatch, Context& context,
                       const TeamAccess& teams);

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_TERMINALS_H_
