// AppError: an operational failure (disk, network, a peer). Programmer errors are assertions and expected outcomes are
// return values, so only this kind is thrown and caught across modules. Each protocol edge has one table that maps
// `code` to its wire format.

export type AppErrorOptions = {
  /** True when the same call may succeed later without anything else changing. */
  readonly retryable?: boolean;
  readonly cause?: unknown;
  readonly details?: Readonly<Record<string, unknown>>;
};

/** An operational failure, with a stable `code` such as `disk.full` or `raft.no-leader`. */
export class AppError extends Error {
  readonly code: string;
  readonly retryable: boolean;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: string, message: string, options: AppErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = "AppError";
    this.code = code;
    this.retryable = options.retryable ?? false;
    this.details = options.details ?? {};
  }
}

/** The message of anything that was thrown, for logs and wrapped errors. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** The message of an AppError. Any other error is a bug, and is thrown again. */
export function messageOfAppError(error: unknown): string {
  if (error instanceof AppError) return error.message;
  throw error;
}
