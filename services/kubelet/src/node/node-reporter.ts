// Maintains the Node object: registers it, recreates it if it is deleted, and reports its status on change and every
// few minutes.
import { otherAddressesAnnotation, resources, type Node } from "@keelson/api";
import { AppError, backoffMs, messageOf, type Prng, withJitter } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { apiRetryMaxMs, apiRetryMinMs, newNodePollMs, newNodeMs, nodeStatusReportMs } from "../limits.ts";
import {
  newNode,
  podCidrFields,
  nodeAnnotations,
  nodeLabels,
  nodeStatus,
  statusDiffers,
  statusPatch,
  type NodeDescription,
} from "@keelson/pods";

export type NodeReporterOptions = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** Interval at which the status is computed. */
  readonly frequencyMs: number;
  readonly describe: () => Promise<NodeDescription>;
  /** The Node as the API has it, after each time it was read or written. */
  readonly onNode: (node: Node) => void;
};

export class NodeReporter {
  readonly #options: NodeReporterOptions;
  #writtenMs = Number.NEGATIVE_INFINITY;
  #wake: (() => void) | undefined;
  #isWoken = false;
  #registeredMs = 0;
  #complete = false;
  registered = false;

  constructor(options: NodeReporterOptions) {
    this.#options = options;
  }

  /** The state changed: report it now. */
  wake(): void {
    this.#isWoken = true;
    this.#wake?.();
  }

  start(scope: Scope): void {
    scope.run("node status", () => this.#loop(scope));
  }

  async #loop(scope: Scope): Promise<void> {
    const { clock, frequencyMs, logger, prng } = this.#options;
    let failures = 0;
    while (!scope.stopped) {
      let pauseMs = frequencyMs;
      try {
        this.#isWoken = false;
        await this.#report();
        failures = 0;
        if (this.#isWoken) continue;
        if (this.#isNewlyRegistered()) pauseMs = Math.min(pauseMs, newNodePollMs);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        logger.log("warn", "failed to update node status", { reason: messageOf(error) });
        pauseMs = withJitter(backoffMs(++failures, apiRetryMinMs, apiRetryMaxMs), prng);
      }
      await new Promise<void>((resolve) => {
        const timer = clock.after(pauseMs, finish);
        const forget = scope.onStop(finish);
        this.#wake = finish;
        function finish(): void {
          timer.cancel();
          forget();
          resolve();
        }
      });
    }
  }

  async #report(): Promise<void> {
    const { client, clock } = this.#options;
    const description = await this.#options.describe();
    const found = await client.get<Node>(resources.nodes, description.name);
    if (!found.ok && found.status.code !== 404) throw refused(found.status.message);
    const node = found.ok ? await this.#bringUpToDate(found.object, description) : await this.#create(description);
    const status = nodeStatus(description, node, clock.wallMs());
    const due = clock.monoMs() - this.#writtenMs >= nodeStatusReportMs;
    if (found.ok && !due && !statusDiffers(node.status, status)) return this.#know(node);
    const patched = await client.patch<Node>(resources.nodes, description.name, statusPatch(status, node), {
      type: "strategic",
      subresource: "status",
    });
    if (!patched.ok) throw refused(patched.status.message);
    this.#writtenMs = clock.monoMs();
    this.#know(patched.object);
  }

  async #create(description: NodeDescription): Promise<Node> {
    const { client, clock, logger } = this.#options;
    const created = await client.create<Node>(resources.nodes, newNode(description, clock.wallMs()));
    if (!created.ok) throw refused(created.status.message);
    logger.log("info", "node registered", { node: description.name });
    return created.object;
  }

  /** Reconciles the kubelet's own labels and annotations; others are preserved. */
  async #bringUpToDate(node: Node, description: NodeDescription): Promise<Node> {
    const wanted = { labels: nodeLabels(description), annotations: nodeAnnotations(description) };
    const holds = (present: Readonly<Record<string, string>> = {}, all: Readonly<Record<string, string>>): boolean =>
      Object.entries(all).every(([name, value]) => present[name] === value);
    const { labels, annotations } = node.metadata ?? {};
    const lacksCidr = description.podCidr !== undefined && (node.spec?.podCIDR ?? "") === "";
    const hasLostAddresses =
      otherAddressesAnnotation in { ...annotations } && !(otherAddressesAnnotation in wanted.annotations);
    const isCurrent = holds(labels, wanted.labels) && holds(annotations, wanted.annotations);
    if (isCurrent && !lacksCidr && !hasLostAddresses) return node;
    const removed = hasLostAddresses ? { [otherAddressesAnnotation]: null } : {};
    const patch = {
      metadata: { ...wanted, annotations: { ...wanted.annotations, ...removed } },
      ...(lacksCidr ? { spec: podCidrFields(description.podCidr) } : {}),
    };
    const patched = await this.#options.client.patch<Node>(resources.nodes, description.name, patch, {
      type: "strategic",
    });
    if (!patched.ok) throw refused(patched.status.message);
    return patched.object;
  }

  /** Whether the node is new and may be about to get its pod CIDR, and then its network. */
  #isNewlyRegistered(): boolean {
    return !this.#complete && this.#options.clock.monoMs() - this.#registeredMs < newNodeMs;
  }

  #know(node: Node): void {
    if (!this.registered) this.#registeredMs = this.#options.clock.monoMs();
    const isReady = node.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") ?? false;
    this.#complete = isReady && (node.spec?.podCIDR ?? "") !== "";
    this.registered = true;
    this.#options.onNode(node);
  }
}

function refused(message: string): AppError {
  return new AppError("kubelet.node-refused", message, { retryable: true });
}
