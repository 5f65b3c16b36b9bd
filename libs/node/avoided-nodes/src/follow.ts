// Follows the report in which this machine's proxy names the nodes that it cannot reach, so that the DNS server, the
// ingress and the API server avoid the same endpoints as the proxy's rules, and the kubelet can report a loss.
import { AppError, messageOf } from "@keelson/base";
import { readJson } from "@keelson/control/response-body";
import type { Clock, HttpClient, HttpOrigin, Scope, Telemetry } from "@keelson/ports";
import { AvoidedNodes, readReport, type Report, reportPath, reportWaitMs } from "@keelson/reachability";

/** How much longer than its own limit the proxy may take to answer. */
const answerGraceMs = 5_000;
/** The pause after a request that has failed or brought nothing new. */
const retryMs = 500;
/** The last report holds for this long without the proxy, which outlasts its restart. Then no node is avoided. */
const staleAfterMs = 30_000;

/** The nodes that this machine avoids. */
export type Avoidance = {
  readonly nodes: AvoidedNodes;
  /** See `Report.witnessed`. */
  readonly witnessed?: readonly string[] | undefined;
  /** `listener` runs after each change of either. */
  onChange(listener: () => void): void;
};

export type FollowerWorld = {
  readonly clock: Clock;
  readonly http: HttpClient;
  readonly telemetry: Pick<Telemetry, "logger">;
  readonly scope: Scope;
};

/** `proxyAddress` is the `host:port` of the proxy's metrics. Without it, no node is ever avoided. */
export function followAvoidedNodes(world: FollowerWorld, proxyAddress: string | undefined): Avoidance {
  const follower = new Follower(world);
  if (proxyAddress !== undefined) world.scope.run("avoided nodes", () => follower.run(proxyAddress));
  return follower;
}

/** For a leader election: the nodes that other nodes miss too. */
export function followLostNodes(
  world: FollowerWorld,
  proxyAddress: string | undefined,
): Pick<Avoidance, "onChange"> & { has(name: string): boolean } {
  const avoidance = followAvoidedNodes(world, proxyAddress);
  return {
    has: (name) => avoidance.nodes.confirmed().hasNode(name),
    onChange: (listener) => avoidance.onChange(listener),
  };
}

/** Reads the current report, or waits for the version after `after`. Throws an AppError if there is none. */
export async function fetchReport(origin: HttpOrigin, after?: string): Promise<Report> {
  const target = after === undefined ? reportPath : `${reportPath}?after=${encodeURIComponent(after)}`;
  const timeoutMs = (after === undefined ? 0 : reportWaitMs) + answerGraceMs;
  const response = await origin.request({ method: "GET", target, timeoutMs });
  const report = readReport(await readJson(response));
  if (report === undefined)
    throw new AppError("api.malformed", `the proxy answered ${response.status}, with no report`);
  return report;
}

class Follower implements Avoidance {
  nodes = AvoidedNodes.none;
  witnessed: readonly string[] | undefined;
  readonly #world: FollowerWorld;
  readonly #listeners: (() => void)[] = [];
  #version: string | undefined;
  /** When the requests began to fail; undefined while they succeed. */
  #failingSinceMs: number | undefined;
  #isStale = false;

  constructor(world: FollowerWorld) {
    this.#world = world;
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  async run(proxyAddress: string): Promise<void> {
    const { http, scope } = this.#world;
    const origin = http.origin(`http://${proxyAddress}`, undefined);
    scope.onStop(() => origin.close());
    while (!scope.stopped) if (!(await this.#ask(origin))) await scope.sleep(retryMs);
  }

  /** Returns true if it got a new version. */
  async #ask(origin: HttpOrigin): Promise<boolean> {
    try {
      const { version, nodes, witnessed } = await fetchReport(origin, this.#version);
      this.#failingSinceMs = undefined;
      this.#isStale = false;
      if (version === this.#version) return false;
      this.witnessed = witnessed;
      this.#set(version, new AvoidedNodes(nodes));
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#failed(error);
      return false;
    }
  }

  #failed(error: AppError): void {
    const { clock, telemetry } = this.#world;
    this.#failingSinceMs ??= clock.monoMs();
    // A report to the control plane gets pods deleted, so it must be current.
    if (this.witnessed !== undefined) {
      this.witnessed = undefined;
      this.#set(undefined, this.nodes);
    }
    if (this.#isStale || clock.monoMs() - this.#failingSinceMs < staleAfterMs) return;
    this.#isStale = true;
    telemetry.logger.log("warn", "this machine's proxy does not report unreachable nodes", {
      reason: messageOf(error),
    });
    this.#set(undefined, AvoidedNodes.none);
  }

  #set(version: string | undefined, nodes: AvoidedNodes): void {
    this.#version = version;
    this.nodes = nodes;
    for (const listener of this.#listeners) listener();
  }
}
