// Keeps a mirror pod for each process in the supervisor's file, with the process's state as its status.
import { jsonEqual, keyOf, type Pod, resources } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import {
  componentPod,
  componentStatus,
  type HostProcess,
  isComponentPod,
  mirrors,
  parseHostProcesses,
} from "@keelson/pods";
import type { Clock, Disk, Scope } from "@keelson/ports";
import type { KubeletConfig } from "../config.ts";
import { hostProcessesEveryMs } from "../limits.ts";
import { type MirrorPodsOptions, syncMirrorPods } from "../static/mirror-pods.ts";

export type ComponentPodsOptions = MirrorPodsOptions & {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly nodeName: string;
  readonly hostIps: readonly string[];
  /** Creates a pod's directory below the kubelet's, unless it exists. */
  readonly makePodDirectory: (uid: string) => Promise<void>;
  /** Without a file, the pods of an earlier run are removed. */
  readonly config: Pick<KubeletConfig, "hostProcessesFile" | "showsSharedProcesses">;
};

type Component = { readonly process: HostProcess; readonly pod: Pod };

export class ComponentPods {
  readonly #options: ComponentPodsOptions;
  #components: readonly Component[] = [];

  constructor(options: ComponentPodsOptions) {
    this.#options = options;
  }

  /** The process behind a pod. */
  find(namespace: string, name: string): HostProcess | undefined {
    return this.#components.find(({ pod }) => keyOf(pod) === `${namespace}/${name}`)?.process;
  }

  /** To be started once the node's pods are known. */
  async run(scope: Scope): Promise<void> {
    const { config, logger } = this.#options;
    while (!scope.stopped && (config.hostProcessesFile !== undefined || this.#shown().length > 0)) {
      try {
        await this.sync();
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        logger.log(error.code.startsWith("api.") ? "debug" : "warn", "failed to show the host's processes", {
          reason: error.message,
        });
      }
      await scope.sleep(hostProcessesEveryMs);
    }
  }

  async sync(): Promise<void> {
    const { client, clock, hostIps, known, logger, node } = this.#options;
    this.#components = (await this.#read()) ?? this.#components;
    if (node() === undefined) return;
    const taken = new Set(known().flatMap((pod) => (isComponentPod(pod) ? [] : keyOf(pod))));
    const pods = this.#components.map(({ pod }) => pod).filter((pod) => !taken.has(keyOf(pod)));
    await syncMirrorPods({ ...this.#options, known: () => this.#shown() }, pods);
    for (const shown of this.#shown()) {
      const component = this.#components.find(({ pod }) => mirrors(shown, pod));
      if (component === undefined) continue;
      await this.#makeDirectory(component.pod);
      const status = componentStatus(component.process, shown, { hostIps, nowMs: clock.wallMs() });
      if (jsonEqual(status, shown.status)) continue;
      const patch = { metadata: { resourceVersion: shown.metadata.resourceVersion }, status };
      const written = await client.patch(resources.pods, keyOf(shown), patch, { type: "merge", subresource: "status" });
      if (!written.ok && written.status.code !== 404 && written.status.code !== 409)
        logger.log("warn", "mirror pod write was rejected", { pod: keyOf(shown), reason: written.status.message });
    }
  }

  /** Velero's node agent exits unless every running pod of its node has a directory. A full disk must not stop the status. */
  async #makeDirectory(pod: Pod): Promise<void> {
    try {
      await this.#options.makePodDirectory(pod.metadata.uid ?? "");
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#options.logger.log("debug", "failed to create a pod's directory", {
        pod: keyOf(pod),
        reason: error.message,
      });
    }
  }

  #shown(): readonly Pod[] {
    return this.#options.known().filter(isComponentPod);
  }

  /** Undefined if the file is malformed. */
  async #read(): Promise<readonly Component[] | undefined> {
    const { config, disk, nodeName } = this.#options;
    if (config.hostProcessesFile === undefined) return [];
    const file = await disk.open(config.hostProcessesFile, { readOnly: true });
    try {
      return parseHostProcesses(text(await file.read(0, await file.size())))
        ?.filter(({ node }) => (node === undefined ? config.showsSharedProcesses !== false : node === nodeName))
        .map((process) => ({ process, pod: componentPod(process, nodeName) }));
    } finally {
      await file.close();
    }
  }
}
