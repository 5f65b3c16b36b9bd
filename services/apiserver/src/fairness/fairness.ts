// API Priority and Fairness: every request acquires its seats here, possibly after queuing, or is rejected. The
// algorithm is in libs/apiserver/fairness. Priority levels and FlowSchemas are reloaded from the watch cache when they change.
import {
  defaultFlowSchemas,
  defaultPriorityLevels,
  Dispatcher,
  flowOf,
  type Level,
  levelOf,
  type Schema,
  schemaMatches,
  schemaOf,
  seatsFor,
  type Ticket,
} from "@keelson/fairness";
import type { KubeObject } from "@keelson/api";
import type { Clock, Telemetry } from "@keelson/ports";
import type { Attributes } from "@keelson/rest";
import { DecisionCache } from "../auth/decision-cache.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { seatWaitMs } from "../limits.ts";
import type { FairnessConfig } from "./flags.ts";

/** The seats held by an executing request. */
export type Seat = {
  /** For the response headers. */
  readonly flow: { readonly schemaUid: string; readonly levelUid: string } | undefined;
  /** May be called more than once. */
  readonly leave: () => void;
};

export type SeatRequest = {
  readonly asked: Attributes;
  /** For a list request: the number of stored objects and the limit. */
  readonly list: { readonly stored: number; readonly limit: number } | undefined;
  /** Registers a callback for when the client disconnects. */
  readonly onGone?: (callback: () => void) => void;
};

export interface Fairness {
  /** Undefined if the request is rejected. */
  enter(request: SeatRequest): Promise<Seat | undefined>;
}

export type FairnessWorld = {
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  /** Number of requests waiting for webhooks, which do not count against the limits. */
  readonly idle: () => number;
};

type WaitEnd = "running" | "again" | "time-out" | "cancelled";
type Waiter = { readonly begin: () => void; readonly again: () => void };
type Rules = {
  readonly schemas: readonly Schema[];
  readonly levels: ReadonlyMap<string, Level>;
  readonly chosen: DecisionCache<Schema>;
};

export function createFairness(
  cache: WatchCache,
  { reads, mutations }: FairnessConfig,
  { clock, telemetry, idle }: FairnessWorld,
): Fairness {
  const dispatcher = new Dispatcher(reads + mutations, defaultPriorityLevels.map(levelOf), idle);
  const waiters = new Map<Ticket, Waiter>();
  const report = reporting(telemetry, dispatcher);
  let known: { readonly of: readonly unknown[]; readonly rules: Rules } | undefined;

  const rules = (): Rules => {
    const collections = [cache.collection("prioritylevelconfigurations"), cache.collection("flowschemas")];
    const of = collections.flatMap((collection) => [collection, collection.lastRevision]);
    if (known !== undefined && of.every((value, index) => value === known?.of[index])) return known.rules;
    const [levels, schemas] = collections.map(({ objects }) =>
      [...objects.range(new Uint8Array(0), undefined)].map(([, { object }]) => object),
    );
    const digested = digest(levels ?? [], schemas ?? []);
    known = { of, rules: digested };
    for (const ticket of dispatcher.configure([...digested.levels.values()])) waiters.get(ticket)?.again();
    return digested;
  };

  return {
    enter: async ({ asked, list, onGone }) => {
      const started = clock.monoMs();
      for (;;) {
        const { schemas, levels, chosen } = rules();
        const find = (): Schema | undefined => schemas.find((candidate) => schemaMatches(candidate, asked));
        const schema = chosen.about(asked, find) ?? find();
        const level = levels.get(schema?.level ?? "");
        // The catch-all schema matches every user, so this only happens without a user.
        if (schema === undefined || level === undefined) return undefined;
        const ticket: Ticket = { level: level.name, flow: flowOf(schema, asked), seats: seatsFor(list) };
        const labels = { priority_level: level.name, flow_schema: schema.name };
        let outcome: string = dispatcher.ask(ticket);
        if (outcome === "waiting") {
          outcome = await wait(ticket, seatWaitMs - (clock.monoMs() - started), onGone);
          if (outcome === "again") continue;
        }
        if (outcome !== "running") {
          report.refused(labels, outcome);
          return undefined;
        }
        report.started(labels, clock.monoMs() - started);
        let isSeated = true;
        return {
          flow: { schemaUid: schema.uid, levelUid: level.uid },
          leave: () => {
            if (!isSeated) return;
            isSeated = false;
            for (const next of dispatcher.finish(ticket)) waiters.get(next)?.begin();
          },
        };
      }
    },
  };

  function wait(ticket: Ticket, leftMs: number, onGone: SeatRequest["onGone"]): Promise<WaitEnd> {
    return new Promise((resolve) => {
      const end = (how: WaitEnd) => (): void => {
        waiters.delete(ticket);
        timer.cancel();
        resolve(how);
      };
      const cancelWait = (how: WaitEnd) => (): void => {
        if (dispatcher.leave(ticket)) end(how)();
      };
      const timer = clock.after(Math.max(0, leftMs), cancelWait("time-out"));
      waiters.set(ticket, { begin: end("running"), again: end("again") });
      onGone?.(cancelWait("cancelled"));
      for (const next of dispatcher.advance()) waiters.get(next)?.begin();
    });
  }
}

