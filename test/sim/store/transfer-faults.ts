// Faults while a member receives a snapshot. A transfer takes milliseconds here, so faults at random times hardly hit one.
import type { Prng } from "@keelson/base";
import type { StateLoader, StoreState } from "@keelson/etcd";
import type { SimNetwork } from "@keelson/sim";
import type { SimContext } from "./context.ts";

type Receiver = {
  readonly name: string;
  readonly number: number;
  readonly process: unknown;
  powerLoss(): void;
  start(): void;
};

export type TransferParts = { readonly context: SimContext; readonly network: SimNetwork; readonly prng: Prng };

/** In each period one member is down for long enough to need a snapshot. */
const periodMs = 2_000;
const downMs = 1_000;

/** Call it at each start of a member. It makes the member fall behind, and cuts the transfers that follow. */
export function disturbTransfers({ context, network, prng }: TransferParts, member: Receiver, state: StoreState): void {
  const { options, scheduler } = context;
  const { process } = member;
  const strikes = (chance: number): boolean => scheduler.nowMs < options.safetyMs && prng.chance(chance);
  const losePower = (forMs: number): void => {
    if (member.process !== process || scheduler.nowMs + forMs >= options.safetyMs) return;
    context.story(`power-loss ${member.name} ${forMs} ms`);
    member.powerLoss();
    scheduler.schedule(forMs, 5, () => member.start());
  };
  for (let atMs = member.number * periodMs; atMs < options.safetyMs; atMs += options.members * periodMs)
    if (atMs > scheduler.nowMs) scheduler.schedule(atMs - scheduler.nowMs, 5, () => losePower(downMs));
  const disturbed = (kind: string, loader: StateLoader): StateLoader => {
    const hadFiles = state.copies.hasReceivedFiles;
    let wasReset = false;
    return {
      push: (chunk) => {
        loader.push(chunk);
        if (!wasReset && strikes(0.1)) {
          wasReset = true;
          context.story(`reset ${member.name} during a transfer`);
          scheduler.schedule(0, 5, () => network.reset(member.name, member.name)); // all of its connections
        }
        if (!hadFiles && state.copies.hasReceivedFiles && strikes(0.2)) {
          state.flush().catch(() => undefined); // a commit, which the power loss may or may not interrupt
          scheduler.schedule(3 * options.syncMs * prng.float(), 5, () => losePower(20));
          throw new Error("the transfer must not end before that");
        }
      },
      prepare: () => loader.prepare?.() ?? [],
      abort: () => loader.abort(),
      finish: () => {
        loader.finish();
        context.count(`${kind} installed`);
        if (wasReset) context.count(`${kind} installed across a reset`);
        if (hadFiles) context.count(`${kind} installed after an unfinished one`);
      },
    };
  };
  const beginDump = state.beginLoad.bind(state);
  const beginCopy = state.copies.beginLoad.bind(state.copies);
  state.beginLoad = (loadOptions) => disturbed("dump", beginDump(loadOptions));
  state.copies.beginLoad = () => disturbed("copy", beginCopy());
}
