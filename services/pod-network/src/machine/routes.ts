// Routes to the pods of other nodes. They carry a protocol number of their own, so that routes left by an earlier run
// are found and other programs' routes are never touched.
import type { Programs } from "@keelson/ports";
import type { OtherNode } from "../node.ts";
import { overlayLink } from "./overlay.ts";
import { run } from "./run.ts";
import { wireGuardLink } from "./wireguard.ts";

/** In no list of /etc/iproute2/rt_protos. */
const routeProtocol = "107";

/** Destination → next hop, in the syntax of `ip route`: `via ADDRESS`, `dev LINK`, `unreachable`. */
export type Routes = ReadonlyMap<string, string>;

type RouteEntry = {
  readonly type?: string;
  readonly table?: string;
  readonly dst: string;
  readonly gateway?: string;
  readonly dev?: string;
  readonly flags?: readonly string[];
};

/**
 * One route per pod CIDR of another node, through the overlay where `isOffLink` says so. Unassigned addresses of this
 * node's pod CIDRs are unreachable; otherwise packets to them would loop through the default route. So are the pods of
 * a node that accepts only encrypted traffic.
 */
export function wantedRoutes(
  others: readonly OtherNode[],
  ownCidrs: readonly string[],
  isOffLink: (node: OtherNode) => boolean,
): Routes {
  const routes = new Map(ownCidrs.map((cidr) => [cidr, "unreachable"]));
  for (const node of others) {
    if (routes.has(node.podCidr)) continue;
    if (node.publicKey !== undefined) routes.set(node.podCidr, "unreachable");
    else if (isOffLink(node)) routes.set(node.podCidr, `via ${node.first} dev ${overlayLink} onlink`);
    else if (node.address !== undefined) routes.set(node.podCidr, `via ${node.address}`);
  }
  return routes;
}

/** With WireGuard. `reachable`: the pod CIDRs of its peers. There is no other way to the rest. */
export function encryptedRoutes(
  others: readonly OtherNode[],
  ownCidrs: readonly string[],
  reachable: ReadonlySet<string>,
): Routes {
  const all = [...ownCidrs, ...others.map(({ podCidr }) => podCidr)];
  return new Map(all.map((cidr) => [cidr, reachable.has(cidr) ? `dev ${wireGuardLink}` : "unreachable"]));
}

export function withoutClearText(routes: Routes): Routes {
  return new Map([...routes].map(([cidr, how]) => [cidr, how === `dev ${wireGuardLink}` ? how : "unreachable"]));
}

/** The changes from one to the other, as `ip -batch` reads them. */
export function routeChanges(present: Routes, wanted: Routes): readonly string[] {
  const gone = [...present.keys()].filter((destination) => !wanted.has(destination));
  const changed = [...wanted].filter(([destination, how]) => present.get(destination) !== how);
  return [
    ...gone.map((destination) => `route del ${destination} proto ${routeProtocol}`),
    ...changed.map(([destination, how]) =>
      how === "unreachable"
        ? `route replace unreachable ${destination} proto ${routeProtocol}`
        : `route replace ${destination} ${how} proto ${routeProtocol}`,
    ),
  ];
}

export async function presentRoutes(programs: Programs): Promise<Routes> {
  // Only with `table all` does one listing have both families.
  const answer = await run(programs, "ip", ["-json", "route", "show", "table", "all", "proto", routeProtocol]);
  const entries = JSON.parse(answer === "" ? "[]" : answer) as readonly RouteEntry[];
  return new Map(
    entries
      .filter(({ table = "main" }) => table === "main")
      .map(({ dst, ...route }) => [
        dst.includes("/") ? dst : `${dst}/${dst.includes(":") ? 128 : 32}`,
        nextHopOf(route),
      ]),
  );
}

function nextHopOf({ type, gateway, dev = "", flags }: Omit<RouteEntry, "dst">): string {
  if (type === "unreachable") return "unreachable";
  if (gateway === undefined) return `dev ${dev}`;
  return `via ${gateway}${flags?.includes("onlink") === true ? ` dev ${dev} onlink` : ""}`;
}

/** Reconciles the machine's routes with `wanted`. A route that fails does not block the others. */
export async function setRoutes(programs: Programs, wanted: Routes): Promise<number> {
  const changes = routeChanges(await presentRoutes(programs), wanted);
  if (changes.length > 0) await run(programs, "ip", ["-force", "-batch", "-"], `${changes.join("\n")}\n`);
  return changes.length;
}
