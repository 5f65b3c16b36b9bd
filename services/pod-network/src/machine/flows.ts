// Deletes the conntrack entries of pods that are gone. Policies accept every packet of a known connection, so a peer that
// keeps sending would otherwise reach the next pod at the same address.
import { AppError } from "@keelson/base";
import type { Programs } from "@keelson/ports";

export class PodFlows {
  readonly #programs: Programs;
  #addresses: ReadonlySet<string> = new Set();

  constructor(programs: Programs) {
    this.#programs = programs;
  }

  /** `addresses`: those of this node's sandboxes, once the packet filter has closed all others. */
  async keepOnly(addresses: readonly string[]): Promise<void> {
    const present = new Set(addresses);
    const gone = [...this.#addresses].filter((address) => !present.has(address));
    this.#addresses = present;
    try {
      // It exits with 1 if no entry matches.
      for (const address of gone)
        for (const side of ["--orig-src", "--reply-src"]) await this.#programs.run("conntrack", ["-D", side, address]);
    } catch (error) {
      if (!(error instanceof AppError)) throw error; // without the program, the entries expire when they are idle
    }
  }
}
