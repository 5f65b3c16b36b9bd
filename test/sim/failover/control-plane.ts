// The real controllers, and models of leader election, the scheduler and a CSI attacher. A deposed leader goes on until it
// reaches the API again. The real API server rejects all its writes. This one rejects only those of attachments, whose
// controller relies on that, so the safety of the fence itself cannot be owed to leader election.
import { isTerminating, keyOf, type Node, resources } from "@keelson/api";
import { fnv32Text, type Prng } from "@keelson/base";
import { createDecisionLog, createInformers, declareInformers, type Informers, runController } from "@keelson/control";
import {
  attachDetachController,
  lostNodeEvictionController,
  nodeFenceController,
  nodeLifecycleController,
  nodeLossController,
  replicaSetController,
  statefulSetController,
} from "@keelson/controllers";
import { silentTelemetry } from "@keelson/sim";
import type { FailoverContext, Host, Program } from "./host.ts";
import type { Network } from "./network.ts";

const controllers = [
  nodeLifecycleController({ monitorGraceMs: 50_000, startupGraceMs: 60_000 }),
  nodeLossController,
  lostNodeEvictionController,
  nodeFenceController,
  statefulSetController,
  replicaSetController,
  attachDetachController((bytes) => String(fnv32Text(String(bytes)))),
];
/** A leader that is not heard for this long is replaced. */
const takeoverMs = 4_000;

type Leader = { readonly host: Host; readonly program: Program; heardMs: number };

export class ControlPlane {
  readonly #context: FailoverContext;
  readonly #network: Network;
  readonly #prng: Prng;
  /** The API's objects without any lag. */
  readonly #truth: Informers;
  /** The last one is in office. */
  #leaders: readonly Leader[] = [];
  /** The node whose writes the storage takes. */
  attachedTo: string | undefined;

  constructor(context: FailoverContext, network: Network, truth: Informers) {
    this.#context = context;
    this.#network = network;
    this.#prng = context.prng.fork("control plane");
    this.#truth = truth;
  }

  get leader(): Program | undefined {
    return this.#leaders.at(-1)?.program;
  }

  /** Call it several times a second. */
  tick(): void {
    const { servers } = this.#network;
    if (servers.length === 0) return;
    this.#elect(servers);
    this.#schedule();
    this.#attach();
  }

  #elect(servers: readonly Host[]): void {
    const { nowMs } = this.#context.scheduler;
    const isHeard = ({ host, program: { process } }: Leader): boolean =>
      process.alive && !process.paused && servers.some((server) => this.#network.connects(host, server));
    const current = this.#leaders.at(-1);
    // A former leader learns that it is one a little after it is heard again.
    for (const leader of this.#leaders)
      if (leader !== current && isHeard(leader) && this.#prng.chance(0.2)) leader.program.process.kill();
    this.#leaders = this.#leaders.filter((leader) => leader === current || leader.program.process.alive);
    if (current !== undefined && isHeard(current)) current.heardMs = nowMs;
    if (current !== undefined && nowMs - current.heardMs < takeoverMs) return;
    const host = this.#prng.pick(servers);
    this.#context.story(`${host.name} leads`);
    this.#context.count("leaders");
    this.#leaders = [...this.#leaders, { host, program: this.#lead(host), heardMs: nowMs }];
  }

  #lead(host: Host): Program {
    const context = this.#context;
    const program = host.spawn("controller manager");
    const { clock, prng, process, scope } = program;
    const client = this.#network.clientOf(
      host,
      program,
      (verb, type) => type === resources.volumeattachments && verb !== "list" && this.leader !== program,
    );
    const informers = createInformers({ client, clock, prng, logger: silentTelemetry.logger });
    for (const spec of controllers) declareInformers(informers, spec);
    const loops = {
      ...program,
      client,
      informers,
      telemetry: silentTelemetry,
      recorder: { record: ({ reason }: { readonly reason: string }) => context.count(`event ${reason}`) },
      decisions: {
        ...createDecisionLog(),
        add: ({ controller, key, why, outcome }: Readonly<Record<"controller" | "key" | "why" | "outcome", string>>) =>
          context.story(`${controller} on ${host.name}: ${key}: ${why} (${outcome})`),
      },
    };
    process.wake("work", 0, () =>
      scope.run("begin", async () => {
        informers.start(scope);
        await informers.synced();
        for (const spec of controllers) runController(loops, scope, { ...spec, concurrency: 2 });
      }),
    );
    return program;
  }

  #schedule(): void {
    const isSchedulable = ({ spec, status }: Node): boolean =>
      (spec?.taints ?? []).length === 0 && status?.nodeInfo !== undefined;
    for (const pod of this.#truth.list(resources.pods).filter(({ spec }) => spec?.nodeName === undefined)) {
      const nodes = this.#truth.list(resources.nodes).filter(isSchedulable);
      if (nodes.length === 0) return;
      const target = { name: keyOf(this.#prng.pick(nodes)) };
      void this.#network.api.createSubresource(resources.pods, keyOf(pod), "binding", { target });
    }
  }

  /** The storage takes writes from one node at a time, and none from a node that it has detached. */
  #attach(): void {
    const { api } = this.#network;
    const attachments = this.#truth.list(resources.volumeattachments);
    for (const attachment of attachments) {
      const { nodeName } = attachment.spec;
      const patch = (fields: object): void =>
        void api.patch(resources.volumeattachments, keyOf(attachment), fields, {
          type: "merge",
          ...("status" in fields && { subresource: "status" }),
        });
      if (isTerminating(attachment)) {
        if (this.attachedTo === nodeName) this.attachedTo = undefined;
        patch({ metadata: { finalizers: null } });
      } else if (attachment.status?.attached !== true && this.attachedTo === undefined) {
        this.attachedTo = nodeName;
        patch({ metadata: { finalizers: ["example.com/attacher"] } });
        patch({ status: { attached: true } });
      }
    }
  }
}
