// Keeps two generations of a cluster from accepting writes at the same time. Before a control plane starts its store it
// exchanges generations with every machine within reach. One that hears of a newer generation stops for good, then or
// later. One that finds an older generation running waits until that has stopped.
import { isSuperseded, type MachineFacts } from "./facts.ts";
import type { ApiView, GenerationExchange, Send } from "./generation-exchange.ts";
import { exchangeTickMs, roundTicks } from "./limits.ts";
import { superseded, unfinished } from "./plans/rejections.ts";
import { hasStoreMember, type Operation } from "./settings.ts";

export type FencePorts = {
  readonly machine: () => Promise<MachineFacts>;
  /** One round: see `findOlderStores`. */
  readonly exchange: () => Promise<readonly string[]>;
  /** Why the machine has not started yet. */
  readonly onWait: (reason: string) => void;
  readonly isStopped: () => boolean;
};

export type RoundPorts = {
  readonly api: ApiView;
  readonly send: (send: Send) => void;
  readonly sleep: (ms: number) => Promise<void>;
  /** Those of `hosts` at which a store member of this cluster runs, with or without quorum. */
  readonly hostsWithStore: (hosts: readonly string[]) => Promise<readonly string[]>;
};

export type Clearance =
  | { readonly run: Exclude<Operation["run"], "nothing"> }
  | { readonly run: "nothing"; readonly reason: string };

/** What a machine may run, by its own files alone. */
export function clearanceOf(machine: MachineFacts): Clearance {
  const operation = machine.settings?.operation;
  if (isSuperseded(machine)) return { run: "nothing", reason: superseded.reason };
  if (operation?.run === "nothing") return { run: "nothing", reason: unfinished(operation).reason };
  return { run: operation?.run ?? "everything" };
}

/** Resolves when the machine's agent may start processes, or knows that it may not. */
export async function awaitClearance(ports: FencePorts): Promise<Clearance> {
  while (!ports.isStopped()) {
    const machine = await ports.machine();
    const own = clearanceOf(machine);
    if (own.run !== "everything" || !isEstablishedMember(machine)) return own;
    const older = await ports.exchange();
    const informed = clearanceOf(await ports.machine());
    if (informed.run === "nothing" || older.length === 0) return informed;
    ports.onWait(
      `the cluster from before the restore still runs at ${older.join(", ")}: stop it there (systemctl stop keelson)`,
    );
  }
  return { run: "nothing", reason: "the agent is stopping" };
}

/**
 * Workers accept no writes, and a member that `init` or `join` is creating has no vote yet. One that has lost its data counts: it
 * has also forgotten whether it was superseded, and must not be repaired from an old generation.
 */
function isEstablishedMember({ settings, memberId }: MachineFacts): boolean {
  if (memberId !== undefined) return true;
  return settings !== undefined && hasStoreMember(settings) && settings.operation === undefined;
}

/**
 * Announces this machine's generation, and listens for a while. Resolves with the addresses at which a store of an older
 * generation still runs.
 */
export async function findOlderStores(exchange: GenerationExchange, ports: RoundPorts): Promise<readonly string[]> {
  exchange.beginRound();
  for (let tick = 0; tick < roundTicks; tick++) {
    ports.send(exchange.question(ports.api));
    await ports.sleep(exchangeTickMs);
  }
  const suspects = exchange.suspects(ports.api);
  return suspects.length === 0 ? [] : ports.hostsWithStore(suspects);
}
