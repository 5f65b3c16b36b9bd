// One test cluster with its proxy. It takes the scenario's setup once, and returns to that state before each run.
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { ApiTransport, createApiClient } from "@keelson/control";
import { HistoryClient } from "@keelson/history/client";
import { type KeyPair, renderKubeconfig } from "@keelson/pki";
import { startCluster, type TestCluster } from "@keelson/test-cluster";
import type { Fault } from "../faults/fault.ts";
import { reactionMsMin, starvedMsMax } from "../limits.ts";
import { FaultProxy } from "../proxy/proxy.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { StepTaker } from "../scenario/steps.ts";
import type { Runner } from "./contract.ts";
import { DisturbedRun } from "./disturb.ts";
import { type Environment, environmentFor, expandCommand } from "./environment.ts";
import { Mirror } from "./mirror.ts";
import { observe } from "./observe.ts";
import type { Program, Programs } from "./programs.ts";
import { Run, type RunWorld } from "./run.ts";

export type WorkerOptions = {
  /** From 0. */
  readonly index: number;
  readonly command: readonly string[];
  readonly scenario: Scenario;
  readonly env: Environment;
  readonly nodes: number;
  readonly webhookPort: number;
  readonly settleMs: number;
  readonly patienceMs: number;
  /** For 127.0.0.1. The proxy and the operator's webhooks serve it. */
  readonly tls: KeyPair & { readonly ca: string };
  readonly programs: Programs;
  readonly signal: AbortSignal;
  /** Gets what ends the worker. */
  readonly cleanup: AsyncDisposableStack;
};

const setupTag = "setup";

/** Throws AppError `chaos.scenario` if the setup fails. */
export async function startWorker(options: WorkerOptions): Promise<Runner> {
  const { scenario, patienceMs, cleanup } = options;
  const cluster = cleanup.use(await startCluster({ nodes: options.nodes }));
  const directory = join(options.programs.scratch, String(options.index));
  const logFile = join(directory, "operator.log");
  const { world, endCommand } = await connect(cluster, { ...options, directory, logFile });
  const inRun = async <Result>(
    runWorld: RunWorld,
    faults: readonly Fault[],
    act: (run: Run) => Promise<Result>,
  ): Promise<Result> => {
    const run = new Run(runWorld, faults);
    try {
      return await act(run);
    } finally {
      await endCommand();
      await run.end();
    }
  };
  const afterReset = async <Result>(faults: readonly Fault[], act: (run: Run) => Promise<Result>): Promise<Result> => {
    await cluster.reset(setupTag);
    await world.mirror.catchUp();
    writeFileSync(logFile, "");
    return inRun(world, faults, act);
  };
  await world.mirror.load((await cluster.tag("empty")).revision);
  await inRun({ ...world, startOperator: undefined }, [], (run) => takeSetup(run, options));
  await cluster.tag(setupTag);
  return {
    observe: (terms) => afterReset([], (run) => observe(run, scenario.steps, { ...terms, patienceMs })),
    disturb: (terms) =>
      afterReset(terms.faults, (run) =>
        new DisturbedRun(run, { ...terms, commandPatienceMs: patienceMs }).perform(scenario.steps),
      ),
    save: async (target) => {
      const history = await cluster.saveHistory(join(target, "history.jsonl.gz"));
      const log = resolve(target, "operator.log");
      copyFileSync(logFile, log);
      return { history, log };
    },
  };
}

async function takeSetup(run: Run, { scenario, patienceMs, settleMs }: WorkerOptions): Promise<void> {
  for (const [index, step] of scenario.setup.entries()) {
    const progress = await run.take(step, { patienceMs });
    if (progress.state !== "done")
      throw new AppError("chaos.scenario", `setup step ${index + 1} (${step.title}) fails: ${progress.reason}`);
  }
  await run.until(run.quietFor(Math.max(settleMs, reactionMsMin)));
}

async function connect(
  cluster: TestCluster,
  options: WorkerOptions & { readonly directory: string; readonly logFile: string },
): Promise<{ readonly world: RunWorld; readonly endCommand: () => Promise<void> }> {
  const { directory, logFile, programs, tls, signal, cleanup } = options;
  const { server, ca, token } = cluster;
  const config = { servers: [server], ca, token, certificate: undefined, key: undefined, namespace: undefined };
  const [http, clock, userAgent] = [createNodeHttpClient(), createNodeClock(), `keelson-chaos/${productVersion}`];
  const api = new ApiTransport(config, { http, clock, headers: { "user-agent": userAgent }, timeoutMs: starvedMsMax });
  const client = createApiClient({ http, clock, config, userAgent, answerTimeoutMs: starvedMsMax });
  const upstream = createNodeHttpClient({ http2: true }).origin(server, { ca });
  const proxy = new FaultProxy({ upstream, token });
  const listener = await createNodeHttpServer().listen(
    { address: "127.0.0.1:0", tls: { ...tls, ca: undefined } },
    proxy.handle,
  );
  cleanup.defer(() => listener.close(0));
  for (const connection of [api, client, upstream]) cleanup.defer(() => connection.close());

  const env = operatorEnvironment(
    renderKubeconfig({ user: "operator", servers: [`https://${listener.address}`], ca: tls.ca, token }),
    options,
  );
  const stepEnv = environmentFor(cluster.kubeconfigText, { home: join(directory, "scenario"), env: options.env });
  let command: Program | undefined;
  const start = (words: readonly string[], from: string): Program => {
    const stepLog = join(directory, "step.log");
    writeFileSync(stepLog, "");
    return (command = programs.start(words, { directory: from, env: stepEnv, logFile: stepLog }));
  };
  const world: RunWorld = {
    api,
    mirror: new Mirror(new HistoryClient(api)),
    proxy,
    steps: new StepTaker({ client, start, webhooks: { port: options.webhookPort + options.index, ca: tls.ca } }),
    startOperator: () =>
      programs.start(expandCommand(options.command, env), { directory: process.cwd(), env, logFile }),
    clusterPid: cluster.pid,
    commandPid: () => (command?.ending === undefined ? command?.pid : undefined),
    signal,
  };
  return { world, endCommand: async () => command?.kill() };
}

/** controller-runtime looks for its webhooks' certificate below TMPDIR. */
function operatorEnvironment(kubeconfig: string, options: WorkerOptions & { readonly directory: string }): Environment {
  const { directory, index, tls } = options;
  const temporary = join(directory, "tmp");
  const certificates = join(temporary, "k8s-webhook-server/serving-certs");
  mkdirSync(certificates, { recursive: true });
  for (const [name, pem] of Object.entries({ "tls.crt": tls.certificate, "tls.key": tls.key, "ca.crt": tls.ca }))
    writeFileSync(join(certificates, name), pem, { mode: 0o600 });
  return {
    ...environmentFor(kubeconfig, { home: join(directory, "operator"), env: options.env }),
    TMPDIR: temporary,
    KEELSON_WORKER: String(index),
    KEELSON_WEBHOOK_PORT: String(options.webhookPort + index),
    KEELSON_WEBHOOK_CERT_DIR: certificates,
  };
}
