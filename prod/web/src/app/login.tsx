/** The login page, and the user's own entry in the menu. */

import { useState } from "preact/hooks";
import { send, toError } from "../lib/http";
import { HOME } from "../lib/programs";
import { fieldError } from "../lib/refusal";
import { checkSession, loginWantedBy, session, signIn, signOut } from "../lib/session";
import { useStore } from "../lib/store";
import { useTitle } from "../lib/title";
import { ask } from "../ui/actions";
import { Input } from "../ui/fields";
import { Icon } from "../ui/icons";
import { Card, Children, Blank, Notice, Page } from "../ui/parts";

function LoginFields() {
  return (
    <>
      <Input name="name" label="Name" autocomplete="username" required />
      <Input
        name="password"
        label="Password"
        type="password"
        autocomplete="current-password"
        required
      />
    </>
  );
}

export function LoginPage({ note }: { note?: string }) {
  const [error, setError] = useState<string>();
  const [busy, setBusy] = useState(false);
  useTitle("Sign in");
  const submit = (form: FormData) => {
    setBusy(true);
    signIn((form.get("name") as string).trim(), form.get("password") as string)
      .catch((thrown) => setError(toError(thrown).message))
      .finally(() => setBusy(false));
  };
  return (
    <main class="login">
      <form
        class="card"
        onSubmit={(event) => {
          event.preventDefault();
          submit(new FormData(event.currentTarget));
        }}
      >
        <header>
          <img src="static/icon.svg" alt="" />
          <h1>Sign in to Quorate</h1>
          <p class="muted">{location.host}</p>
        </header>
        {error ? <Notice tone="bad" title={error} /> : note && <Notice tone="idle" title={note} />}
        <LoginFields />
        <button class="button primary" disabled={busy}>
          Sign in
        </button>
      </form>
      <p class="muted">
        An administrator adds logins with <code>mesos user add</code>.
      </p>
    </main>
  );
}

/** A dialog leaves the page as it is, so that an anonymous user keeps a half-written form. */
function askToSignIn(): void {
  ask({
    title: "Sign in",
    body: <LoginFields />,
    verb: "Sign in",
    done: "Signed in",
    run: (input) => signIn(input("name").trim(), input("password")),
  });
}

function askToForget(thrown: unknown): void {
  ask({
    title: "The session could not be ended",
    body: (
      <>
        <p>{toError(thrown).message}</p>
        <p>This browser can forget the session. It then stays valid until it expires.</p>
      </>
    ),
    verb: "Forget it",
    done: "Signed out",
    run: () => signOut(true),
  });
}

export function askForOwnPassword(name: string): void {
  ask({
    title: "Change your password",
    body: (
      <>
        <p>All your sessions end, and you sign in again.</p>
        <Input
          name="current"
          label="Current password"
          type="password"
          autocomplete="current-password"
          required
        />
        <Input
          name="new"
          field="password"
          label="New password"
          type="password"
          autocomplete="new-password"
          required
        />
        <Input
          name="again"
          label="New password again"
          type="password"
          autocomplete="new-password"
          required
        />
      </>
    ),
    verb: "Change",
    done: "Changed your password",
    run: async (input) => {
      if (input("new") !== input("again"))
        throw fieldError("again", "The two new passwords differ.");
      await send("PUT", `ui/users/${encodeURIComponent(name)}`, {
        current_password: input("current"),
        password: input("new"),
      });
      void checkSession();
    },
  });
}

/** Stands in for a page whose data an anonymous user never gets. */
export function WithLogin({ title, children }: Partial<Children> & { title: string }) {
  if (useStore(session).principal) return <>{children}</>;
  return (
    <Page title={title}>
      <Card>
        <Blank title="This page needs a login">
          <button class="link" onClick={askToSignIn}>
            Sign in
          </button>{" "}
          if the cluster has logins. Otherwise <code>mesos security init</code> sets them up.
        </Blank>
      </Card>
    </Page>
  );
}

export function Account() {
  const { principal } = useStore(session);
  const wanted = useStore(loginWantedBy);
  if (!principal)
    return wanted ? (
      <button class="button" onClick={askToSignIn}>
        Sign in
      </button>
    ) : null;
  return (
    <div class="account">
      <span class="avatar" aria-hidden="true">
        {[...principal][0]}
      </span>
      <a href={HOME === "master" ? "#/users" : undefined} title={principal}>
        {principal}
      </a>
      <button
        aria-label="Sign out"
        title="Sign out"
        onClick={() => void signOut(false).catch(askToForget)}
      >
        <Icon name="leave" />
      </button>
    </div>
  );
}
