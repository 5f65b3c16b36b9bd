// A scheduler and some controllers over the in-memory API server, in virtual time.
import { createMetrics } from "@keelson/adapters/telemetry";
import { type ControllerSpec, type Node, type ObjectLike, type Pod, resources, type ResourceType } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { type ApiClient, createDecisionLog, createInformers, declareInformers, runController } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import type { HttpClient } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { parseSchedulerConfig } from "../../../services/scheduler/src/config.ts";
import { prepareScheduler } from "../../../services/scheduler/src/service.ts";

export type TestOptions = {
  readonly flags?: readonly string[];
  /** The fields of a KubeSchedulerConfiguration. */
  readonly file?: object;
  readonly httpClient?: HttpClient;
  readonly controllers?: readonly ControllerSpec[];
  /** Replaces methods of the scheduler's client. */
  readonly client?: (api: ApiClient) => Partial<ApiClient>;
};

const header = { apiVersion: "kubescheduler.config.k8s.io/v1", kind: "KubeSchedulerConfiguration" };
const noHttp: HttpClient = {
  origin: () => {
    throw new Error("this test has no HTTP client");
  },
};

export async function startTestScheduler({ flags = [], file, httpClient = noHttp, ...options }: TestOptions = {}) {
  const clock = createVirtualClock(async () => {
    for (let turn = 0; turn < 3; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  const api = createMemoryApi(clock);
  const telemetry = { ...silentTelemetry, metrics: createMetrics() };
  const [events, failures] = [[] as string[], [] as unknown[]];
  const scope = createScope("scheduler", { clock, onFailure: (_where, error) => failures.push(error) });
  const argv = ["--kubeconfig=none", ...flags, ...(file === undefined ? [] : ["--config=file"])];
  const parsed = parseSchedulerConfig(argv, {}, () => JSON.stringify({ ...header, ...file }));
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  const replaced = options.client?.(api) ?? {};
  const client = new Proxy<ApiClient>(api, {
    get: (target, name) => Reflect.get(replaced, name) ?? Reflect.get(target, name).bind(target),
  });
  const informers = createInformers({ client: api, clock, prng: createPrng("i"), logger: telemetry.logger });
  const recorder = { record: ({ message }: { readonly message: string }) => void events.push(message) };
  const tools = { client, informers, recorder, authority: undefined };
  const lead = prepareScheduler({ clock, httpClient, scope, telemetry }, parsed.config, tools);
  for (const spec of options.controllers ?? []) declareInformers(informers, spec);
  informers.start(scope);
  await clock.until(() => informers.unsynced().length === 0, 10_000);
  const world = { clock, telemetry, informers, recorder, client: api, prng: createPrng("c") };
  for (const spec of options.controllers ?? [])
    runController({ ...world, decisions: createDecisionLog() }, scope, spec);
  scope.run("lead", lead);
  const list = async <T extends ObjectLike>(type: ResourceType<T>): Promise<readonly T[]> => {
    const listed = await api.list(type);
    return listed.ok ? listed.object.items : [];
  };
  return {
    api,
    clock,
    /** The messages of all Events. */
    events,
    metrics: telemetry.metrics,
    list,
    /** Creates the objects, and lets three seconds pass. */
    create: async <T extends ObjectLike>(type: ResourceType<T>, ...objects: readonly NoInfer<T>[]): Promise<void> => {
      for (const object of objects) await api.create(type, object);
      await clock.advance(3_000);
    },
    /** Node names by pod name; empty for a pending pod. */
    placements: async (): Promise<Record<string, string>> =>
      Object.fromEntries(
        (await list(resources.pods)).map(({ metadata, spec }) => [metadata.name, spec?.nodeName ?? ""]),
      ),
    /** Rejects if a task of the scheduler failed. */
    stop: async (): Promise<void> => {
      await scope.stop();
      if (failures.length > 0) throw failures[0];
    },
  };
}

export function testNode(name: string, labels: Readonly<Record<string, string>> = {}): Node {
  return {
    metadata: { name, labels: { "kubernetes.io/hostname": name, ...labels } },
    status: { allocatable: { cpu: "4", memory: "8Gi", pods: "50" } },
  };
}

export function testPod(name: string, spec: Partial<Pod["spec"]> = {}, cpu = "100m"): Pod {
  const containers = [{ name: "main", resources: { requests: { cpu } } }];
  return { metadata: { name, namespace: "default" }, spec: { containers, ...spec } };
}
