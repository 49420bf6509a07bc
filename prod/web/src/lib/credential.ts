/**
 * The Authorization header of the page's requests. It is not a cookie, so no other site can make
 * the browser send it, and no app on another port of the same host receives it.
 */

const KEY = `quorate-session ${location.pathname}`;
/** A password, or a token that the browser refuses to store. It lasts until the page is left. */
let unstored: string | undefined;

export function authorization(): string | undefined {
  try {
    return unstored ?? localStorage.getItem(KEY) ?? undefined;
  } catch {
    return undefined;
  }
}

export function setAuthorization(header: string | undefined): void {
  const isToken = header?.startsWith("Bearer ");
  unstored = isToken ? undefined : header;
  try {
    if (header && isToken) localStorage.setItem(KEY, header);
    else localStorage.removeItem(KEY);
  } catch {
    unstored = header;
  }
}

export function basic(name: string, password: string): string {
  return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${name}:${password}`)))}`;
}
