// Removes the files of an unfinished copy when no transfer comes to continue it, as when the member has caught up from
// another leader's log. They take space, and an erasure does not reach into them.
import type { StoreState } from "@keelson/etcd";
import type { Scope } from "@keelson/ports";
import { erasuresHead } from "./history-keys.ts";
import { receivedFilesKeptMs } from "./limits.ts";

type ReceivingState = Pick<StoreState, "copies" | "heads">;

export class CopyExpiry {
  readonly #state: ReceivingState;
  readonly #scope: Scope;
  /** Set while files wait for a transfer. */
  #wait: { readonly erasuresHead: number } | undefined;

  constructor(state: ReceivingState, scope: Scope) {
    this.#state = state;
    this.#scope = scope;
  }

  /** Call it when the member starts, and after a transfer has failed. */
  start(): void {
    if (!this.#state.copies.hasReceivedFiles || this.#scope.stopped) return;
    const wait = { erasuresHead: erasuresHead(this.#state) };
    this.#wait = wait;
    this.#scope.run("copy-expiry", async (scope) => {
      await scope.sleep(receivedFilesKeptMs);
      if (!scope.stopped && this.#wait === wait) this.#expire();
    });
  }

  /** Call it when a transfer begins. */
  cancel(): void {
    this.#wait = undefined;
  }

  /** Call it after each applied batch. */
  poke(): void {
    if (this.#wait !== undefined && erasuresHead(this.#state) > this.#wait.erasuresHead) this.#expire();
  }

  #expire(): void {
    this.#wait = undefined;
    this.#state.copies.discardReceivedFiles();
  }
}
