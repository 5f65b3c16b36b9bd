// PTR names by address. Several objects may give an address the same name; it is removed with the last of them.
import { formatIpUncompressed } from "@keelson/base";

export type ReverseName = { readonly address: Uint8Array; readonly name: string };

export class ReverseNames {
  readonly #byOwner = new Map<string, readonly ReverseName[]>();
  readonly #byAddress = new Map<string, Map<string, number>>();

  /** Replaces the names that `owner` had set. */
  set(owner: string, names: readonly ReverseName[]): void {
    for (const { address, name } of this.#byOwner.get(owner) ?? [])
      this.#count(formatIpUncompressed(address), name, -1);
    for (const { address, name } of names) this.#count(formatIpUncompressed(address), name, 1);
    if (names.length === 0) this.#byOwner.delete(owner);
    else this.#byOwner.set(owner, names);
  }

  get(address: Uint8Array): readonly string[] {
    return [...(this.#byAddress.get(formatIpUncompressed(address))?.keys() ?? [])];
  }

  #count(address: string, name: string, change: 1 | -1): void {
    let names = this.#byAddress.get(address);
    if (names === undefined) this.#byAddress.set(address, (names = new Map()));
    const count = (names.get(name) ?? 0) + change;
    if (count > 0) names.set(name, count);
    else names.delete(name);
    if (names.size === 0) this.#byAddress.delete(address);
  }
}
