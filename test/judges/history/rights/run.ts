// One run of the judge of rights: a random history during which the rules change, then random requests of every route by people,
// kubelets and the pod network. Then the rules change and a namespace passes to another team, and they ask again.
import { must } from "@keelson/base";
import { Activity } from "./activity.ts";
import { dashboardParameters, type OperationName } from "./dashboard.ts";
import { Grants, kubeletOf, people, podNetwork } from "./grants.ts";
import { GroundTruth } from "./ground-truth.ts";
import { Inspector, Violation } from "./inspector.ts";
import { Choices, historyRequests, logRequests, pastRequests, type RequestGenerator } from "./requests.ts";
import { Stories } from "./stories.ts";
import { type Caller, World } from "./world.ts";

export type RightsOptions = {
  /** Of activity, in each of the two rounds. */
  readonly steps: number;
  readonly bindings: number;
  /** Of each caller in each round. */
  readonly requests: number;
  readonly operations: number;
};

export type RightsOutcome = { readonly violation: string | undefined; readonly counts: ReadonlyMap<string, number> };

export const defaultOptions: RightsOptions = { steps: 8, bindings: 6, requests: 10, operations: 3 };

export async function runRights(seed: number, options: RightsOptions): Promise<RightsOutcome> {
  const world = await World.start(seed);
  try {
    await new Run(world, seed, options).play();
    return { violation: undefined, counts: world.counts };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { violation: error.message, counts: world.counts };
  }
}

const rounds = 2;
const routes = Object.entries({ ...historyRequests, ...logRequests });
const pastRoutes = Object.entries(pastRequests);
const operationNames = Object.keys(dashboardParameters) as OperationName[];

/** Those whose answers do not come from the history alone, or that change something. */
const askedOnce = /^(?:create|delete) |usage|scrapetargets|problems|incidents|retention|tags|lines/;

class Run {
  readonly #world: World;
  readonly #options: RightsOptions;
  readonly #activity: Activity;
  readonly #stories: Stories;
  readonly #grants: Grants;
  readonly #truth: GroundTruth;
  readonly #seed: number;
  readonly #turns = new Map<unknown, number>();

  constructor(world: World, seed: number, options: RightsOptions) {
    this.#seed = seed;
    this.#world = world;
    this.#options = options;
    this.#activity = new Activity(world);
    this.#stories = new Stories(world, this.#activity);
    this.#grants = new Grants(world, this.#activity);
    this.#truth = new GroundTruth(world);
  }

  async play(): Promise<void> {
    const { prng } = this.#world;
    const { bindings } = this.#options;
    await this.#stories.start();
    await this.#grants.replaceAccount();
    for (let i = 0; i < bindings; i++) await this.#grants.add();
    await this.#act();
    for (let i = 0; i < bindings / 2; i++) await this.#grants.add();
    await this.#inspectAll();
    await this.#changeRulesUnderStreams(prng.pick(people));
    if (prng.chance(0.7)) {
      const namespace = prng.pick(this.#activity.namespaces);
      await this.#stories.replaceNamespace(namespace);
      for (let i = 0; i < bindings / 2; i++) await this.#grants.add(namespace);
    }
    await this.#act();
    if (prng.chance(0.2)) await this.#compact();
    else if (this.#seed % 2 === 0) this.#archive();
    await this.#inspectAll();
  }

  async #act(): Promise<void> {
    for (let i = 0; i < this.#options.steps; i++) {
      await this.#stories.step();
      if (this.#world.prng.chance(0.7)) await this.#grants.change();
    }
  }

  async #compact(): Promise<void> {
    const { prng, api } = this.#world;
    await this.#truth.update();
    this.#world.compacted = prng.pick(this.#activity.written).revision;
    await api.store.compact(this.#world.compacted);
    this.#world.count("compactions");
  }

  /** Every earlier state is then read from the archive, and the same answers are due. */
  #archive(): void {
    this.#world.archived = this.#world.revision;
    this.#world.api.store.archive(this.#world.archived);
    this.#world.count("histories archived");
  }

  async #inspectAll(): Promise<void> {
    const { prng } = this.#world;
    const kubelet = kubeletOf(prng.pick(this.#activity.namesOf("nodes", "")));
    const absent = prng.pick(people);
    const callers = [...people.filter((one) => one !== absent), prng.chance(0.85) ? kubelet : podNetwork];
    for (const [index, caller] of callers.entries()) await this.#inspect(caller, index === 0);
  }

  async #inspect(caller: Caller, hasDashboard: boolean): Promise<void> {
    let [inspector, revision] = [await Inspector.open(this.#world, this.#truth, caller), this.#world.revision];
    const choices = new Choices(this.#world, this.#activity, caller, await inspector.checkCompleteness());
    for (let i = 0; i < this.#options.requests; i++) {
      for (const table of [pastRoutes, pastRoutes, routes]) await this.#check(inspector, this.#nextOf(table), choices);
      if (this.#world.revision !== revision)
        [inspector, revision] = [await Inspector.open(this.#world, this.#truth, caller), this.#world.revision];
    }
    if (!hasDashboard) return;
    await inspector.checkDashboard(
      Array.from({ length: this.#options.operations }, () => this.#nextOf(operationNames)),
      choices,
    );
  }

  /** In turn, from a place that the seed decides, so that a few runs reach all of a table. */
  #nextOf<T>(table: readonly T[]): T {
    const turn = this.#turns.get(table) ?? this.#seed * this.#options.operations * rounds;
    this.#turns.set(table, turn + 1);
    return must(table[turn % table.length], "the table is not empty");
  }

  #check(inspector: Inspector, [route, generate]: [string, RequestGenerator], choices: Choices): Promise<void> {
    const request = generate(choices);
    for (const name of new URLSearchParams(request.path.split("?")[1]).keys())
      this.#world.count(`${route in historyRequests ? "history" : route} parameter ${name}`);
    if (route in pastRequests) return inspector.checkPast(route, request);
    return askedOnce.test(route) ? inspector.checkOnce(route, request) : inspector.checkQuery(route, request);
  }

  /** What an open stream sends after a change of the rules must obey the new ones. */
  async #changeRulesUnderStreams(user: Caller): Promise<void> {
    const { clock, prng } = this.#world;
    const namespace = prng.pick(this.#activity.namespaces);
    const paths = [
      "/apis/history.keelson.io/v1/changes?watch=true&all=true&patch=true&showSecrets=true",
      `/apis/logs.keelson.io/v1/namespaces/${namespace}/lines?follow=true`,
    ];
    const streams = await Promise.all(paths.map((path) => this.#world.send({ path, user })));
    await this.#grants.revokeSome();
    await this.#grants.add();
    // Longer than a follower of logs keeps a decision.
    await clock.advance(6_000);
    const sent = streams.map((stream) => stream.text().length);
    for (const resource of ["pods", "secrets"])
      await this.#stories.touch(this.#activity.anyTarget(resource, namespace));
    await clock.advance(2_000);
    const inspector = await Inspector.open(this.#world, this.#truth, user);
    for (const [index, stream] of streams.entries()) {
      stream.disconnect();
      await inspector.checkMarkers("open streams", paths[index] ?? "", stream.text().slice(sent[index]));
    }
  }
}
