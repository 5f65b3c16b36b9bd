// Draining of terminating pods. A deleted pod gets new connections until every node's rules are updated, and stopping
// it earlier would make those connections fail. Its kubelet therefore asks here before it sends SIGTERM. The reply
// comes
// 1. for this node, once rules without the pod are written;
// 2. for the cluster, once every other node's proxy has replied the same.
import type { Clock, Scope } from "@keelson/ports";
import { departureMaxMs, departuresMax } from "./limits.ts";
import type { ServiceView } from "./service-view.ts";

/** `closed`: no new connections, but existing ones may remain. `unused`: no connections at all. */
export type Departure = "closed" | "unused" | "too late";

export type DeparturesWorld = {
  readonly clock: Clock;
  readonly scope: Scope;
  readonly view: Pick<ServiceView, "endpointStateOf">;
  /** Triggers a sync of the rules, even if nothing changed. */
  readonly wake: () => void;
  /** Asks the other nodes' proxies; false when one of them still sends connections. */
  readonly askOthers: (uid: string) => Promise<boolean>;
};

type Waiting = { readonly uid: string; readonly end: (isInTime: boolean) => void };

export class Departures {
  readonly #world: DeparturesWorld;
  readonly #waiting = new Set<Waiting>();

  constructor(world: DeparturesWorld) {
    this.#world = world;
  }

  /** Resolves when this node sends no new connections to the pod. */
  async fromHere(uid: string): Promise<Departure> {
    if (this.#waiting.size >= departuresMax || !(await this.#written(uid))) return "too late";
    return this.#world.view.endpointStateOf(uid) === "none" ? "unused" : "closed";
  }

  /** Resolves when no node does. */
  async fromEverywhere(uid: string): Promise<Departure> {
    const [here, isOverElsewhere] = await Promise.all([this.fromHere(uid), this.#world.askOthers(uid)]);
    return isOverElsewhere ? here : "too late";
  }

  /** Call this before writing the rules, and the returned function afterwards. */
  beforeWrite(): () => void {
    const leaving = [...this.#waiting].filter(({ uid }) => this.#world.view.endpointStateOf(uid) !== "open");
    return () => {
      for (const { end } of leaving) end(true);
    };
  }

  /** False on timeout. */
  async #written(uid: string): Promise<boolean> {
    const { clock, scope, wake } = this.#world;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const waiting = { uid, end: resolve };
    this.#waiting.add(waiting);
    const timer = clock.after(departureMaxMs, () => resolve(false));
    const forget = scope.onStop(() => resolve(false));
    wake();
    const isInTime = await promise;
    timer.cancel();
    forget();
    this.#waiting.delete(waiting);
    return isInTime;
  }
}
