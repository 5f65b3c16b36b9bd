// Routes to the pods of other nodes. They carry a protocol number of their own, so that routes left by an earlier run
// are found and other programs' routes are never touched.
import type { Programs } from "@keelson/ports";
import type { OtherNode } from "../node.ts";
import { overlayLink } from "./overlay.ts";
import { run } from "./run.ts";

/** In no list of /etc/iproute2/rt_protos. */
const routeProtocol = "107";

/** Destination → next hop, in the syntax of `ip route`: `via ADDRESS`, `unreachable`. */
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
 * node's pod CIDRs are unreachable; otherwise packets to them would loop through the default route.
 */
export function wantedRoutes(
  others: readonly OtherNode[],
  ownCidrs: readonly string[],
  isOffLink: (node: OtherNode) => boolean,
): Routes {
  const routes = new Map(ownCidrs.map((cidr) => [cidr, "unreachable"]));
  for (const node of others) {
    if (routes.has(node.podCidr)) continue;
    if (isOffLink(node)) routes.set(node.podCidr, `via ${node.first} dev ${overlayLink} onlink`);
    else if (node.address !== undefined) routes.set(node.podCidr, `via ${node.address}`);
  }
  return routes;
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
      .map(({ type, dst, gateway, dev, flags }) => [
        dst.includes("/") ? dst : `${dst}/${dst.includes(":") ? 128 : 32}`,
        type === "unreachable"
          ? "unreachable"
          : `via ${gateway ?? ""}${flags?.includes("onlink") === true ? ` dev ${dev ?? ""} onlink` : ""}`,
      ]),
  );
}

/** Reconciles the machine's routes with `wanted`. A route that fails does not block the others. */
export async function setRoutes(programs: Programs, wanted: Routes): Promise<number> {
  const changes = routeChanges(await presentRoutes(programs), wanted);
  if (changes.length > 0) await run(programs, "ip", ["-force", "-batch", "-"], `${changes.join("\n")}\n`);
  return changes.length;
}
