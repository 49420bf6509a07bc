import { render } from "preact";
import "./style/base.css";
import "./style/layout.css";
import "./style/parts.css";
import "./style/forms.css";
import "./style/usage.css";
import "./chronos/chronos.css";
import "./marathon/marathon.css";
import "./master/master.css";
import "./projects/projects.css";
import { App } from "./app/app";
import { LoginPage } from "./app/login";
import { checkSession, session } from "./lib/session";
import { useStore } from "./lib/store";
import { Blank } from "./ui/parts";

function Root() {
  const { state, note } = useStore(session);
  if (state === "open") return <App />;
  if (state === "closed") return <LoginPage note={note} />;
  return <main class="login">{note && <Blank title="Waiting for the server">{note}</Blank>}</main>;
}

void checkSession();
render(<Root />, document.body);
