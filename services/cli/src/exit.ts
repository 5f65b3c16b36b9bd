// Ends the process without losing output. Node.js writes to a full pipe asynchronously, and `process.exit` drops what
// is still queued.

/** The reader has gone: `| head`, or a closed terminal. */
const closedCodes: ReadonlySet<unknown> = new Set(["EPIPE", "ECONNRESET", "EIO", "ERR_STREAM_DESTROYED"]);

export type GuardedOutput = {
  /** Resolves when standard output can no longer be written. */
  readonly broken: Promise<void>;
  /** Exits once all output is written. If it could not be, as on a full disk, it says so and exits with 1. */
  readonly exit: (code: number) => Promise<never>;
};

/** A failed write does not end the process: a closed terminal must not keep a cluster from being stopped. */
export function guardOutput(problem: (text: string) => void): GuardedOutput {
  let failure: NodeJS.ErrnoException | undefined;
  const { promise: broken, resolve: onBroken } = Promise.withResolvers<void>();
  const onError = (error: Error): void => {
    failure ??= error;
    onBroken();
  };
  process.stdout.on("error", onError);
  process.stderr.on("error", () => undefined);
  return {
    broken,
    exit: async (code) => {
      // The command's own handlers would keep Ctrl-C from ending a wait for a stalled reader.
      for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.removeAllListeners(signal);
      await flushed(process.stdout);
      const isLost = failure !== undefined && !closedCodes.has(failure.code);
      if (isLost) problem(`cannot write the output: ${failure?.message}`);
      await flushed(process.stderr);
      process.exit(isLost ? 1 : code);
    },
  };
}

/** Writes complete in order. The error of a failed one is emitted after its callback. */
function flushed(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => void setImmediate(resolve);
    if (stream.writableLength === 0) done();
    else stream.write("", done);
  });
}
