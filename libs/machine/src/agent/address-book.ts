// Where the other control-plane machines are now, for this machine's member of the store: it knows them by addresses that may be
// old. The file has lines as in /etc/hosts; the store reads it again when it changes.
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";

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

  get addresses(): readonly string[] {
    return [...this.#entries.values()];
  }

  /** False when it was known. */
  note(name: string, address: string): boolean {
    if (this.#entries.get(name) === address) return false;
    this.#entries.set(name, address);
    writeWhole(this.file, [...this.#entries].map((entry) => `${entry[1]} ${entry[0]}\n`).join(""));
    return true;
  }
}
