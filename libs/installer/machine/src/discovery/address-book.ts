// The current addresses of the other control-plane machines, for the local store member, whose peer URLs may be stale.
// A worker asks these addresses, and those of standbys, when it has lost the API.
// The file has the format of /etc/hosts; the store reloads it when it changes.
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { MachineFiles } from "../files.ts";
import { unlessDiskIsFull } from "../full-disk.ts";

export class AddressBook {
  readonly file: string;
  readonly #entries: Map<string, string>;

  constructor(file: string) {
    this.file = file;
    const text = existsSync(file) ? readFileSync(file, "utf8") : "";
    this.#entries = new Map(
      text.split("\n").flatMap((line) => {
        const [address = "", name] = line.split(" ");
        return name === undefined ? [] : [[name, address] as const];
      }),
    );
  }

  /** Addresses by the machines' names. */
  get entries(): ReadonlyMap<string, string> {
    return this.#entries;
  }

  get addresses(): readonly string[] {
    return [...this.#entries.values()];
  }

  /** Returns false when the entry is unchanged. */
  note(name: string, address: string): boolean {
    if (this.#entries.get(name) === address) return false;
    this.#entries.set(name, address);
    unlessDiskIsFull(() =>
      writeWhole(this.file, [...this.#entries].map((entry) => `${entry[1]} ${entry[0]}\n`).join("")),
    );
    return true;
  }
}

/** Where the store finds members whose addresses have changed. */
export function peerAddressesFile({ layout }: MachineFiles): string {
  return layout.data("peer-addresses");
}
