// The route controller: keeps one route of the cloud per pod CIDR, and deletes the other routes within the cluster's
// pod ranges. It reports in each Node's condition NetworkUnavailable, unless a pod network maintains that.
import { formatTime, ipFamily, isCidr, isStrictlyWithin, jsonEqual, type Node, resources } from "@keelson/api";
import { messageOf } from "@keelson/base";
import type { Route, Routes } from "../provider.ts";
import { type CloudController, type CloudWorld, recorderOf, write } from "./cloud-controller.ts";

export type RouteOptions = { readonly clusterCidrs: readonly string[]; readonly periodMs: number };

const name = "node-route-controller";
const type = resources.nodes;
const everyRoute = "routes";

const created = { status: "False", reason: "RouteCreated", message: "RouteController created a route" };
const missing = { status: "True", reason: "NoRouteCreated", message: "RouteController failed to create a route" };

export function routeController(world: CloudWorld, routes: Routes, options: RouteOptions): CloudController {
  const nodes = world.informers.of(type);
  const record = recorderOf(world, type, name);
  const syncs = world.telemetry.metrics.counter("route_controller_route_sync_total", "Number of syncs of the routes.");
  let hasNodeChanged = false;
  const isOurs = ({ cidr }: Route): boolean =>
    isCidr(cidr) && options.clusterCidrs.some((range) => cidr === range || isStrictlyWithin(cidr, range));
  const createAll = async (node: Node, absent: readonly Route[]): Promise<boolean> => {
    try {
      for (const route of absent) await routes.create(route);
      return true;
    } catch (error) {
      record(node, "Warning", "FailedToCreateRoute", `Could not create a route to the node: ${messageOf(error)}`);
      return false;
    }
  };
  const report = async (key: string, wanted: typeof created): Promise<void> => {
    const node = nodes.get(key);
    const all = node?.status?.conditions ?? [];
    const present = all.find((one) => one.type === "NetworkUnavailable");
    if (node === undefined || present?.reason === wanted.reason) return;
    if (present !== undefined && present.reason !== created.reason && present.reason !== missing.reason) return;
    const now = formatTime(world.clock.wallMs());
    const condition = { type: "NetworkUnavailable", ...wanted, lastHeartbeatTime: now, lastTransitionTime: now };
    const patch = { status: { conditions: [...all.filter((one) => one !== present), condition] } };
    await write(world, type, node, { patch, why: wanted.message, subresource: "status" });
  };
  return {
    name,
    watch: (enqueue) => {
      enqueue(everyRoute);
      return [
        nodes.onChange(({ object, previous }) => {
          if (jsonEqual(routesOf(object), routesOf(previous))) return;
          hasNodeChanged = true;
          enqueue(everyRoute);
        }),
      ];
    },
    reconcile: async () => {
      const trigger = hasNodeChanged ? "node_change" : "periodic";
      hasNodeChanged = false;
      const present = new Map((await routes.list()).filter(isOurs).map((route) => [idOf(route), route]));
      const wanted = nodes.list().map((node) => ({ node, own: routesOf(node).filter(isOurs) }));
      const wantedIds = new Set(wanted.flatMap(({ own }) => own.map(idOf)));
      const isInSync = wantedIds.size === present.size && present.keys().every((id) => wantedIds.has(id));
      syncs.add(1, { trigger, outcome: isInSync ? "noop" : "changed" });
      const failures: unknown[] = [];
      const noted = (error: unknown): void => void failures.push(error);
      // Deletions go first, since a new route may have the destination of an old one.
      for (const [id, route] of present) if (!wantedIds.has(id)) await routes.delete(route).catch(noted);
      for (const { node, own } of wanted.filter((one) => one.own.length > 0)) {
        const isRouted = await createAll(
          node,
          own.filter((route) => !present.has(idOf(route))),
        );
        await report(node.metadata.name ?? "", isRouted ? created : missing).catch(noted);
      }
      if (failures.length > 0) throw failures[0];
      return options.periodMs;
    },
  };
}

function routesOf(node: Node | undefined): readonly Route[] {
  const internal = (node?.status?.addresses ?? []).filter((one) => one.type === "InternalIP");
  return (node?.spec?.podCIDRs ?? []).flatMap((cidr) => {
    const target = internal.find(({ address }) => ipFamily(address) === ipFamily(cidr.split("/")[0] ?? ""));
    return target === undefined ? [] : [{ cidr, nodeAddress: target.address }];
  });
}

function idOf({ cidr, nodeAddress }: Route): string {
  return `${cidr} ${nodeAddress}`;
}
