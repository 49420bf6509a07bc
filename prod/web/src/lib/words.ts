/** A program and its arguments as one line, with a shell's quotes but none of its expansions. */

const PART = /\s+|'([^']*)'|"((?:[^"\\]|\\[^])*)"|\\([^])|([^\s'"\\]+)|([^])/g;

/** Returns undefined if a quote is not closed. */
export function splitWords(line: string): string[] | undefined {
  const words: string[] = [];
  let word: string | undefined;
  for (const [, single, double, escaped, plain, stray] of `${line} `.matchAll(PART)) {
    if (stray) return undefined;
    const part = single ?? double?.replace(/\\(["\\$`])/g, "$1") ?? escaped ?? plain;
    if (part === undefined && word !== undefined) words.push(word);
    word = part === undefined ? undefined : (word ?? "") + part;
  }
  return word === undefined ? words : undefined;
}

export function joinWords(words: string[]): string {
  const quote = (word: string) => `'${word.replaceAll("'", "'\\''")}'`;
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : quote(word))).join(" ");
}
