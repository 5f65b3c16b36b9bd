// Connects a network namespace to the pod network as a container runtime would, with the node's CNI configuration and
// plug-ins.
import { readFileSync } from "node:fs";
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

/** The pod's address. */
export async function addPod(
  node: Place,
  pod: Place,
  confFile: string,
  portMappings: readonly PortMapping[] = [],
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
  return prevResult?.ips[0]?.address.split("/")[0] ?? "";
}
