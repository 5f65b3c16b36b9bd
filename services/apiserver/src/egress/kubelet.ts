// Resolves a node's kubelet address, and the container that a request refers to.
import {
  badRequest,
  childAt,
  isSimulatedNode,
  type JsonObject,
  type KubeObject,
  notFound,
  numberAt,
  objectsAt,
  realContainersHint,
  serviceUnavailable,
  stringAt,
} from "@keelson/api";
import type { Outcome } from "../outcome.ts";
import type { ObjectStore } from "../storage/object-store.ts";

const kubeletPort = 10250;

/** `https://ip:port` of a node's kubelet. */
export function kubeletOf(objects: ObjectStore, nodeName: string): Outcome<string> {
  const node = objects.cached(`/registry/minions/${nodeName}`)?.object;
  if (node === undefined) return { ok: false, status: notFound({ group: "", resource: "nodes" }, nodeName) };
  const status = childAt(node, "status");
  const addresses = objectsAt(status, "addresses");
  const wanted = ["InternalIP", "Hostname", "ExternalIP"];
  const found = wanted.flatMap((type) => addresses.filter((address) => stringAt(address, "type") === type))[0];
  if (found === undefined) return { ok: false, status: serviceUnavailable(`node ${nodeName} has no address`) };
  const declaredPort = numberAt(status, "daemonEndpoints", "kubeletEndpoint", "Port");
  if (!declaredPort && isSimulatedNode(node)) {
    const problem = `node ${nodeName} is simulated without a kubelet, so it has no logs, exec or port-forward`;
    return { ok: false, status: badRequest(`${problem}; ${realContainersHint}`) };
  }
  const port = declaredPort || kubeletPort;
  const host = stringAt(found, "address");
  return { ok: true, value: `https://${host.includes(":") ? `[${host}]` : host}:${port}` };
}

export type ContainerChoice =
  | { readonly ok: true; readonly name: string }
  | { readonly ok: false; readonly problem: string };

/** The container that is named, or the only one. */
export function containerOf(pod: KubeObject, wanted: string): ContainerChoice {
  const spec = childAt(pod, "spec");
  const name = pod.metadata.name ?? "";
  const names = (list: string): string[] =>
    objectsAt(spec, list).map((container: JsonObject) => stringAt(container, "name"));
  const [main, init, ephemeral] = [names("containers"), names("initContainers"), names("ephemeralContainers")];
  if (wanted !== "") {
    if ([...main, ...init, ...ephemeral].includes(wanted)) return { ok: true, name: wanted };
    return { ok: false, problem: `container ${wanted} is not valid for pod ${name}` };
  }
  if (main.length === 1) return { ok: true, name: main[0] ?? "" };
  if (main.length === 0) return { ok: false, problem: `a container name must be specified for pod ${name}` };
  const more = init.length === 0 ? "" : ` or one of the init containers: [${init.join(" ")}]`;
  return {
    ok: false,
    problem: `a container name must be specified for pod ${name}, choose one of: [${main.join(" ")}]${more}`,
  };
}
