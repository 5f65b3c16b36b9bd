// Parts of nft commands that the tables of a fenced node and of a witness share.
import { addressesOf } from "../services/addresses.ts";
import { dialects } from "../services/nft/dialect.ts";
import { elementCommands } from "../policies/nft-table.ts";

/** A key for a set of type `mark` that is the same for every packet. nft has no syntax for looking up a constant. */
export function constantKey(value: number): string {
  return `meta mark and 0 or ${value}`;
}

type AddressSet = { readonly name: string; readonly addresses: readonly string[]; readonly timeoutMs?: number };

/** Replaces the elements of the sets NAME4 and NAME6, and creates them if need be. */
export function addressSetCommands(table: string, { name, addresses, timeoutMs }: AddressSet): readonly string[] {
  const timeout = timeoutMs === undefined ? "" : ` timeout ${timeoutMs}ms;`;
  return Object.values(dialects).flatMap(({ family, address }) => [
    `add set ${table} ${name}${family} { type ${address};${timeout} }`,
    `flush set ${table} ${name}${family}`,
    ...elementCommands(`add element ${table} ${name}${family}`, addressesOf(addresses, family)),
  ]);
}
