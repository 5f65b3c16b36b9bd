// A CSI driver for node-1 that runs in the scenario's process and records what the kubelet asks of it. A volume is a directory,
// or a loop device.
import { mkdirSync } from "node:fs";
import { createGrpcJsServer } from "@keelson/adapters/grpc-js";
import type { CSIDriverSpec } from "@keelson/api";
import { unary } from "@keelson/ports";
import { csi, pluginregistration } from "@keelson/wire/external";
import type { Context } from "../../scenario.ts";

export type ScenarioDriver = {
  readonly name: string;
  /** The first request of each volume call, in order. */
  readonly calls: ReadonlyMap<string, object>;
};

export async function startDriver(t: Context, spec: CSIDriverSpec): Promise<ScenarioDriver> {
  const [name, home] = [`${t.namespace}.csi.test`, `/mnt/${t.namespace}`];
  const calls = new Map<string, object>();
  const onNode = async (script: string): Promise<void> => {
    const { code, err } = await t.onNode("node-1", `set -e; ${script}`);
    if (code !== 0) throw new Error(err);
  };
  const answer = async (call: string, request: object, script = "true"): Promise<object> => {
    await onNode(script);
    if (!calls.has(call)) calls.set(call, request);
    return {};
  };
  const { EXPAND_VOLUME, STAGE_UNSTAGE_VOLUME } = csi.NodeRpcType;
  const capabilities = [EXPAND_VOLUME, STAGE_UNSTAGE_VOLUME].map((type) => ({ rpc: { type } }));
  const { GetInfo, NotifyRegistrationStatus } = pluginregistration.Registration;
  const endpoint = `${home}/socket/csi.sock`;
  const methods = [
    unary(GetInfo, () => Promise.resolve({ type: "CSIPlugin", name, endpoint, supportedVersions: ["1.0.0"] })),
    unary(NotifyRegistrationStatus, () => Promise.resolve({})),
    unary(csi.Node.NodeGetInfo, () => Promise.resolve({ nodeId: "first", maxVolumesPerNode: 9 })),
    unary(csi.Node.NodeGetCapabilities, () => Promise.resolve({ capabilities })),
    unary(csi.Node.NodeStageVolume, (request) => answer("stage", request)),
    unary(csi.Node.NodeUnstageVolume, (request) => answer("unstage", request)),
    unary(csi.Node.NodeExpandVolume, (request) => answer("expand", request)),
    unary(csi.Node.NodePublishVolume, (request) => {
      const path = request.targetPath;
      const script =
        request.volumeCapability?.block === undefined
          ? `mkdir -p ${path}; mount --bind ${home}/data ${path}`
          : `touch ${path}; truncate -s 1M ${home}/disk; mount --bind $(losetup --find --show ${home}/disk) ${path}`;
      return answer("publish", request, `grep -q ${path} /proc/mounts || { ${script}; }`);
    }),
    unary(csi.Node.NodeUnpublishVolume, (request) => {
      const path = request.targetPath;
      return answer("unpublish", request, `! grep -q ${path} /proc/mounts || umount ${path}; rm -df ${path}`);
    }),
  ];
  for (const folder of ["data", "socket"]) mkdirSync(`${home}/${folder}`, { recursive: true });
  const listener = await createGrpcJsServer().listen(
    { address: `unix:${endpoint}`, tls: undefined, maxRequestBytes: 65_536 },
    methods,
  );
  await t.create({ kind: "CSIDriver", metadata: { name }, spec });
  // The node has its own /var/lib/kubelet. The directory is moved there complete, so that no watcher sees it empty.
  const [staged, registered] = [`/var/lib/kubelet/${name}`, `/var/lib/kubelet/plugins_registry/${name}`];
  t.atEnd(async () => {
    await listener.close(0);
    await onNode(
      `losetup -n -O NAME -j ${home}/disk | xargs -r losetup -d; umount ${registered}/socket; rm -r ${registered}`,
    );
  });
  await onNode(`mkdir -p ${staged}/socket; mount --bind ${home}/socket ${staged}/socket; mv ${staged} ${registered}`);
  const entry = await t.eventually("the driver registers", async () => {
    const { spec: own } = await t.get("CSINode", "node-1");
    return (own as { readonly drivers?: readonly { readonly name: string }[] }).drivers?.find(
      (one) => one.name === name,
    );
  });
  // Upstream returns an empty list of topology keys as null, and Keelson as [].
  const isSet = ([, value]: readonly [string, unknown]): boolean => !["null", "[]"].includes(JSON.stringify(value));
  t.observe("CSINode entry", Object.fromEntries(Object.entries(entry).filter(isSet)));
  return { name, calls };
}
