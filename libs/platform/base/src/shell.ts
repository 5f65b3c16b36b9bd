// Quoting for POSIX shells.

/** Text that a shell reads as exactly this one argument. It is quoted only if it has to be. */
export function shellWord(word: string): string {
  return /^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
