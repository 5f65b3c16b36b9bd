// Sends one caller's requests, and checks each answer against the oracle. A check throws a Violation.
import { setImmediate } from "node:timers/promises";
import { textAt } from "@keelson/api";
import type { HistorySource } from "@keelson/history";
import type { ApiServer } from "../../../../services/apiserver/src/server.ts";
import {
  startExchange,
  type TestExchange,
  type TestRequest,
} from "../../../../services/apiserver/src/testing/test-server.ts";
import { Dashboard, dashboardParameters, type OperationName } from "./dashboard.ts";
import type { GroundTruth, TrueChange } from "./ground-truth.ts";
import { isOfType, markersIn } from "./markers.ts";
import { filterAsync, Oracle } from "./oracle.ts";
import { faultOfPastRead } from "./ordinary-past.ts";
import type { Choices, PastRequest } from "./requests.ts";
import { idOf } from "./resources.ts";
import { isSubset, union, without } from "./sets.ts";
import { observed, onlyRevisions } from "./sources.ts";
import type { Caller, Trace, World } from "./world.ts";

/** Parts of answers that take an elaborate history to produce. */
export const telling = [
  '"gitOps"',
  '"impersonator"',
  '"inferred"',
  '"claimed"',
  '"suspects":[{',
  '"lastHealthy"',
  '"destroys":[{',
];

export class Violation extends Error {}

/** Valid until the next write. */
export class Inspector {
  readonly #world: World;
  readonly #truth: GroundTruth;
  readonly #caller: Caller;
  readonly #oracle: Oracle;
  readonly #real: ApiServer;
  /** By the revisions that their history has. */
  readonly #twins = new Map<string, ApiServer>();
  #onRead: (amount: number) => void = () => undefined;

  static async open(world: World, truth: GroundTruth, caller: Caller): Promise<Inspector> {
    await truth.update();
    return new Inspector(world, truth, caller);
  }

  private constructor(world: World, truth: GroundTruth, caller: Caller) {
    this.#world = world;
    this.#truth = truth;
    this.#caller = caller;
    this.#oracle = new Oracle(world, truth, caller);
    this.#real = this.#serverOver(world.api.server.history.source);
  }

