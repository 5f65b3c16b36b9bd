// Everything that a drill sends: the ledger's writes and the probes, in a namespace of its own, and the calls of the user's URL.
import { randomBytes } from "node:crypto";
import { createNodeClock } from "@keelson/adapters/node";
import { type JsonObject, objectAt, objectsAt, resources, textAt } from "@keelson/api";
import { must } from "@keelson/base";
import { type ApiTransport, collectionPath, hasStatus } from "@keelson/control";
import type { ElectedKind } from "@keelson/machine";
import { type ChartCall, Ledger, type LedgerVerdict, readChanges } from "@keelson/operator-chaos";
import { ledgerThinkMs } from "./limits.ts";
import { controllerProbe, drillLabel, type Probe, schedulerProbe } from "./probes.ts";
import type { UrlCaller } from "./url-caller.ts";
import type { Check } from "./wait.ts";

/** Failures are AppErrors. */
export type DrillTraffic = {
  /** Calls the user's URL once, and creates the namespace. */
  prepare(): Promise<void>;
  /** Starts the ledger and the calls of the user's URL. */
  start(): Promise<void>;
  /** Makes one write, and resolves with its revision. */
  write(): Promise<number>;
  /** Returns a check that the component does a new piece of work. */
  probe(kind: ElectedKind): Check;
  /** Says so if the user's URL has failed too often. */
  failure(): string | undefined;
  stop(): Promise<void>;
  /** Compares the ledger with the history. Call it after `stop`. */
  judge(): Promise<LedgerVerdict>;
  /** Deletes the namespace, and any that a killed drill has left. Repeat it as a `Check`, and only under the lock. */
  cleanUp(): Promise<string | undefined>;
};

const namespacePrefix = "keelson-drill-";
const namespaces = collectionPath(resources.namespaces, undefined);

export class ClusterTraffic implements DrillTraffic {
  readonly namespace = `${namespacePrefix}${randomBytes(4).toString("hex")}`;
  readonly #api: ApiTransport;
  readonly #caller: UrlCaller | undefined;
  #ledger: Ledger | undefined;
  #sequence = 0;

  constructor(api: ApiTransport, caller: UrlCaller | undefined) {
    this.#api = api;
    this.#caller = caller;
  }

  /** The ledger's writes. A rejection is an answer too. */
  get calls(): readonly ChartCall[] {
    const requests = this.#ledger?.requests ?? [];
    return requests.map(({ sentMs, endedMs, outcome }) => ({
      callMs: sentMs,
      returnMs: endedMs,
      ok: outcome !== "unknown",
    }));
  }

  async prepare(): Promise<void> {
    await this.#caller?.requireWorking();
    await this.#api.call("POST", namespaces, { metadata: { name: this.namespace, labels: { [drillLabel]: "true" } } });
  }

  async start(): Promise<void> {
    const { namespace } = this;
    // If the history cannot be read, the drill is to end before it has killed anything.
    await readChanges(this.#api, { since: await this.write(), namespace });
    this.#ledger = await Ledger.start({
      transports: [this.#api],
      clock: createNodeClock(),
      namespace,
      seed: namespace,
      thinkMs: ledgerThinkMs,
    });
    this.#caller?.start();
  }

  async write(): Promise<number> {
    const patch = { metadata: { annotations: { [drillLabel]: `${++this.#sequence}` } } };
    return Number(
      metadataText(await this.#api.call("PATCH", `${namespaces}/${this.namespace}`, patch), "resourceVersion"),
    );
  }

  probe(kind: ElectedKind): Check {
    if (kind === "store") return () => this.write().then(() => undefined);
    return this.#objectCheck(kind === "scheduler" ? schedulerProbe : controllerProbe);
  }

  failure(): string | undefined {
    return this.#caller?.failure();
  }

  async stop(): Promise<void> {
    await Promise.all([this.#ledger?.stop(), this.#caller?.stop()]);
  }

  async judge(): Promise<LedgerVerdict> {
    const ledger = must(this.#ledger, "the ledger has run");
    return ledger.judge(await readChanges(this.#api, { since: ledger.startRevision, namespace: this.namespace }));
  }

  async cleanUp(): Promise<string | undefined> {
    const listed = await this.#api.call(
      "GET",
      `${namespaces}?labelSelector=${encodeURIComponent(`${drillLabel}=true`)}`,
    );
    const own = objectsAt(listed, "items").filter((one) => metadataText(one, "name").startsWith(namespacePrefix));
    for (const one of own) {
      if (metadataText(one, "deletionTimestamp") === "")
        await this.#api.call("DELETE", `${namespaces}/${metadataText(one, "name")}`);
    }
    return own.length === 0
      ? undefined
      : `${own.map((one) => metadataText(one, "name")).join(", ")} is still terminating`;
  }

  #objectCheck({ type, spec, isDone, missing }: Probe): Check {
    const name = `probe-${++this.#sequence}`;
    const collection = collectionPath(type, this.namespace);
    let exists = false;
    return async () => {
      if (!exists) {
        await this.#api.call("POST", collection, { metadata: { name }, spec: spec(name) }).catch((error: unknown) => {
          if (!hasStatus(error, 409)) throw error; // the response to an earlier attempt was lost
        });
        exists = true;
      }
      return isDone(objectAt(await this.#api.call("GET", `${collection}/${name}`), "status")) ? undefined : missing;
    };
  }
}

function metadataText(object: JsonObject, field: string): string {
  return textAt(object, "metadata", field);
}
