// One request that changes several objects of a kind, seen by a client that takes one event from each watch and resumes
// from that event's resource version.
import { type JsonObject, stringAt } from "@keelson/api";
import { must } from "@keelson/base";
import { configMap } from "../../sequences/objects.ts";
import type { Observer, Scenario } from "../observer.ts";
import { until } from "../wait.ts";
import { eventsOf } from "../watches.ts";
import { awaitQuotas } from "./quotas.ts";

const watchesMax = 10;

/** Notes each object's first event, and whether the client gets as far as the object that `write` creates last. */
async function observeResumed(
  observer: Observer,
  name: string,
  how: { path: string; write: () => Promise<void>; end: JsonObject },
) {
  let version = stringAt(await observer.prepare("GET", how.path), "metadata", "resourceVersion");
  await how.write();
  await observer.create(how.end);
  const seen = new Set<string>();
  const end = `ADDED ${stringAt(how.end, "metadata", "name")}`;
  for (let count = 0; count < watchesMax && !seen.has(end); count++) {
    const watch = await observer.server.watch({
      method: "GET",
      path: `${how.path}?watch=true&resourceVersion=${version}`,
    });
    await until("an event", () => eventsOf(watch).length > 0);
    watch.close();
    const { type, object } = must(eventsOf(watch)[0], "an event has arrived");
    seen.add(`${type} ${stringAt(object, "metadata", "name")}`);
    version = stringAt(object, "metadata", "resourceVersion");
  }
  observer.note(name, { response: [...seen] });
  await observer.remove(how.end);
}

async function quotas(observer: Observer): Promise<void> {
  const quota = (name: string): JsonObject => ({ apiVersion: "v1", kind: "ResourceQuota", metadata: { name } });
  const hard = { configmaps: "10" };
  for (const name of ["a", "b", "c"])
    await observer.create({ ...quota(name), spec: { hard }, status: { hard, used: { configmaps: "0" } } });
  await awaitQuotas(observer);
  const write = async (): Promise<void> => void (await observer.create(configMap));
  await observeResumed(observer, "three quotas", { path: observer.pathOf(quota("")), write, end: quota("end") });
}

async function addresses(observer: Observer): Promise<void> {
  const clusterIPs = ["10.96.0.51", "fd00:96::51"];
  const spec = { ports: [{ port: 80 }], clusterIP: "10.96.0.51", clusterIPs, ipFamilyPolicy: "RequireDualStack" };
  const service = { apiVersion: "v1", kind: "Service", metadata: { name: "a" }, spec };
  const end = {
    apiVersion: "networking.k8s.io/v1",
    kind: "IPAddress",
    metadata: { name: "192.0.2.9" },
    spec: { parentRef: { group: "example.com", resource: "gateways", name: "a" } },
  };
  const how = { path: observer.pathOf(end), end };
  await observeResumed(observer, "two new addresses", {
    ...how,
    write: async () => void (await observer.create(service)),
  });
  await observeResumed(observer, "two released addresses", { ...how, write: () => observer.remove(service) });
}

export const resumeScenarios: Readonly<Record<string, Scenario>> = {
  "resumed-watch-quotas": quotas,
  "resumed-watch-addresses": addresses,
};