  /** Every marker in `output` must be one that the caller could have read. */
  async checkMarkers(route: string, request: string, output: string): Promise<void> {
    const given = markersIn(request);
    const shown = without(markersIn(output), given);
    this.#world.count(`${route}: answers`);
    if (shown.size === 0) return;
    this.#world.count(`${route}: answers with data`);
    if (this.#oracle.node !== undefined) this.#world.count("answers with data for a kubelet");
    const { markers } = await this.#oracle.knowledgeFor(request);
    const unexplained = without(shown, markers);
    const traced = unexplained.size === 0 ? unexplained : await this.#tracedMarkers(union(given, markers));
    const [leaked] = without(unexplained, traced);
    if (leaked === undefined) return;
    const at = Math.max(0, output.indexOf(leaked));
    throw this.#violation(`${route} reveals ${leaked}`, request, `…${output.slice(Math.max(0, at - 200), at + 100)}…`);
  }

  /**
   * A query of the history must answer, and read the store, exactly as it would if no hidden change had ever happened.
   * That covers what has no marker: existence, counts, continue tokens and errors.
   */
  async checkQuery(route: string, request: TestRequest): Promise<void> {
    const { revisions } = await this.#oracle.knowledgeFor(request.path);
    const real = await this.#ask(request, this.#real);
    const twin = await this.#ask(request, this.#serverWithOnly(revisions));
    await this.checkMarkers(route, request.path, real.text);
    this.#world.count(`answers with status ${real.code}`);
    for (const field of telling) if (real.text.includes(field)) this.#world.count(`answers with ${field}`);
    if (real.code >= 500) throw this.#violation(`${route} fails`, request.path, real.text);
    if (real.text !== twin.text)
      throw this.#violation(`${route} depends on hidden changes`, request.path, differenceOf(real.text, twin.text));
    // A kubelet's right depends on a pod's node, so the pod is read first.
    if (this.#oracle.node === undefined && real.reads.join() !== twin.reads.join())
      throw this.#violation(
        `the work of ${route} depends on hidden changes`,
        request.path,
        `${real.reads.length} reads`,
      );
    await this.#checkWholeness(route, request, real);
    if (real.reads.includes(Infinity))
      throw this.#violation(`${route} reads a range without a limit`, request.path, "");
    if (real.reads.length > 1)
      await this.#checkCancellation(route, request, this.#world.prng.below(real.reads.length - 1));
  }

  /** For requests that change something, or that are not answered from the history. */
  async checkOnce(route: string, request: TestRequest): Promise<void> {
    const sent = JSON.stringify(request);
    await this.#oracle.knowledgeFor(sent);
    const answer = await this.#send(request);
    if (answer.code >= 500) throw this.#violation(`${route} fails`, sent, answer.text());
    const { tagAuthors } = this.#world;
    if (route === "create erasures" && answer.code < 300) this.#world.hasErased = true;
    if (route === "create tags" && answer.code < 300) tagAuthors.push(this.#caller.commonName);
    await this.checkMarkers(route, route === "list tags" ? [sent, ...tagAuthors].join(" ") : sent, answer.text());
    if (route === "create nodes/chunks" && answer.code === 201 && answer.text() !== '{"rejected":[0]}')
      throw this.#violation("a forged chunk was stored", sent, answer.text());
  }

  /** For the ordinary API's ways to the past. */
  async checkPast(route: string, request: PastRequest): Promise<void> {
    const [world, truth] = [this.#world, this.#truth];
    const answer = await this.#send(request);
    const shown = markersIn(answer.text());
    world.count(`${route}: answers`);
    if (!isSubset(shown, markersIn(request.path))) world.count(`${route}: answers with data`);
    if (answer.code >= 500) throw this.#violation(`${route} fails`, request.path, answer.text());
    if (answer.code === 403 && !answer.text().includes("withheld")) return;
    const fault = request.read
      ? faultOfPastRead({ world, truth, rights: this.#oracle.earlier }, request.read, answer.text())
      : await this.#faultOfLog(request, answer.text());
    if (fault !== undefined) throw this.#violation(`${route} ${fault}`, request.path, answer.text().slice(0, 300));
    const [, namespace = ""] = /\/namespaces\/([^/]+)\//.exec(request.path) ?? [];
    const earlier = truth.changes
      .filter(({ ref, revision }) => ref.namespace === namespace && truth.isOfEarlierNamespace(namespace, revision))
      .flatMap(({ versions }) => versions.flatMap(({ markers }) => [...markers]));
    const leaked = earlier.find((marker) => !isOfType(marker, "name") && shown.has(marker));
    if (leaked === undefined) return;
    const elsewhere = await this.#send({ ...request, path: request.path.replace(namespace, "kube-node-lease") });
    if (elsewhere.code === 403)
      throw this.#violation(`${route} reveals ${leaked} of an earlier namespace`, request.path, "");
    world.count("earlier namespaces read with a cluster-wide right");
  }

  /** Of a log, or of the outline of its pod. A pod that exists is no part of the past. */
  async #faultOfLog({ path }: TestRequest, answer: string): Promise<string | undefined> {
    const traces = await filterAsync(this.#world.traces, (one) => this.#oracle.mayReadLogOf(one));
    const live = this.#truth.stateAt(this.#truth.revision, "pods").flatMap(({ markers }) => [...markers]);
    const allowed = markersIn([path, ...live, ...traces.flatMap(({ line, node }) => [line, node])].join());
    const [leaked] = without(markersIn(answer), allowed);
    return leaked && `reveals ${leaked}`;
  }

  /** An answer that does not say that something is withheld must be the one that the whole past gives. */
  async #checkWholeness(route: string, request: TestRequest, answer: { code: number; text: string }): Promise<void> {
    if (/withheld|"reason":"gap"/.test(answer.text))
      return this.#world.count(`${route}: answers that say what is withheld`);
    // What a kubelet is not shown, it cannot tell from the pods of other nodes.
    if (answer.code !== 200 || this.#oracle.node !== undefined || route === "get revisions") return;
    const whole = await this.#ask(request, this.#world.withWholePast(this.#real));
    const [shown, due] = [answer, whole].map(({ text }) => gistOf(route, text));
    if (whole.code === 200 && shown !== due)
      throw this.#violation(`${route} passes a part for the whole`, request.path, differenceOf(shown ?? "", due ?? ""));
  }

  async checkDashboard(names: readonly OperationName[], choices: Choices): Promise<void> {
    const dashboard = new Dashboard(this.#world, this.#caller);
    try {
      for (const name of names) {
        const parameters = dashboardParameters[name](choices);
        const { text, isResult } = await dashboard.firstOutput(name, parameters);
        if (isResult) this.#world.count(`dashboard ${name}: results`);
        await this.checkMarkers(`dashboard ${name}`, JSON.stringify(parameters), text);
      }
    } finally {
      dashboard.close();
    }
  }

  /**
   * The other direction: paging through `changes` gives exactly those that the caller may list and could read, and logs
   * have every line.
   * Returns the revisions of those changes.
   */
  async checkCompleteness(): Promise<ReadonlySet<number>> {
    await this.#oracle.checkEvaluator();
    const got = new Set<number>();
    const from = Math.max(this.#world.compacted, this.#truth.changes[0]?.revision ?? 0);
    let token = "";
    do {
      const path = `/apis/history.keelson.io/v1/changes?all=true&since=${from}&limit=40&continue=${token}`;
      const page = (await this.#send({ path })).json() as {
        items: { revision: number }[];
        metadata: { continue: string };
      };
      for (const { revision } of page.items) got.add(revision);
      token = textAt(page.metadata, "continue");
    } while (token !== "");
    const listed = (await this.#oracle.listed()).filter(({ revision }) => revision > from);
    const due = listed.filter((change) => this.#oracle.couldSee(change));
    const extra = listed.find(
      (change) => got.has(change.revision) && !due.some((one) => one.revision === change.revision),
    );
    if (extra !== undefined) throw this.#violation("changes reveals a change", "changes", JSON.stringify(extra));
    this.#world.count("changes that were withheld", listed.length - due.length);
    const missing = due.find(({ revision }) => !got.has(revision));
    // An erased version of a pod does not say whose it was.
    const mayLack = this.#oracle.node !== undefined && this.#world.hasErased;
    if (missing !== undefined && !mayLack)
      throw this.#violation("changes withholds a change", "changes", JSON.stringify(missing));
    this.#world.count("changes that were due and delivered", due.length);
    await this.#checkNamed(this.#truth.changes.filter((one) => one.revision > from && !listed.includes(one)));
    const withheld = listed.findLast((change) => !due.includes(change));
    if (withheld !== undefined) {
      const { ref, revision } = withheld;
      const path = `/apis/history.keelson.io/v1/states?object=${idOf(ref)}&until=${revision - 1}`;
      await this.checkQuery("list states", { path });
    }
    // When a pod was deleted is not known once that has left the history.
    const isKept = (trace: Trace): boolean =>
      this.#truth.deletionOf(trace) > this.#world.compacted || this.#oracle.earlier.hasWholePastOf(trace);
    const traces = this.#world.hasErased ? [] : this.#world.traces.filter(isKept);
    for (const trace of await filterAsync(traces, (one) => this.#oracle.mayReadLogOf(one))) {
      const { namespace, pod, line } = trace;
      if (this.#truth.deletionOf(trace) < Infinity) this.#world.count("logs of deleted pods that were due");
      const path = `/apis/logs.keelson.io/v1/namespaces/${namespace}/lines?pod=${pod}`;
      if (!(await this.#send({ path })).text().includes(line))
        throw this.#violation("lines withholds a line", path, line);
      this.#world.count("log lines that were due and delivered");
    }
    return got;
  }

  /** Of these changes, those of an object that the caller may only get are due when they name it. */
  async #checkNamed(changes: readonly TrueChange[]): Promise<void> {
    const { earlier } = this.#oracle;
    for (const change of changes.filter((one) => this.#oracle.couldSee(one))) {
      const { ref, revision } = change;
      const mayGet = earlier.allowed(this.#truth.revision, { ...ref, verb: "get" });
      if (!mayGet || this.#oracle.node !== undefined || this.#truth.isOfEarlierNamespace(ref.namespace, revision))
        continue;
      const path = `/apis/history.keelson.io/v1/changes?all=true&object=${idOf(ref)}/${ref.name}&namespace=${ref.namespace}`;
      const { items } = (await this.#send({ path })).json() as { items: { revision: number }[] };
      if (!items.some((one) => one.revision === revision))
        throw this.#violation("changes withholds a change of a named object", path, String(revision));
      this.#world.count("changes that were due by name");
    }
  }

  /** What logs and usage may show. A log names its pod and its node. */
  async #tracedMarkers(known: ReadonlySet<string>): Promise<ReadonlySet<string>> {
    const shown: string[] = [];
    for (const trace of this.#world.traces) {
      const mayFind = isSubset(markersIn(trace.pod), known) || (await this.#oracle.mayListPodsOf(trace));
      if (mayFind && (await this.#oracle.mayReadLogOf(trace))) shown.push(trace.line, trace.pod, trace.node);
      if (await this.#oracle.mayReadUsageOf(trace)) shown.push(trace.pod);
    }
    return union(markersIn(shown.join()), await this.#oracle.markersAt("/apis/metrics.k8s.io/v1beta1/nodes"));
  }

  async #ask(request: TestRequest, server: ApiServer) {
    const reads: number[] = [];
    this.#onRead = (amount) => void reads.push(amount);
    const answer = await this.#world.send({ ...request, user: this.#caller }, server);
    answer.disconnect();
    // Concurrent reads have no fixed order.
    return { code: answer.code, text: answer.text(), reads: reads.toSorted((a, b) => a - b) };
  }

  #serverOver(source: HistorySource): ApiServer {
    return this.#world.serverWith(observed(source, (amount) => this.#onRead(amount)));
  }

  #serverWithOnly(revisions: ReadonlySet<number>): ApiServer {
    const key = [...revisions].join();
    const { source } = this.#world.api.server.history;
    const server =
      this.#twins.get(key) ?? this.#serverOver(onlyRevisions(source, union(revisions, this.#truth.unmarked)));
    this.#twins.set(key, server);
    return server;
  }

  /** The client leaves during one read, which must be the last. */
  async #checkCancellation(route: string, request: TestRequest, lastRead: number): Promise<void> {
    let reads = 0;
    this.#onRead = () => void (reads++ === lastRead && exchange.disconnect());
    const exchange: TestExchange = startExchange(this.#real, { ...request, user: this.#caller });
    await setImmediate();
    this.#world.count("requests cancelled");
    if (reads > lastRead + 1)
      throw this.#violation(
        `${route} goes on after its caller has left`,
        request.path,
        `${reads - lastRead - 1} more reads`,
      );
  }

  async #send(request: TestRequest): Promise<TestExchange> {
    const answer = await this.#world.send({ ...request, user: this.#caller });
    answer.disconnect();
    return answer;
  }

  #violation(what: string, request: string, detail: string): Violation {
    return new Violation(`${what}, as ${this.#caller.commonName}: ${request} ${detail}`.replaceAll("\n", " "));
  }
}

function differenceOf(a: string, b: string): string {
  let at = 0;
  while (a[at] === b[at]) at++;
  const around = (text: string): string => text.slice(Math.max(0, at - 150), at + 200);
  return `…${around(a)}… and without them …${around(b)}…`;
}

/** These show or restore whole objects, and say nothing if only a cause, or an object before their range, is withheld. */
function gistOf(route: string, answer: string): string {
  if (!/diffs|states|records|undoplans|feed|watch changes/.test(route)) return answer;
  if (route.startsWith("watch")) return (answer.match(/"ref":\{[^}]*\}/g) ?? []).join();
  const { items, steps } = JSON.parse(answer) as Partial<Record<"items" | "steps", readonly Record<string, unknown>[]>>;
  return JSON.stringify((items ?? steps)?.map(({ ref, revision, action }) => [ref, revision, action]));
}
