/** Returns a text as one word of a POSIX shell. To zsh, the brackets of an IPv6 address are a pattern. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'"'"'`)}'`;
}
