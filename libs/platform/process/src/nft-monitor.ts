// Tells the owner of nftables tables when another program changes them, from the kernel's notifications (`nft monitor`).
//
// The kernel also reports our own transactions, and does not say reliably who made one: its process IDs are those of the host,
// not of a node's namespace. So each of ours begins by creating and deleting an empty table, which marks it.
import { AppError, nextBackoffMs } from "@keelson/base";
import type { Logger, Programs, Scope } from "@keelson/ports";

const marker = "inet keelson-transaction";
/** Pauses before the monitor is asked again whether it listens, or is started again. They double. */
const pauseMinMs = 50;
const pauseMaxMs = 30_000;

/** Marks the commands of an `nft -f` as ours. Every write to a monitored table needs it, or it would be undone for ever. */
export function ownTransaction(commands: string): string {
  return `add table ${marker}\ndelete table ${marker}\n${commands}`;
}

export type NftMonitorOptions = {
  readonly programs: Programs;
  readonly logger: Logger;
  /** Another program has changed this table, such as `ip keelson-pods`. */
  readonly onChange: (table: string) => void;
  /** The monitor has begun to listen, at its start or after it lost events. Any table may have changed before. */
  readonly onListening: () => void;
};

/** Runs until the scope stops. It does nothing on a host without nftables. */
export async function monitorNftables(options: NftMonitorOptions, scope: Scope): Promise<void> {
  const { programs, logger } = options;
  let pauseMs = pauseMinMs;
  while (!scope.stopped && (await sendMarker(programs))) {
    const reader = new TransactionReader(options);
    const monitor = programs.follow?.("nft", ["monitor"], (line) => {
      // After a loss, the rest of one transaction could pass for a part of another.
      if (line.startsWith("# ERROR")) monitor?.stop();
      else reader.read(line);
    });
    if (monitor === undefined) return;
    const forget = scope.onStop(monitor.stop);
    const waiting = scope.child("until nft monitor listens");
    waiting.run("send markers", async () => {
      // The program does not say when it has subscribed, but then it reports a marker.
      for (let waitMs = pauseMinMs; ; waitMs = nextBackoffMs(waitMs, pauseMinMs, pauseMaxMs)) {
        await waiting.sleep(waitMs);
        if (reader.isListening || waiting.stopped) return;
        await sendMarker(programs);
      }
    });
    await monitor.ended;
    forget();
    await waiting.stop();
    if (!scope.stopped) logger.log("warn", "nft monitor has ended or lost events; starting it again");
    pauseMs = reader.isListening ? pauseMinMs : nextBackoffMs(pauseMs, pauseMinMs, pauseMaxMs);
    await scope.sleep(pauseMs);
  }
}

/** False if nft cannot work here at all. */
async function sendMarker(programs: Programs): Promise<boolean> {
  if (programs.follow === undefined) return false;
  try {
    const { stderr } = await programs.run("nft", ["-f", "-"], { input: ownTransaction("") });
    return !/not permitted|not supported/.test(stderr);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return error.code !== "program.missing";
  }
}

/** Reads lines such as `delete rule ip keelson-pods ingress handle 4`. A comment ends each transaction. */
class TransactionReader {
  readonly #options: NftMonitorOptions;
  readonly #tables = new Set<string>();
  isListening = false;

  constructor(options: NftMonitorOptions) {
    this.#options = options;
  }

  read(line: string): void {
    if (!line.startsWith("# new generation")) {
      const table = /^[a-z ]+? ((?:ip6?|inet) \S+)/.exec(line)?.[1];
      if (table !== undefined) this.#tables.add(table);
      return;
    }
    // The first transaction may have been seen only in part, without its marker.
    if (!this.isListening) this.#options.onListening();
    else if (!this.#tables.has(marker)) for (const table of this.#tables) this.#options.onChange(table);
    this.isListening = true;
    this.#tables.clear();
  }
}
