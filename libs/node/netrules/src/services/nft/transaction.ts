// Turns the difference between two states of a table into one nft transaction, ordered so that nothing refers to a
// missing chain or set.
import { serviceTable, type Dialect } from "./dialect.ts";

export type Difference = {
  /** `container key`. */
  readonly elementsGone: readonly string[];
  readonly elementsNew: readonly (readonly [id: string, value: string])[];
  readonly chainsGone: readonly string[];
  /** New ones, and those whose rules changed. */
  readonly chains: ReadonlyMap<string, readonly string[]>;
  readonly setsGone: readonly string[];
  readonly sets: ReadonlyMap<string, string>;
  readonly maps: ReadonlyMap<string, string>;
};

/** Empty when there is no difference. */
export function transactionOf(difference: Difference, { ip }: Dialect): string {
  const table = `${ip} ${serviceTable}`;
  const { chains, chainsGone, sets, setsGone, maps } = difference;
  const lines = [
    ...elementCommands(
      `delete element ${table}`,
      difference.elementsGone.map((id) => [id, ""]),
    ),
    ...[...maps].map(([name, declaration]) => `add map ${table} ${name} ${declaration}`),
    ...[...sets].map(([name, declaration]) => `add set ${table} ${name} ${declaration}`),
    ...[...chains.keys()].map((name) => `add chain ${table} ${name}`),
    ...[...chains.keys(), ...chainsGone].map((name) => `flush chain ${table} ${name}`),
    ...[...chains].flatMap(([name, rules]) => rules.map((rule) => `add rule ${table} ${name} ${rule}`)),
    ...elementCommands(`add element ${table}`, difference.elementsNew),
    ...chainsGone.map((name) => `delete chain ${table} ${name}`),
    ...setsGone.map((name) => `delete set ${table} ${name}`),
  ];
  return lines.map((line) => `${line}\n`).join("");
}

/** One command for each map and set. */
function elementCommands(
  command: string,
  elements: readonly (readonly [id: string, value: string])[],
): readonly string[] {
  const groups = new Map<string, string[]>();
  for (const [id, value] of elements) {
    const space = id.indexOf(" ");
    const container = id.slice(0, space);
    let group = groups.get(container);
    if (group === undefined) groups.set(container, (group = []));
    const key = id.slice(space + 1);
    group.push(value === "" ? key : `${key} : ${value}`);
  }
  return [...groups].map(([container, keys]) => `${command} ${container} { ${keys.join(", ")} }`);
}
