// Audit flags, with upstream's names, and the configuration they produce. The defaults are upstream's too, except that
// no rotated log is deleted: an upgrade must not remove logs that a cluster has kept.
import type { FlagSpec, FlagValues } from "@keelson/process";
import type { DeliveryOptions } from "./delivery.ts";

const modes = ["batch", "blocking", "blocking-strict"] as const;
const modeHelp =
  "batch: write events asynchronously; blocking: write them before the response completes; blocking-strict: also fail the request if that fails";
const versions = ["audit.k8s.io/v1"] as const;

export const auditFlags = {
  "audit-policy-file": { kind: "string", default: undefined, help: "audit policy file (a Policy of audit.k8s.io/v1)" },
  "audit-log-path": { kind: "string", default: undefined, help: "path of the audit log; - means standard output" },
  "audit-log-format": { kind: "string", default: "json", oneOf: ["json", "legacy"], help: "format of the audit log" },
  "audit-log-maxage": {
    kind: "int",
    default: 0,
    min: 0,
    help: "days to retain rotated audit logs; 0 means no limit (upstream's default is 366)",
  },
  "audit-log-maxbackup": {
    kind: "int",
    default: 0,
    min: 0,
    help: "number of rotated audit logs to retain; 0 means no limit (upstream's default is 100)",
  },
  "audit-log-maxsize": {
    kind: "int",
    default: 100,
    min: 0,
    help: "size in MiB at which the audit log is rotated; 0 turns rotation off",
  },
  "audit-log-compress": { kind: "bool", default: false, help: "compress rotated audit logs with gzip" },
  "audit-log-version": {
    kind: "string",
    default: versions[0],
    oneOf: versions,
    help: "API version of the audit events",
  },
  "audit-log-mode": { kind: "string", default: "blocking", oneOf: modes, help: modeHelp },
  "audit-log-batch-buffer-size": {
    kind: "int",
    default: 10_000,
    min: 1,
    help: "number of events buffered in batch mode",
  },
  "audit-log-batch-max-size": { kind: "int", default: 1, min: 1, help: "maximum number of events per batch" },
  "audit-log-batch-max-wait": {
    kind: "duration",
    default: 0,
    help: "time to wait before writing a batch that is not full",
  },
  "audit-log-batch-throttle-enable": { kind: "bool", default: false, help: "limit the rate of batches" },
  "audit-log-batch-throttle-qps": {
    kind: "int",
    default: 0,
    min: 0,
    help: "maximum average number of batches per second",
  },
  "audit-log-batch-throttle-burst": { kind: "int", default: 0, min: 0, help: "maximum burst of batches" },
  "audit-log-truncate-enabled": {
    kind: "bool",
    default: false,
    help: "drop the request and response objects from events that are too large",
  },
  "audit-log-truncate-max-batch-size": {
    kind: "int",
    default: 10_485_760,
    min: 1,
    help: "maximum size of a batch in bytes, if truncation is enabled",
  },
  "audit-log-truncate-max-event-size": {
    kind: "int",
    default: 102_400,
    min: 1,
    help: "maximum size of an event in bytes, if truncation is enabled",
  },
  "audit-webhook-config-file": {
    kind: "string",
    default: undefined,
    help: "kubeconfig file of the audit webhook",
  },
  "audit-webhook-initial-backoff": {
    kind: "duration",
    default: 10_000,
    help: "time to wait before the first retry of a failed batch",
  },
  "audit-webhook-version": {
    kind: "string",
    default: versions[0],
    oneOf: versions,
    help: "API version of the audit events",
  },
  "audit-webhook-mode": { kind: "string", default: "batch", oneOf: modes, help: modeHelp },
  "audit-webhook-batch-buffer-size": {
    kind: "int",
    default: 10_000,
    min: 1,
    help: "number of events buffered in batch mode",
  },
  "audit-webhook-batch-max-size": { kind: "int", default: 400, min: 1, help: "maximum number of events per batch" },
  "audit-webhook-batch-max-wait": {
    kind: "duration",
    default: 30_000,
    help: "time to wait before sending a batch that is not full",
  },
  "audit-webhook-batch-throttle-enable": { kind: "bool", default: true, help: "limit the rate of batches" },
  "audit-webhook-batch-throttle-qps": {
    kind: "int",
    default: 10,
    min: 0,
    help: "maximum average number of batches per second",
  },
  "audit-webhook-batch-throttle-burst": { kind: "int", default: 15, min: 0, help: "maximum burst of batches" },
  "audit-webhook-truncate-enabled": {
    kind: "bool",
    default: false,
    help: "drop the request and response objects from events that are too large",
  },
  "audit-webhook-truncate-max-batch-size": {
    kind: "int",
    default: 10_485_760,
    min: 1,
    help: "maximum size of a batch in bytes, if truncation is enabled",
  },
  "audit-webhook-truncate-max-event-size": {
    kind: "int",
    default: 102_400,
    min: 1,
    help: "maximum size of an event in bytes, if truncation is enabled",
  },
} as const satisfies FlagSpec;

