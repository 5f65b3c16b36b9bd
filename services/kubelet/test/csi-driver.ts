// A CSI driver for tests. Its volumes are directories that it bind-mounts, and it records every breach of the order of calls.
import { RpcError, rpcStatus, unary, type FileTree, type Programs, type RpcRegistration } from "@keelson/ports";
import { csi } from "@keelson/wire/external";
import { makeDirectories } from "../src/volumes/directories.ts";

export class TestCsiDriver {
  /** The names of the volume calls, and their requests. */
  readonly calls: (readonly [string, object])[] = [];
  readonly breaches: string[] = [];
  /** The volume ID of each mounted path. */
  readonly mounted = new Map<string, string>();
  /** Runs before and after a call's effect. It may throw or hang. */
  intercept: (call: string, moment: "before" | "after") => Promise<void> | void = () => undefined;
  info: Partial<csi.NodeGetInfoResponse> = { nodeId: "id-1" };
  readonly #machine: { readonly files: FileTree; readonly programs: Programs };

  constructor(machine: { readonly files: FileTree; readonly programs: Programs }) {
    this.#machine = machine;
  }

  requests(call: string): readonly object[] {
    return this.calls.flatMap(([name, request]) => (name === call ? request : []));
  }

  methods(): readonly RpcRegistration[] {
    const { STAGE_UNSTAGE_VOLUME, EXPAND_VOLUME, GET_VOLUME_STATS } = csi.NodeRpcType;
    const capabilities = [STAGE_UNSTAGE_VOLUME, EXPAND_VOLUME, GET_VOLUME_STATS].map((type) => ({ rpc: { type } }));
    const usage = [{ unit: csi.Unit.BYTES, total: 100, used: 30, available: 70 }];
    return [
      unary(csi.Node.NodeGetInfo, () => Promise.resolve(this.info)),
      unary(csi.Node.NodeGetCapabilities, () => Promise.resolve({ capabilities })),
      unary(csi.Node.NodeGetVolumeStats, () => Promise.resolve({ usage })),
      unary(csi.Node.NodeExpandVolume, (request) => this.#call("expand", request, () => Promise.resolve())),
      unary(csi.Node.NodeStageVolume, (request) =>
        this.#call("stage", request, () => this.#mount(request.volumeId, request.stagingTargetPath)),
      ),
      unary(csi.Node.NodePublishVolume, (request) =>
        this.#call("publish", request, async () => {
          const isInline = request.volumeId.startsWith("csi-");
          if (!isInline && !this.mounted.has(request.stagingTargetPath)) this.breaches.push("published before staging");
          await this.#mount(request.volumeId, request.targetPath);
        }),
      ),
      unary(csi.Node.NodeUnpublishVolume, (request) =>
        this.#call("unpublish", request, () => this.#unmount(request.targetPath)),
      ),
      unary(csi.Node.NodeUnstageVolume, (request) =>
        this.#call("unstage", request, async () => {
          await this.#unmount(request.stagingTargetPath);
          if ([...this.mounted.values()].includes(request.volumeId)) this.breaches.push("unstaged while published");
        }),
      ),
    ];
  }

  async #call(name: string, request: object, effect: () => Promise<void>): Promise<object> {
    this.calls.push([name, request]);
    await this.intercept(name, "before");
    await effect();
    await this.intercept(name, "after");
    return {};
  }

  async #mount(volumeId: string, path: string): Promise<void> {
    const { files, programs } = this.#machine;
    if (this.mounted.has(path)) return;
    for (const directory of [`/disks/${volumeId}`, path]) await makeDirectories(files, directory);
    const { code, stderr } = await programs.run("mount", ["--bind", `/disks/${volumeId}`, path]);
    if (code !== 0) throw new RpcError(rpcStatus.internal, stderr);
    this.mounted.set(path, volumeId);
  }

  async #unmount(path: string): Promise<void> {
    if (this.mounted.delete(path)) await this.#machine.programs.run("umount", [path]);
  }
}
