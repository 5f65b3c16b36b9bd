// The result of a preflight check that did not pass.

export type Finding = {
  /** As in `--ignore-preflight-errors`. */
  readonly name: string;
  readonly isFatal: boolean;
  /** The cause and the remedy. */
  readonly text: string;
};

export function fatal(name: string, text: string): Finding {
  return { name, isFatal: true, text };
}

export function warning(name: string, text: string): Finding {
  return { name, isFatal: false, text };
}

/** Commands to paste, one per line, below a finding's text. */
export function commandLines(commands: readonly string[]): string {
  return commands.map((command) => `\n    ${command}`).join("");
}
