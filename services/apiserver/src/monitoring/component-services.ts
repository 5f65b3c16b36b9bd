// Keeps the headless Services in kube-system through which Prometheus finds the components, with the labels and port names
// that kube-prometheus selects. Each API server adds the components of its host. An address stays until its Node is deleted,
// so that a component that is down is seen to be down.
import { type KubeObject, numberAt, objectsAt, stringAt } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { Scope } from "@keelson/ports";
import { type EndpointsParts, put } from "../bootstrap/endpoints.ts";
import { cachedNodes } from "../cache/cached-nodes.ts";
import { ensure } from "../storage/system-writes.ts";
import type { ComponentMetrics, ComponentName } from "./flags.ts";

export type Target = { readonly ip: string; readonly port: number };

const everyMs = 10_000;
const namespace = "kube-system";
const managedBy = { "app.kubernetes.io/managed-by": "keelson" } as const;

const services: Readonly<Record<ComponentName, { readonly portName: string; readonly port: number }>> = {
  "kube-scheduler": { portName: "https-metrics", port: 10_259 },
  "kube-controller-manager": { portName: "https-metrics", port: 10_257 },
  "kube-dns": { portName: "metrics", port: 9_153 },
  "kube-proxy": { portName: "http-metrics", port: 10_249 },
};

export type Publication = { readonly components: readonly ComponentMetrics[]; readonly ip: string };

export async function runComponentServices(
  parts: EndpointsParts,
  publication: Publication,
  scope: Scope,
): Promise<void> {
  while (!scope.stopped) {
    try {
      await publishComponents(parts, publication);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      parts.world.telemetry.logger.log("warn", "failed to publish the components' metrics", {
        cause: messageOf(error),
      });
    }
    await scope.sleep(everyMs);
  }
}

export async function publishComponents(parts: EndpointsParts, { components, ip: ownIp }: Publication): Promise<void> {
  const nodeIps = cachedNodes(parts.cache).flatMap((node) => {
    const address = objectsAt(node, "status", "addresses").find((one) => stringAt(one, "type") === "InternalIP");
    return address === undefined ? [] : [stringAt(address, "address")];
  });
  const apiIps = targetsOf(parts.objects.cached("/registry/services/endpoints/default/kubernetes")?.object).map(
    ({ ip }) => ip,
  );
  const known = new Set([ownIp, ...nodeIps, ...apiIps]);
  for (const [component, own] of Map.groupBy(components, ({ name }) => name)) {
    const name = `${component}-metrics`;
    const labels = { ...managedBy, "app.kubernetes.io/name": component, "k8s-app": component };
    const metadata = { name, namespace, labels };
    const { portName, port } = services[component];
    const key = `/registry/services/endpoints/${namespace}/${name}`;
    const targets =
      component === "kube-proxy"
        ? nodeIps.map((ip) => ({ ip, port: own[0]?.port ?? port }))
        : [
            ...targetsOf(parts.objects.cached(key)?.object).filter(({ ip }) => known.has(ip)),
            ...own.map((one) => ({ ip: ownIp, port: one.port })),
          ];
    const spec = {
      type: "ClusterIP",
      clusterIP: "None",
      clusterIPs: ["None"],
      ipFamilies: [ownIp.includes(":") ? "IPv6" : "IPv4"],
      ipFamilyPolicy: "SingleStack",
      internalTrafficPolicy: "Cluster",
      sessionAffinity: "None",
      ports: [{ name: portName, port, targetPort: port, protocol: "TCP" }],
    };
    const service = { apiVersion: "v1", kind: "Service", metadata, spec, status: { loadBalancer: {} } };
    await ensure(parts, `/registry/services/specs/${namespace}/${name}`, service);
    const subsets = subsetsOf(targets, portName);
    if (subsets.length > 0)
      await put(parts, key, { apiVersion: "v1", kind: "Endpoints", metadata, subsets }, ["subsets"]);
  }
}

function targetsOf(endpoints: KubeObject | undefined): readonly Target[] {
  return objectsAt(endpoints, "subsets").flatMap((subset) => {
    const port = numberAt(objectsAt(subset, "ports")[0], "port") ?? 0;
    return objectsAt(subset, "addresses").map((address) => ({ ip: stringAt(address, "ip"), port }));
  });
}

/** Sorted, so that every server computes the same object. */
function subsetsOf(targets: readonly Target[], name: string): readonly object[] {
  const byPort = [...Map.groupBy(targets, ({ port }) => port)].sort(([a], [b]) => a - b);
  return byPort.map(([port, group]) => ({
    addresses: [...new Set(group.map(({ ip }) => ip))].sort().map((ip) => ({ ip })),
    ports: [{ name, port, protocol: "TCP" }],
  }));
}