export type AuditConfig = {
  readonly policyFile: string | undefined;
  readonly log: AuditLogConfig | undefined;
  readonly webhook:
    | { readonly configFile: string; readonly initialBackoffMs: number; readonly delivery: DeliveryOptions }
    | undefined;
};

export type AuditLogConfig = {
  /** `-` means standard output. */
  readonly path: string;
  readonly isLegacy: boolean;
  readonly bytesMax: number;
  /** 0 means no limit. */
  readonly backupsMax: number;
  /** 0 means no limit. */
  readonly daysMax: number;
  readonly compress: boolean;
  readonly delivery: DeliveryOptions;
};

/** Adds invalid flag combinations to `problems`. */
export function auditConfigOf(values: FlagValues<typeof auditFlags>, problems: string[]): AuditConfig {
  const path = values["audit-log-path"];
  const configFile = values["audit-webhook-config-file"];
  const log = deliveryOf(values, "log", problems);
  const webhook = deliveryOf(values, "webhook", problems);
  return {
    policyFile: values["audit-policy-file"],
    log:
      path === undefined || path === ""
        ? undefined
        : {
            path,
            isLegacy: values["audit-log-format"] === "legacy",
            bytesMax: (values["audit-log-maxsize"] || Number.POSITIVE_INFINITY) * 1024 * 1024,
            backupsMax: values["audit-log-maxbackup"],
            daysMax: values["audit-log-maxage"],
            compress: values["audit-log-compress"],
            delivery: log,
          },
    webhook:
      configFile === undefined || configFile === ""
        ? undefined
        : { configFile, initialBackoffMs: values["audit-webhook-initial-backoff"], delivery: webhook },
  };
}

function deliveryOf(
  values: FlagValues<typeof auditFlags>,
  plugin: "log" | "webhook",
  problems: string[],
): DeliveryOptions {
  const perSecond = values[`audit-${plugin}-batch-throttle-qps`];
  const burst = values[`audit-${plugin}-batch-throttle-burst`];
  const isThrottled = values[`audit-${plugin}-batch-throttle-enable`];
  const eventBytesMax = values[`audit-${plugin}-truncate-max-event-size`];
  const batchBytesMax = values[`audit-${plugin}-truncate-max-batch-size`];
  const mode = modes.find((known) => known === values[`audit-${plugin}-mode`]) ?? "batch";
  if (mode === "batch" && isThrottled && (perSecond === 0 || burst === 0))
    problems.push(
      `--audit-${plugin}-batch-throttle-qps and --audit-${plugin}-batch-throttle-burst must be positive numbers`,
    );
  if (batchBytesMax < eventBytesMax)
    problems.push(
      `--audit-${plugin}-truncate-max-batch-size must not be smaller than --audit-${plugin}-truncate-max-event-size`,
    );
  return {
    mode,
    bufferEventsMax: values[`audit-${plugin}-batch-buffer-size`],
    batchEventsMax: values[`audit-${plugin}-batch-max-size`],
    waitMs: values[`audit-${plugin}-batch-max-wait`],
    throttle: isThrottled ? { perSecond, burst } : undefined,
    truncate: values[`audit-${plugin}-truncate-enabled`] ? { eventBytesMax, batchBytesMax } : undefined,
  };
}
