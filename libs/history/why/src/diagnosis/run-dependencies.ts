// A running container's own template and settings, and how well an edit of each fits the way in which it fails.
import { compareQuantity, type JsonObject, type JsonValue, parseQuantity, textAt } from "@keelson/api";
import { type Reference, referencesOf, rootCertificates } from "@keelson/findings";
import { displayName, isResource, isSecret, keyOfRef } from "@keelson/history";
import { isRestart } from "./admission.ts";
import { type Edit, isCreation, isDeletion, touches } from "./edits.ts";
import { referencesMax } from "./limits.ts";
import type { Dependency, Lead } from "./steps.ts";
import type { PodEdit } from "./workload.ts";

export type RunFailure = {
  /** Empty if the whole pod failed. */
  readonly container: string;
  /** With `logs-errors` the container is ready, and only its log shows that something is wrong. */
  readonly kind: "exited" | "out-of-memory" | "unready" | "killed-by-probe" | "evicted" | "logs-errors";
  /** The container's termination message, the output of its probe, and the line of its log that the caller quoted. */
  readonly error: string;
};

/** Fields that are not listed weigh 1: they hardly change what a container does. */
const fieldWeights: ReadonlyMap<string, number> = new Map(
  Object.entries({
    image: 7,
    command: 8,
    args: 8,
    env: 6,
    envFrom: 6,
    volumes: 6,
    volumeMounts: 6,
    workingDir: 6,
    securityContext: 6,
    lifecycle: 5,
    containers: 7,
    initContainers: 7,
    serviceAccountName: 6,
    automountServiceAccountToken: 6,
    dnsPolicy: 6,
    dnsConfig: 6,
    hostAliases: 6,
    hostNetwork: 6,
    resources: 2,
    ports: 2,
  }),
);

const fittingFields: Readonly<Record<RunFailure["kind"], readonly string[]>> = {
  exited: [],
  "logs-errors": [],
  "out-of-memory": [],
  unready: ["readinessProbe", "startupProbe", "readinessGates"],
  "killed-by-probe": ["livenessProbe", "startupProbe"],
  evicted: ["resources", "volumes", "activeDeadlineSeconds"],
};

export function weighTemplate(edit: PodEdit, { container, kind }: RunFailure): Lead | undefined {
  if (isRestart(edit)) return undefined;
  const { field, path } = edit;
  const lead = { reason: "template", text: `it changed the pod's ${field}` } as const;
  const isOwn = container === "" || edit.container === "" || edit.container === container;
  if (isOwn && kind === "out-of-memory" && lowersMemoryLimit(edit)) {
    const text = "it lowered the memory limit that the container exceeds";
    return { ...lead, weight: 10, text, evidence: { kind: "error", text } };
  }
  // Where a probe looks matters more than how often.
  const isTiming = /Seconds$|Threshold$/.test(textAt(path.at(-1) as JsonValue)) && field.endsWith("Probe");
  if (isOwn && fittingFields[kind].includes(field)) return { ...lead, weight: isTiming && kind === "unready" ? 3 : 10 };
  const isAddedVariable = field === "env" && path.length === 5 && edit.before === undefined;
  const weight = isAddedVariable ? 3 : (fieldWeights.get(field) ?? 1);
  // Another container's fields matter less than its coming or going: all of them share ports, volumes and time.
  const isWholeContainer = path.length === 3 && edit.container !== "";
  return { ...lead, weight: isOwn || isWholeContainer ? weight : Math.max(1, weight / 3) };
}

function lowersMemoryLimit({ path, before, after }: Edit): boolean {
  if (path.at(-2) !== "limits" || path.at(-1) !== "memory") return false;
  const [old, now] = [before, after].map((value) => parseQuantity(textAt(value)));
  return now !== undefined && (old === undefined || compareQuantity(now, old) < 0);
}

/** The keys of ConfigMaps and Secrets that the pod reads. */
export function configurationDependencies(pod: JsonObject, { container }: RunFailure): readonly Dependency[] {
  const used = referencesOf(pod).filter(
    ({ ref }) => !isResource(ref, "persistentvolumeclaims") && ref.name !== rootCertificates,
  );
  const byObject = [...Map.groupBy(used, ({ ref }) => keyOfRef(ref)).values()].slice(0, referencesMax);
  return byObject.flatMap((references) => {
    const ref = references[0]?.ref;
    return ref === undefined ? [] : { ref, weigh: (edit: Edit) => weighSetting(edit, references, container) };
  });
}

function weighSetting(edit: Edit, references: readonly Reference[], container: string): Lead | undefined {
  if (!touches(edit, "data", "binaryData")) return undefined;
  const key = textAt(edit.path[1] as JsonValue);
  const uses = references.filter(({ keys }) => key === "" || keys.length === 0 || keys.includes(key));
  const [first] = uses;
  if (first === undefined) return undefined;
  const isOwn = uses.some((use) => container === "" || use.container === "" || use.container === container);
  const isAdded = edit.before === undefined && uses.every(({ keys }) => keys.length === 0);
  const weight = isCreation(edit) ? 2 : isDeletion(edit) || edit.after === undefined ? 8 : isAdded ? 3 : 6;
  return {
    weight: isOwn ? weight : weight / 3,
    reason: "configuration",
    text: `the pod reads ${key === "" ? "" : `${key} of `}${displayName(first.ref)}`,
    isReadAtStart: uses.every((use) => use.container !== ""),
    // Whoever checks a credential gets the new one at the same time. An old setting usually goes on working.
    staleWeight: isSecret(first.ref) && edit.before !== undefined && edit.after !== undefined ? 8 : 1,
  };
}
