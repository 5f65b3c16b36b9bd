// Runs system programs such as nft, ip and mount.

export type ProgramResult = {
  /** The exit code, or 128 + the signal number if a signal killed it, as in a shell. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
};

export type ProgramOptions = {
  /** What it reads from standard input; default: nothing. */
  readonly input?: string;
  /** Variables beside those of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** After this it is killed and the call rejects with AppError `program.timeout`. Default: 30 s. */
  readonly timeoutMs?: number;
};

export interface Programs {
  /**
   * Runs `command` with exactly these arguments; no shell reads them. Any exit code resolves. Rejects with AppError
   * `program.missing` when there is no such program.
   */
  run(command: string, args: readonly string[], options?: ProgramOptions): Promise<ProgramResult>;
  /**
   * Starts a program that runs until it is stopped, such as `nft monitor`, and passes on each line of its standard output.
   * It ends with this process, even if that is killed. Simulated machines do not have this method.
   */
  follow?(command: string, args: readonly string[], onLine: (line: string) => void): FollowedProgram;
}

export type FollowedProgram = {
  /** Resolves when the program has ended, or could not start. */
  readonly ended: Promise<void>;
  readonly stop: () => void;
};

export type TerminalOptions = {
  /** Variables beside those of the command line. */
  readonly env: Readonly<Record<string, string>>;
  /** It may read the user's input. */
  readonly interactive: boolean;
};

/** The terminal of a command line, for a program that may ask the user something, such as a login. */
export interface Terminal {
  /** Standard input is a terminal. */
  readonly isInteractive: boolean;
  /**
   * Blocks until the program ends, and returns its standard output. The user sees its standard error. Throws AppError
   * `program.failed` if it cannot start or does not succeed.
   */
  run(command: string, args: readonly string[], options: TerminalOptions): string;
  /** Like `run`, for a caller that has other work to do while the program waits for a login. */
  start?(command: string, args: readonly string[], options: TerminalOptions): Promise<string>;
  /** Shows a warning, once in the life of the process. */
  warn?(text: string): void;
}
