// The client of one scheduler extender. Every failure, including a response that makes no sense, is thrown as AppError
// `scheduler.extender`.
import { isJsonObject, type Node } from "@keelson/api";
import { AppError, concatBytes, messageOf, text, utf8 } from "@keelson/base";
import type { Clock, HttpClient, HttpClientResponse, HttpOrigin } from "@keelson/ports";
import { within } from "@keelson/process";
import type { ExtenderConfig, ExtenderVerdict, PodInfo, PreemptionCandidate } from "@keelson/scheduling";
import { extenderResponseBytesMax } from "./limits.ts";

/** An extender's settings, with the files of `tlsConfig` read. */
export type ExtenderOptions = Omit<ExtenderConfig, "tls"> & {
  readonly tls: Parameters<HttpClient["origin"]>[1];
};

export type Filtered = { readonly nodes: readonly Node[]; readonly failed: ExtenderVerdict["failed"] };

export class Extender {
  readonly options: ExtenderOptions;
  readonly #origin: HttpOrigin;
  readonly #path: string;
  readonly #clock: Clock;

  constructor(options: ExtenderOptions, { httpClient, clock }: { httpClient: HttpClient; clock: Clock }) {
    const [, origin = "", path = ""] = /^(https?:\/\/[^/]+)(.*)$/.exec(options.urlPrefix) ?? [];
    this.options = options;
    this.#origin = httpClient.origin(origin, options.tls, { proxy: "environment", isThirdParty: true });
    this.#path = path;
    this.#clock = clock;
  }

  isInterestedIn({ pod }: PodInfo): boolean {
    const { managedResources } = this.options;
    if (managedResources.length === 0) return true;
    return [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].some(({ resources }) =>
      managedResources.some(({ name }) => (resources?.requests?.[name] ?? resources?.limits?.[name]) !== undefined),
    );
  }

  async filter(pod: PodInfo, nodes: readonly Node[]): Promise<Filtered> {
    const verb = this.options.filterVerb;
    if (verb === undefined) return { nodes, failed: new Map() };
    const result = await this.#call(verb, this.#argsOf(pod, nodes));
    const names = this.options.nodeCacheCapable ? field(result, "NodeNames") : undefined;
    const returned = new Set(
      listOf(names ?? listOf(field(field(result, "Nodes"), "items")).map((n) => field(field(n, "metadata"), "name"))),
    );
    const passed = nodes.filter(({ metadata }) => returned.delete(metadata.name));
    if (returned.size > 0)
      throw this.#failure(verb, `returned a node that it was not given: ${String([...returned][0])}`);
    const failures = (name: string, resolvable: boolean) =>
      entriesOf(field(result, name)).map(([node, reason]) => [node, { reason: String(reason), resolvable }] as const);
    const failed = new Map([...failures("FailedNodes", true), ...failures("FailedAndUnresolvableNodes", false)]);
    return { nodes: passed, failed };
  }

  /** Scores by node, weighted and scaled from the extender's 0 … 10 to that of the plug-ins. */
  async prioritize(pod: PodInfo, nodes: readonly Node[]): Promise<ReadonlyMap<unknown, number>> {
    const { prioritizeVerb: verb, weight } = this.options;
    if (verb === undefined) return new Map();
    const list = (await this.#call(verb, this.#argsOf(pod, nodes))) ?? [];
    const scores = listOf(list).map((item) => [field(item, "Host"), field(item, "Score") ?? 0] as const);
    if (!Array.isArray(list) || !scores.every(([, score]) => Number.isSafeInteger(score)))
      throw this.#failure(verb, "the response is not a list of hosts with integer scores");
    return new Map(scores.map(([host, score]) => [host, Number(score) * weight * 10]));
  }

  /** The candidates that the extender accepts, with its choice of victims among the pods that `podsOn` returns. */
  async preempt(
    { pod }: PodInfo,
    candidates: readonly PreemptionCandidate[],
    podsOn: (node: string) => readonly PodInfo[],
  ): Promise<readonly PreemptionCandidate[]> {
    const { preemptVerb: verb, nodeCacheCapable } = this.options;
    if (verb === undefined) return candidates;
    const byNode = candidates.map(({ node, victims, violations }) => {
      const Pods = victims.map((victim) => (nodeCacheCapable ? { UID: victim.uid } : victim.pod));
      return [node, { Pods, NumPDBViolations: violations }] as const;
    });
    const name = nodeCacheCapable ? "NodeNameToMetaVictims" : "NodeNameToVictims";
    const result = await this.#call(verb, { Pod: pod, [name]: Object.fromEntries(byNode) });
    return entriesOf(field(result, "NodeNameToMetaVictims")).map(([node, chosen]) => {
      const victims = listOf(field(chosen, "Pods")).map((victim) => {
        const found = podsOn(node).find(({ uid }) => uid === field(victim, "UID"));
        if (found === undefined) throw this.#failure(verb, `chose a victim that is not on ${node}`);
        return found;
      });
      const violations = Number(field(chosen, "NumPDBViolations")) || 0;
      return { node, victims: victims.toSorted((a, b) => b.priority - a.priority), violations };
    });
  }

  async bind({ name, namespace, uid }: PodInfo, node: string): Promise<void> {
    await this.#call(this.options.bindVerb ?? "", { PodName: name, PodNamespace: namespace, PodUID: uid, Node: node });
  }

  close(): void {
    this.#origin.close();
  }

  #argsOf({ pod }: PodInfo, nodes: readonly Node[]): unknown {
    return this.options.nodeCacheCapable
      ? { Pod: pod, Nodes: null, NodeNames: nodes.map(({ metadata }) => metadata.name) }
      : { Pod: pod, Nodes: { metadata: {}, items: nodes }, NodeNames: null };
  }

  async #call(verb: string, args: unknown): Promise<unknown> {
    const { timeoutMs } = this.options;
    const headers = { "content-type": "application/json" };
    const request = { method: "POST", target: `${this.#path}/${verb}`, headers, body: utf8(JSON.stringify(args)) };
    let response: HttpClientResponse | undefined;
    const exchange = async (): Promise<unknown> => {
      response = await this.#origin.request({ ...request, timeoutMs });
      if (response.status !== 200) throw new Error(`status ${response.status}`);
      const result: unknown = JSON.parse(await readBody(response));
      const error = field(result, "Error");
      if (typeof error === "string" && error !== "") throw new Error(error);
      return result;
    };
    try {
      return await within(exchange(), this.#clock, timeoutMs, () => new Error(`no response in ${timeoutMs} ms`));
    } catch (error) {
      response?.cancel();
      throw this.#failure(verb, messageOf(error));
    }
  }

  #failure(verb: string, what: string): AppError {
    return new AppError("scheduler.extender", `extender ${this.options.urlPrefix}/${verb}: ${what}`, {
      retryable: true,
    });
  }
}

async function readBody({ body }: HttpClientResponse): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of body) {
    size += chunk.length;
    if (size > extenderResponseBytesMax) throw new Error(`the response exceeds ${extenderResponseBytesMax} bytes`);
    chunks.push(chunk);
  }
  return text(concatBytes(chunks));
}

/** Names match in any case, as in Go's JSON decoder, which extenders rely on. */
function field(value: unknown, name: string): unknown {
  return entriesOf(value).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1] ?? undefined;
}

function entriesOf(value: unknown): readonly (readonly [string, unknown])[] {
  return isJsonObject(value) ? Object.entries(value) : [];
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
