// The wait with which a switch begins: etcd must have taken no write for the whole quiet period.
import { AppError, formatDuration } from "@keelson/base";
import type { Clock, Scope } from "@keelson/ports";
import type { ImportingMember } from "./importing-member.ts";
import { quietPollMs } from "./limits.ts";
import type { Quietness } from "./protocol.ts";
import { nameKeys, type Write } from "./recent-writes.ts";
import type { ImportSource } from "./source.ts";

export type ImportParts = {
  readonly scope: Scope;
  readonly clock: Clock;
  readonly source: ImportSource;
  readonly own: ImportingMember;
};

export class QuietPeriod {
  readonly #parts: ImportParts;
  readonly #quietMs: number;
  /** etcd's revision when the period was measured. Any later write fails the switch. */
  #revision = 0;

  constructor(parts: ImportParts, quietMs: number) {
    this.#parts = parts;
    this.#quietMs = quietMs;
  }

  /** Throws AppError `import.not-ready` if the import does not reach etcd's revision. */
  async measure(): Promise<Quietness> {
    const { clock, source, own } = this.#parts;
    this.#revision = await source.revision();
    await own.catchUp(this.#revision);
    const writes = await this.#writesOfPeriod();
    const quietSinceMs = Math.max(own.writes.completeSinceMs, writes.at(-1)?.seenMs ?? Number.NEGATIVE_INFINITY);
    return { keys: nameKeys(writes), waitMs: Math.max(0, quietSinceMs + this.#quietMs - clock.monoMs()) };
  }

  /** Waits for the rest of the period, or until `isCancelled`. Throws AppError `import.written`. */
  async wait(isCancelled: () => boolean): Promise<void> {
    const { clock, scope } = this.#parts;
    const { waitMs } = await this.measure();
    const endMs = clock.monoMs() + waitMs;
    while (clock.monoMs() < endMs && !scope.stopped && !isCancelled()) {
      await scope.sleep(Math.min(quietPollMs, endMs - clock.monoMs()));
      await this.requireUnbroken();
    }
  }

  /** Throws AppError `import.written` if the import has seen a write since the wait began. */
  async requireUnbroken(): Promise<void> {
    const [write] = await this.#parts.own.writes.select(({ revision }) => revision > this.#revision);
    if (write !== undefined) throw await this.brokenBy(`revision ${write.revision} changed ${write.key}`);
  }

  /** The error for a write during the switch. It also names the keys of the whole period, since there may be several writers. */
  async brokenBy(write: string): Promise<AppError> {
    const keys = nameKeys(await this.#writesOfPeriod());
    const written = keys === "" ? "" : ` Written in the last ${formatDuration(this.#quietMs)}: ${keys}.`;
    const remedy = "Nothing was switched, and the imports go on. Stop all writers, and switch again";
    return new AppError("import.written", `etcd was written during the switch: ${write}.${written} ${remedy}`);
  }

  #writesOfPeriod(): Promise<readonly Write[]> {
    const startMs = this.#parts.clock.monoMs() - this.#quietMs;
    return this.#parts.own.writes.select(({ seenMs }) => seenMs > startMs);
  }
}
