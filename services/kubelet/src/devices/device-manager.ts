// Tracks the devices of all device plug-ins and assigns them to containers. An assignment is on disk before its container is
// created, and holds until the pod has finished, so no device is given to two pods, also across a restart.
import { isExtendedResource, type Container, type Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import { chooseDevices, type DeviceAssignment, deviceChoice, extendedLimits, isClaimedResource } from "@keelson/pods";
import type { FileTree, Scope } from "@keelson/ports";
import { deviceplugin } from "@keelson/wire/external";
import { failureText, type Plugin, type PluginHandler } from "../plugins/plugin-registry.ts";
import { Semaphore } from "../pods/semaphore.ts";
import { readCheckpoint, writeAssignments, writeTotals, type Checkpoint } from "./checkpoint.ts";
import type { DeviceCount, PodDevices } from "./contract.ts";
import { DevicePlugin, type DevicePluginWorld } from "./device-plugin.ts";
import { pluginGraceMs } from "./limits.ts";

export type DeviceManagerWorld = DevicePluginWorld & {
  readonly files: FileTree;
  readonly scope: Scope;
  /** `--root-dir`. */
  readonly root: string;
  readonly bootId: string;
  /** Whether the pod runs or may run again. */
  readonly isActive: (podUid: string) => boolean;
};

type Request = { readonly pod: Pod; readonly container: string; readonly resource: string; readonly count: number };

export class DeviceManager implements PodDevices, PluginHandler {
  readonly #world: DeviceManagerWorld;
  readonly #plugins = new Map<string, DevicePlugin>();
  /** By resource: one assignment is made at a time. */
  readonly #turns = new Map<string, Semaphore>();
  readonly #saving = new Semaphore(1);
  readonly #startedMs: number;
  #checkpoint: Promise<Checkpoint> | undefined;

  constructor(world: DeviceManagerWorld) {
    this.#world = world;
    this.#startedMs = world.clock.monoMs();
  }

  /** Returns before the plug-in is called, since it may start to serve only after it has registered. */
  async register({ name, address, versions }: Plugin): Promise<void> {
    if (!versions.includes("v1beta1"))
      throw refusal(
        `requested API version "${versions.join(", ")}" is not supported by kubelet. Supported version is ["v1beta1"]`,
      );
    if (!isExtendedResource(name)) throw refusal(`the ResourceName "${name}" is invalid`);
    const { totals } = await this.#load();
    const { logger, scope } = this.#world;
    const onChange = (): void => {
      if (this.#plugins.get(name) === plugin && plugin.devices !== undefined)
        this.#setTotal(totals, name, plugin.devices.size);
      this.#world.onChange();
    };
    const plugin = new DevicePlugin({ ...this.#world, logger: logger.with({ resource: name }), onChange }, address);
    this.#plugins.get(name)?.close();
    this.#plugins.set(name, plugin);
    this.#setTotal(totals, name, totals.get(name) ?? 0);
    scope.run(`device plug-in ${name}`, async (own) => {
      await plugin.follow(own);
      if (own.stopped || this.#plugins.get(name) !== plugin) return;
      this.#plugins.delete(name);
      this.#world.onChange();
    });
  }

  /** The loss of the plug-in's stream has the same effect, and starts its grace period. */
  deregister(): Promise<void> {
    return Promise.resolve();
  }

  /** A resource whose plug-in has gone stays listed with no devices, so that it is not taken for one that a user added. */
  async counts(): Promise<ReadonlyMap<string, DeviceCount>> {
    const { totals } = await this.#load();
    const isStarting = this.#world.clock.monoMs() - this.#startedMs < pluginGraceMs;
    return new Map(
      [...totals].map(([name, total]) => {
        const plugin = this.#plugins.get(name);
        return [
          name,
          { total: plugin !== undefined || isStarting ? total : 0, healthy: plugin?.healthy().length ?? 0 },
        ];
      }),
    );
  }

  /** The healthy devices, assigned or not, by resource. */
  allocatable(): ReadonlyMap<string, readonly string[]> {
    return new Map([...this.#plugins].map(([name, plugin]) => [name, plugin.healthy()]));
  }

  async assignmentsOf(podUid: string): Promise<readonly DeviceAssignment[]> {
    return (await this.#load()).assignments.get(podUid) ?? [];
  }

  async prepare(pod: Pod, container: Container): Promise<readonly deviceplugin.ContainerAllocateResponse[]> {
    const { totals } = await this.#load();
    const responses = [];
    const provided = extendedLimits(container).filter(([name]) => totals.has(name) && !isClaimedResource(pod, name));
    for (const [resource, count] of provided) {
      try {
        responses.push(await this.#prepare({ pod, container: container.name, resource, count }));
      } catch (error) {
        throw refusal(`cannot allocate ${resource}: ${failureText(error)}`);
      }
    }
    return responses;
  }

  /** Forgets the assignments of pods whose directories have been removed. */
  async forgetRemovedPods(): Promise<void> {
    const { files, isActive, root } = this.#world;
    const { assignments } = await this.#load();
    for (const uid of assignments.keys())
      if (!isActive(uid) && (await files.look(`${root}/pods/${uid}`)) === undefined) assignments.delete(uid);
  }

  async #prepare(request: Request): Promise<deviceplugin.ContainerAllocateResponse> {
    const { container, pod, resource } = request;
    const own = await this.assignmentsOf(pod.metadata?.uid ?? "");
    let assignment = own.find((one) => one.container === container && one.resource === resource);
    // After a reboot the plug-in may have to initialize its devices first.
    if (assignment?.bootId !== this.#world.bootId) {
      const turns = this.#turns.get(resource) ?? new Semaphore(1);
      this.#turns.set(resource, turns);
      const earlier = assignment;
      assignment = await turns.withPermit(() => this.#assign(request, earlier));
    }
    const plugin = this.#plugins.get(resource);
    if (plugin?.options?.preStartRequired === true)
      await plugin.call(deviceplugin.DevicePlugin.PreStartContainer, { devicesIds: assignment.deviceIds });
    return assignment.response;
  }

  /** `earlier` is the container's assignment from before a reboot; it gets the same devices if they are healthy. */
  async #assign(request: Request, earlier: DeviceAssignment | undefined): Promise<DeviceAssignment> {
    const { container, count, pod, resource } = request;
    const { Allocate, GetPreferredAllocation } = deviceplugin.DevicePlugin;
    const plugin = this.#plugins.get(resource);
    if (plugin?.options === undefined) throw refusal("its device plug-in is not connected");
    const uid = pod.metadata?.uid ?? "";
    const { assignments } = await this.#load();
    const ofResource = (list: readonly DeviceAssignment[] = []) =>
      list.filter((one) => one.resource === resource && one !== earlier);
    const others = [...assignments].flatMap(([other, list]) =>
      other !== uid && this.#world.isActive(other) ? ofResource(list) : [],
    );
    const choice = deviceChoice({
      pod,
      count,
      healthy: plugin.healthy(),
      own: ofResource(assignments.get(uid)),
      others,
    });
    const available = [...choice.reused, ...choice.free];
    let preferred = earlier?.deviceIds ?? [];
    if (earlier === undefined && plugin.options?.getPreferredAllocationAvailable === true && available.length > count) {
      const wish = { availableDeviceIds: available, mustIncludeDeviceIds: choice.reused, allocationSize: count };
      const { containerResponses } = await plugin.call(GetPreferredAllocation, { containerRequests: [wish] });
      preferred = containerResponses[0]?.deviceIds ?? [];
    }
    const deviceIds = chooseDevices(choice, count, preferred);
    if (deviceIds === undefined)
      throw refusal(`requested number of devices unavailable. Requested: ${count}, Available: ${available.length}`);
    const [response] = (await plugin.call(Allocate, { containerRequests: [{ devicesIds: deviceIds }] }))
      .containerResponses;
    if (response === undefined) throw refusal("its device plug-in returned no allocation");
    const assignment = { container, resource, deviceIds, response, bootId: this.#world.bootId };
    const all = [...(assignments.get(uid) ?? []).filter((one) => one !== earlier), assignment];
    await writeAssignments(this.#world, uid, all);
    assignments.set(uid, all);
    return assignment;
  }

  #setTotal(totals: Checkpoint["totals"], resource: string, total: number): void {
    if (totals.get(resource) === total) return;
    totals.set(resource, total);
    const { logger, scope } = this.#world;
    scope.run("device checkpoint", () =>
      this.#saving
        .withPermit(() => writeTotals(this.#world, totals))
        .catch((error: unknown) =>
          logger.log("warn", "failed to write the device checkpoint", { reason: failureText(error) }),
        ),
    );
  }

  #load(): Promise<Checkpoint> {
    return (this.#checkpoint ??= readCheckpoint(this.#world).catch((error: unknown) => {
      this.#checkpoint = undefined;
      throw error;
    }));
  }
}

function refusal(message: string): AppError {
  return new AppError("kubelet.plugin", message, { retryable: true });
}
