// Scenarios that run on both kinds of dual-stack cluster, and pods that serve both families.
import type { Pod, PodSpec, Service } from "@keelson/api";
import type { IpFamilyName } from "../../../../../../libs/installer/local/src/machines/machine-network.ts";
import { shell } from "../../../manifests.ts";
import type { Context, Scenario } from "../../../scenario.ts";

export const families: readonly IpFamilyName[] = ["IPv4", "IPv6"];

/** One scenario for each primary family. */
export function eitherFirst(
  name: string,
  run: (t: Context, primary: IpFamilyName) => Promise<void>,
): readonly Scenario[] {
  return families.map((primary) => ({
    name: `dual stack, ${primary} first: ${name}`,
    dualStack: primary,
    slow: true,
    run: (t) => run(t, primary),
  }));
}

/** Serves the pod's name at `/` and the client's address at `/cgi-bin/client`, on the ports 80 and 81. */
const serve = `mkdir -p /www/cgi-bin; hostname >/www/index.html
cat >/www/cgi-bin/client <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n%s' "$REMOTE_ADDR"
END
chmod +x /www/cgi-bin/client
httpd -p '[::]:80' -h /www; httpd -p '[::]:81' -h /www
trap 'exit 0' TERM; sleep 3600 & wait`;

/** A ready pod with the label `name: NAME`. Its port 81 is named `second`. */
export async function dualPod(t: Context, name: string, spec: Partial<PodSpec> = {}): Promise<Pod> {
  const ports = [{ name: "second", containerPort: 81 }];
  const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1, timeoutSeconds: 10 };
  const containers = [shell("main", serve, { ports, readinessProbe })];
  await t.pod(name, { containers, nodeName: "node-1", ...spec }, { labels: { name } });
  return t.ready(name);
}

export function ofFamily(addresses: readonly string[], family: string): string {
  return addresses.find((address) => address.includes(":") === (family === "IPv6")) ?? "";
}

export function podIp({ status }: Pod, family: string): string {
  return ofFamily(status?.podIPs?.map(({ ip }) => ip) ?? [], family);
}

export function clusterIp({ spec }: Service, family: string): string {
  return ofFamily(spec?.clusterIPs ?? [], family);
}
