// The context of a whole-cluster run: that of a store run, plus logs for debugging a seed.
import type { LogLevel } from "@keelson/ports";
import { SimContext } from "../store/context.ts";
import type { ClusterOptions } from "./options.ts";

/** Extra output for debugging a seed. */
export type DebugOutput = {
  /** Service logs at this level or above. */
  readonly logLevel?: LogLevel | undefined;
  /** Every change of the objects whose keys contain this. */
  readonly historyOf?: string | undefined;
};

type Parts = ConstructorParameters<typeof SimContext>[1];

const levels: readonly LogLevel[] = ["debug", "info", "warn", "error"];

export class ClusterContext extends SimContext<ClusterOptions> {
  readonly #level: number;

  readonly historyOf: string | undefined;

  constructor(options: ClusterOptions, parts: Parts, { logLevel, historyOf }: DebugOutput) {
    super(options, parts);
    this.historyOf = historyOf;
    this.#level = logLevel === undefined ? levels.length : levels.indexOf(logLevel);
  }

  /** The one-effect-per-operation check does not apply here, because one request may delete many objects. */
  override violation(what: string): void {
    if (!/^operation \S+ took effect twice/.test(what)) super.violation(what);
  }

  log(level: LogLevel, line: string): void {
    this.count(`logged ${level}`);
    if (levels.indexOf(level) >= this.#level) this.story(`${level} ${line.slice(0, 400)}`);
  }
}
