// The programs of a node: its kubelet, and one process for the real witness of fences and a model of the proxy's probes.
import { type Node, resources, WitnessRing } from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import { createInformers, type Informer } from "@keelson/control";
import { AvoidedNodes, roundMs } from "@keelson/reachability";
import { Witness } from "@keelson/service-pod-network";
import { silentTelemetry } from "@keelson/sim";
import { reportAfterMs } from "../../../services/kube-proxy/src/reachability/limits.ts";
import type { Host, Program } from "./host.ts";
import { Kubelet, type KubeletWorld } from "./kubelet.ts";

type MachineWorld = Omit<KubeletWorld, "avoidance">;

export class Machine {
  readonly host: Host;
  readonly #world: MachineWorld;
  /** Whether the programs that start from now on are those of release 0.8. */
  isOld: boolean;
  kubelet: Kubelet | undefined;
  podNetwork: Program | undefined;
  #witnessed: readonly string[] = [];
  #onReport: (() => void) | undefined;

  constructor(world: MachineWorld, { isOld }: { readonly isOld: boolean }) {
    this.#world = world;
    this.host = world.host;
    this.isOld = isOld;
  }

  /** Turns it on if it is off, and starts the programs that do not run. */
  start(): void {
    if (!this.host.isOn) this.host.powerOn();
    if (this.kubelet?.program.process.alive !== true) this.#startKubelet();
    if (this.podNetwork?.process.alive !== true && !this.isOld) this.#startPodNetwork();
  }

  #startKubelet(): void {
    const witnessed = (): readonly string[] => this.#witnessed;
    const avoidance: Avoidance = {
      nodes: AvoidedNodes.none,
      get witnessed() {
        return witnessed();
      },
      onChange: (listener) => (this.#onReport = listener),
    };
    this.#onReport = undefined;
    this.kubelet = new Kubelet({ ...this.#world, avoidance: this.isOld ? undefined : avoidance });
  }

  #startPodNetwork(): void {
    const { host, network } = this.#world;
    const program = host.spawn("pod network");
    const { clock, prng, process, scope } = program;
    const world = { client: network.clientOf(host, program), clock, prng, logger: silentTelemetry.logger };
    const informers = createInformers(world);
    const nodes = informers.of<Node>(resources.nodes);
    const witness = new Witness({
      ...world,
      nodeName: host.name,
      nodes,
      kernel: {
        write: (rules) => host.command(program, () => host.writeWitnessRules(rules)),
        recentlyStamped: (names) => host.command(program, () => names.filter((name) => host.hasRecentStamp(name))),
      },
    });
    this.podNetwork = program;
    this.#witnessed = [];
    process.wake("work", 0, () =>
      scope.run("begin", async () => {
        informers.start(scope);
        await informers.synced();
        witness.start(scope);
        await this.#probe(program, nodes);
      }),
    );
  }

  async #probe({ scope }: Program, nodes: Informer<Node>): Promise<void> {
    const { host, hosts, network } = this.#world;
    const silentRounds = new Map<Host, number>();
    while (!scope.stopped) {
      const silent = hosts.filter((peer) => (silentRounds.get(peer) ?? 0) * roundMs >= reportAfterMs);
      for (const peer of hosts)
        silentRounds.set(peer, network.connects(host, peer) ? 0 : (silentRounds.get(peer) ?? 0) + 1);
      const witnessed = silent
        .map(({ name }) => name)
        .filter((name) => new WitnessRing(nodes.list()).witnessesOf(name).includes(host.name));
      if (witnessed.join() !== this.#witnessed.join()) {
        this.#witnessed = witnessed;
        this.kubelet?.program.process.wake("net", 1, () => this.#onReport?.());
      }
      await scope.sleep(roundMs);
    }
  }
}
