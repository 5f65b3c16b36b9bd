// Connects a network namespace to the pod network as a container runtime would, with the node's CNI configuration and
// plug-ins.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Place } from "./place.ts";

export const cniFolder = "/usr/lib/cni";

type Conflist = {
  readonly cniVersion: string;
  readonly name: string;
  readonly plugins: readonly { readonly type: string; readonly capabilities?: Readonly<Record<string, boolean>> }[];
};
type Result = { readonly ips: readonly { readonly address: string }[] };

export type PortMapping = {
  readonly hostPort: number;
  readonly containerPort: number;
  readonly protocol: string;
  readonly hostIP?: string;
};

/** The pod's address. With `cacheFile`, the result is cached there, as libcni does. */
export async function addPod(
  node: Place,
  pod: Place,
  confFile: string,
  portMappings: readonly PortMapping[] = [],
  cacheFile?: string,
): Promise<string> {
  const { cniVersion, name, plugins } = JSON.parse(readFileSync(confFile, "utf8")) as Conflist;
  let prevResult: Result | undefined;
  for (const { capabilities, ...plugin } of plugins) {
    const runtimeConfig = capabilities?.["portMappings"] === true ? { portMappings } : {};
    const variables = {
      CNI_COMMAND: "ADD",
      CNI_CONTAINERID: pod.namespace,
      CNI_NETNS: pod.path,
      CNI_IFNAME: "eth0",
      CNI_PATH: cniFolder,
    };
    const words = Object.entries(variables).map(([variable, value]) => `${variable}=${value}`);
    const ran = await node.programs.run("env", [...words, `${cniFolder}/${plugin.type}`], {
      input: JSON.stringify({ cniVersion, name, ...plugin, runtimeConfig, prevResult }),
    });
    if (ran.code !== 0) throw new Error(`${plugin.type}: ${ran.stdout}${ran.stderr}`);
    prevResult = JSON.parse(ran.stdout) as Result;
  }
  if (cacheFile !== undefined) {
    const cniArgs = Object.entries({ K8S_POD_NAMESPACE: "default", K8S_POD_NAME: pod.namespace });
    const call = { containerId: pod.namespace, ifName: "eth0", cniArgs, capabilityArgs: { portMappings } };
    mkdirSync(dirname(cacheFile), { recursive: true });
    writeFileSync(cacheFile, JSON.stringify({ kind: "cniCacheV1", ...call, result: prevResult }));
  }
  return prevResult?.ips[0]?.address.split("/")[0] ?? "";
}
