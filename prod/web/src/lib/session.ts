/** Who uses the page. The servers decide; this module only asks them. */

import { authorization, basic, setAuthorization } from "./credential";
import { refresh, sleep } from "./events";
import { challenge, get, HttpError, open, send, toError } from "./http";
import { HOME, Program } from "./programs";
import { Store } from "./store";

export interface Session {
  /** "open" includes a cluster that needs no login. */
  state: "unknown" | "open" | "closed";
  principal?: string | null;
  /** Why the session is closed, or why its state is unknown. */
  note?: string;
}

export const session = new Store<Session>({ state: "unknown" });
/** A program that lets anonymous users in, but has asked for a login for some request. */
export const loginWantedBy = new Store<Program | undefined>(undefined);

const SESSION = `${HOME}/ui/session`;
const RETRY_MS = 1000;
const TOKEN_ATTEMPTS = 25;
const TOKEN_RETRY_MS = 200;

const identityAt = (program: Program) =>
  program === "master" ? "ui/session" : `${program}/quorate/rights`;

function close(note?: string): void {
  setAuthorization(undefined);
  session.set({ state: "closed", note });
}

/** Asks the server whether the page may be shown, and to whom. */
export async function checkSession(): Promise<void> {
  const used = authorization();
  try {
    const { principal } = await get<Session>(identityAt(HOME));
    if (used === authorization()) session.set({ state: "open", principal });
  } catch (thrown) {
    const { status, message } = toError(thrown);
    if (used !== authorization() || session.value.state === "closed") return;
    if (status === 401) return close(used && "Your session has ended.");
    if (session.value.state !== "unknown") return;
    // Without a leader a token may be unverifiable, while a password still works.
    if (status === 503 && used) return session.set({ state: "closed", note: message });
    session.set({ state: "unknown", note: message });
    setTimeout(() => void checkSession(), RETRY_MS);
  }
}

/** Returns undefined if the program does not accept the header. */
async function identify(program: Program, header: string): Promise<Session | undefined> {
  try {
    const response = await open(identityAt(program), { headers: { Authorization: header } });
    const { principal } = (await response.json()) as Session;
    return principal ? { state: "open", principal } : undefined;
  } catch (thrown) {
    if (toError(thrown).status === 401) return undefined;
    throw thrown;
  }
}

/** Returns undefined if the masters keep no session for this login now. */
async function newToken(login: string): Promise<string | undefined> {
  try {
    const response = await open(SESSION, { method: "POST", headers: { Authorization: login } });
    const header = `Bearer ${((await response.json()) as { token: string }).token}`;
    // A standby learns of the token a moment after the leader.
    for (let attempt = 0; attempt < TOKEN_ATTEMPTS; attempt++) {
      if (await identify(HOME, header)) return header;
      await sleep(TOKEN_RETRY_MS);
    }
  } catch (thrown) {
    if (!(thrown instanceof HttpError)) throw thrown;
  }
  return undefined;
}

export async function signIn(name: string, password: string): Promise<void> {
  const login = basic(name, password);
  const user = await identify(loginWantedBy.value ?? HOME, login);
  if (!user) throw new Error("The name or the password is wrong.");
  setAuthorization((await newToken(login)) ?? login);
  session.set(user);
  refresh();
}

/** Throws, and stays signed in, if the masters could not end the session. */
export async function signOut(onlyHere: boolean): Promise<void> {
  if (!onlyHere && authorization()?.startsWith("Bearer ")) {
    await send("DELETE", SESSION).catch((error: HttpError) => {
      if (error.status !== 401) throw error;
    });
  }
  close();
}

challenge.subscribe(() => {
  const { target, program, changes } = challenge.value;
  if (session.value.state !== "open" || target === identityAt(HOME) || target === SESSION) return;
  if (!session.value.principal && (changes || program !== HOME)) loginWantedBy.set(program);
  void checkSession();
});
// Another tab has signed in or out.
addEventListener("storage", () => void checkSession());