/** Upstream's mandatory objects apply even if they are missing from the store. */
function digest(levels: readonly KubeObject[], schemas: readonly KubeObject[]): Rules {
  const whole = (stored: readonly KubeObject[], defaults: readonly KubeObject[]): readonly KubeObject[] => {
    const names = new Set(stored.map(({ metadata }) => metadata.name));
    const needed = defaults.filter(
      ({ metadata }) => stored.length === 0 || /^(exempt|catch-all)$/.test(metadata.name ?? ""),
    );
    return [...stored, ...needed.filter(({ metadata }) => !names.has(metadata.name))];
  };
  const byName = new Map(
    whole(levels, defaultPriorityLevels).map((object) => [object.metadata.name ?? "", levelOf(object)]),
  );
  const inOrder = whole(schemas, defaultFlowSchemas)
    .map(schemaOf)
    .filter(({ level }) => byName.has(level))
    .sort((a, b) => a.precedence - b.precedence || (a.name < b.name ? -1 : 1));
  return { schemas: inOrder, levels: byName, chosen: new DecisionCache() };
}

type FlowLabels = { readonly priority_level: string; readonly flow_schema: string };

function reporting(
  { metrics }: Telemetry,
  dispatcher: Dispatcher,
): {
  readonly started: (labels: FlowLabels, waitedMs: number) => void;
  readonly refused: (labels: FlowLabels, reason: string) => void;
} {
  const dispatched = metrics.counter(
    "apiserver_flowcontrol_dispatched_requests_total",
    "Number of requests dispatched by API Priority and Fairness.",
  );
  const refused = metrics.counter(
    "apiserver_flowcontrol_rejected_requests_total",
    "Number of requests rejected by API Priority and Fairness.",
  );
  const waited = metrics.histogram(
    "apiserver_flowcontrol_request_wait_duration_seconds",
    "Time that requests spent waiting in a queue.",
    [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30],
  );
  const gauges = {
    executing: metrics.gauge(
      "apiserver_flowcontrol_current_executing_requests",
      "Number of requests currently executing.",
    ),
    waiting: metrics.gauge(
      "apiserver_flowcontrol_current_inqueue_requests",
      "Number of requests currently waiting in a queue.",
    ),
    inUse: metrics.gauge("apiserver_flowcontrol_current_executing_seats", "Number of seats currently occupied."),
    nominal: metrics.gauge(
      "apiserver_flowcontrol_nominal_limit_seats",
      "Nominal number of seats of a priority level, before lending.",
    ),
  };
  metrics.onCollect(() => {
    for (const { level, ...counts } of dispatcher.counts())
      for (const [name, gauge] of Object.entries(gauges))
        gauge.set(counts[name as keyof typeof gauges], { priority_level: level });
  });
  return {
    started: (labels, waitedMs) => {
      dispatched.add(1, labels);
      waited.record(waitedMs / 1000, { ...labels, execute: "true" });
    },
    refused: (labels, reason) => refused.add(1, { ...labels, reason }),
  };
}
