// The dummy interface that holds the Service addresses, so that packets to them are delivered locally.
import { AppError } from "@keelson/base";
import { addressesOf, type Family } from "@keelson/netrules";
import type { Programs } from "@keelson/ports";

export const dummyLink = "keelson-proxy";

export type NodeAddresses = {
  /** The addresses of the dummy interface; undefined if it does not exist. */
  readonly own: readonly string[] | undefined;
  /** The addresses of all other interfaces except loopback. */
  readonly node: Readonly<Record<Family, readonly string[]>>;
};

type LinkEntry = {
  readonly ifname: string;
  readonly addr_info?: readonly { readonly local?: string; readonly scope?: string }[];
};

export async function readAddresses(programs: Programs): Promise<NodeAddresses> {
  const links = JSON.parse(await ip(programs, ["-json", "address", "show"])) as readonly LinkEntry[];
  const textsOf = ({ addr_info = [] }: LinkEntry): readonly (string | undefined)[] =>
    addr_info.flatMap(({ local, scope }) => (scope === "link" ? [] : [local]));
  const own = links.find(({ ifname }) => ifname === dummyLink);
  const others = links.filter(({ ifname }) => ifname !== dummyLink && ifname !== "lo").flatMap(textsOf);
  const texts = own === undefined ? undefined : textsOf(own);
  return {
    own: texts === undefined ? undefined : [...addressesOf(texts, 4), ...addressesOf(texts, 6)],
    node: { 4: addressesOf(others, 4), 6: addressesOf(others, 6) },
  };
}

/** Gives the link exactly these addresses. */
export async function setAddresses(
  programs: Programs,
  { own }: NodeAddresses,
  wanted: readonly string[],
): Promise<void> {
  const [before, after] = [new Set(own), new Set(wanted)];
  const lines = [
    // A bridge without ports: unlike the dummy driver, every kernel that runs containers has it.
    ...(own === undefined ? [`link add ${dummyLink} type bridge`, `link set ${dummyLink} up`] : []),
    ...[...before].filter((address) => !after.has(address)).map((address) => `address del ${whole(address)}`),
    ...[...after].filter((address) => !before.has(address)).map((address) => `address add ${whole(address)} nodad`),
  ].map((line) => (line.startsWith("address") ? `${line} dev ${dummyLink}\n` : `${line}\n`));
  if (lines.length > 0) await ip(programs, ["-batch", "-"], lines.join(""));
}

export async function removeDummyLink(programs: Programs): Promise<void> {
  await ip(programs, ["link", "delete", dummyLink]);
}

function whole(address: string): string {
  return `${address}/${address.includes(":") ? 128 : 32}`;
}

async function ip(programs: Programs, args: readonly string[], input = ""): Promise<string> {
  const { code, stderr, stdout } = await programs.run("ip", args, { input });
  if (code === 0) return stdout;
  throw new AppError("proxy.refused", `ip ${args.join(" ")}: ${stderr.trim().slice(0, 500)}`, { retryable: true });
}
