// The ports of `@keelson/lifecycle` on a simulated machine. Every call takes time, and a command can die in any of them.
import { AppError, must, type Prng } from "@keelson/base";
import type { LifecyclePorts, LockAttempt, Step, Survey } from "@keelson/lifecycle";
import { attemptStep, type Site } from "./steps.ts";
import type { Store, World } from "./world.ts";

const callMsMax = 400;
const stepLimitMs = 30_000;
export const lockLeaseMs = 30_000;
const epochMs = Date.UTC(2030, 0, 1);

/** One run of a command. */
export type Process = {
  /** When it was killed. From then on none of its calls returns. */
  diedMs: number | undefined;
  /** May kill the process, change the world, or throw to make the step fail. */
  readonly beforeStep: (step: Step) => void;
  /** Wraps each attempt to perform a step. */
  readonly aroundAttempt: (step: Step, attempt: () => boolean) => boolean;
  readonly afterStep: (step: Step) => void;
};

export function simPorts(site: Site, process: Process, prng: Prng): LifecyclePorts {
  const { world, machine } = site;
  const pause = async (ms = prng.below(callMsMax)): Promise<void> => {
    await world.sleep(ms);
    if (process.diedMs !== undefined) await new Promise(() => undefined);
  };
  const call = async <T>(read: () => T): Promise<T> => (await pause(), read());
  /** The store that this machine's keys and addresses lead to, with or without quorum. */
  const reachable = (): Store | undefined => world.liveAt(machine) ?? world.served(machine)?.store;
  return {
    machine: () => call(() => world.factsOf(machine)),
    preflight: () => pause(),
    tryLock: (holder) =>
      call((): LockAttempt => {
        const store = world.liveAt(machine);
        if (store === undefined) return { kind: "no-quorum" };
        const { lock } = store;
        if (lock !== undefined && lock.holder !== holder && lock.expiresMs() > world.clock.monoMs())
          return { kind: "held", holder: lock.holder };
        const own = { holder, expiresMs: () => (process.diedMs ?? Infinity) + lockLeaseMs };
        store.lock = own;
        const state = (): "held" | "lost" | "no-quorum" => {
          const now = world.liveAt(machine);
          if (now === undefined) return "no-quorum";
          return now.lock === own ? "held" : "lost";
        };
        return {
          kind: "acquired",
          check: () => call(state),
          release: () => call(() => void (store.lock === own && (store.lock = undefined))),
        };
      }),
    members: () =>
      call(() => {
        const store = reachable();
        return store?.members.map((member) => ({ ...member, isUp: world.isUp(store, member) })) ?? [];
      }),
    node: (name) =>
      call(() => {
        const store = world.liveAt(machine);
        if (store === undefined) throw new AppError("api.unreachable", "no API server answers");
        const node = store.nodes.get(name);
        const isReady = world.machines.some(
          ({ address, agent }) => address === node?.address && agent?.state === "running",
        );
        return node && { ...node, isReady };
      }),
    nodeDeletionProblem: () => call(() => undefined),
    survey: (known) =>
      call(() => {
        const { network } = world;
        const asked = network.addresses
          .filter((host) => host !== machine.address && network.connects(machine.address, host))
          .filter((host) => network.hasBroadcasts || known.includes(host));
        const answering = world.listeners().filter((agent) => asked.includes(agent.machine.address));
        return {
          runningControlPlanes: world
            .hostsWithStore(machine, asked)
            .filter((host) => world.agentAt(host)?.settings.isStandby !== true),
          stores: runningStores(world, world.hostsWithStore(machine, [machine.address, ...asked])),
          generations: answering.flatMap(({ exchange }) => exchange.announcement().generation ?? []),
        };
      }),
    perform: async (step) => {
      await pause();
      process.beforeStep(step);
      await pause(step.kind === "hold-steady" ? step.ms : 0);
      const deadline = world.clock.monoMs() + stepLimitMs;
      while (!process.aroundAttempt(step, () => attemptStep(site, step, process))) {
        if (world.clock.monoMs() > deadline) throw new AppError("machine.not-ready", `${step.kind} timed out`);
        await pause(1_000);
      }
      process.afterStep(step);
      await pause(0);
    },
    peerUrlOf: (address) => `https://${address}:2380`,
    newToken: () => world.newId(),
    wallMs: () => epochMs + machine.clockOffsetMs + world.clock.monoMs(),
    sleep: pause,
    say: () => undefined,
  };
}

function runningStores(world: World, hosts: readonly string[]): NonNullable<Survey["stores"]> {
  return hosts.flatMap((address) => {
    const { machine, settings } = must(world.agentAt(address), "an agent runs the store");
    const data = must(world.served(machine), "the store runs");
    const revision = world.revisionOf?.(data);
    const kind = settings.role === "store" ? "store-only" : settings.isStandby === true ? "standby" : "control-plane";
    return revision === undefined ? [] : { address, kind, revision, hasLeader: world.acceptsWrites(data.store) };
  });
}
