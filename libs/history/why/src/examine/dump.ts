// Says what was wrong with a cluster of which there is only a dump. What the dump lacks is reported as not known.
import type { JsonObject } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  diagnose,
  type Found,
  type Input,
  type Log,
  type LogRequest,
  presentable,
  type Read,
  refKey,
  type Unknown,
  wantedLogs,
} from "@keelson/findings";
import { builtinRef, displayName, isCustom, keyOfRef, resourceName } from "@keelson/history";
import { SecretMask } from "@keelson/history/redaction";
import { type DiscoveredKind, kindNamed } from "./discovery.ts";
import { type LogOptions, type Question, scopeOf } from "./examine.ts";
import { dumpLogsMax, logRoundsMax } from "./limits.ts";
import { maskLogLine, PodSecrets } from "./pod-secrets.ts";
import { podOf, unreadLogs } from "./read-logs.ts";
import { type Report, reportOf } from "./report.ts";
import { chainsOf, rootCausesOf } from "./root-causes.ts";
import { allLogsHint, enumerated } from "./wording.ts";

/** The contents of a dump. */
export type Dump = {
  readonly objects: readonly Found[];
  /** Its Secrets with their values, by `NAMESPACE/NAME`. Those among `objects` have none. */
  readonly secrets: ReadonlyMap<string, JsonObject>;
  /** The lists for which it is complete. */
  readonly reads: readonly Read[];
  readonly kinds: readonly DiscoveredKind[];
  /** When it was made, in Unix milliseconds. */
  readonly atMs: number;
  readonly isTimeAssumed: boolean;
  /** A sentence for each part that could not be read or judged. */
  readonly failures: readonly string[];
  /** Returns the last lines of a log, or undefined if the dump lacks it. */
  readonly readLog: (request: LogRequest) => Promise<readonly string[] | undefined>;
};

/** Examines a dump. Throws AppError `history.bad-request` if it lacks the object or the namespace in question. */
export async function examineDump(
  dump: Dump,
  question: Question,
  { readsLogs, readsAllLogs = false, showsSecrets = false }: LogOptions,
): Promise<Report> {
  const logsMax = readsAllLogs ? Infinity : dumpLogsMax;
  const scope = scopeIn(dump, question);
  const logs: Log[] = [];
  const objects = new Map(dump.objects.map((found) => [keyOfRef(found.ref), found]));
  let input: Input = { objects: dump.objects, reads: dump.reads, kinds: dump.kinds, nowMs: dump.atMs, logs };
  // Most dumps leave Secrets out. Their logs are read all the same, with what looks like a credential masked.
  const mask = new SecretMask();
  const secrets = new PodSecrets(async ({ namespace, name }) => {
    const secret = showsSecrets ? undefined : dump.secrets.get(`${namespace}/${name}`);
    return secret === undefined ? [] : [secret];
  }, mask);
  const tried: LogRequest[] = [];
  const absent: LogRequest[] = [];
  let diagnosis = diagnose(input, scope);
  const masked = await secrets.maskMessages(dump.objects, diagnosis);
  if (masked.length > 0) {
    for (const found of masked) objects.set(keyOfRef(found.ref), found);
    input = { ...input, objects: [...objects.values()] };
    diagnosis = diagnose(input, scope);
  }
  for (let round = 0; readsLogs && round < logRoundsMax; round++) {
    const logsBefore = logs.length;
    for (const request of wantedLogs(input, scope, { diagnosis, tried })) {
      tried.push(request);
      const lines = logs.length < logsMax ? await dump.readLog(request) : undefined;
      const own = await secrets.maskOf(objects.get(keyOfRef(podOf(request)))?.object ?? {});
      if (lines !== undefined) logs.push({ ...request, lines: lines.map((line) => maskLogLine(line, own.mask)) });
      // Few dumps have the previous run, and it is wanted only of a container that is known to fail.
      else if (!request.isPrevious) absent.push(request);
    }
    if (logs.length > logsBefore) diagnosis = diagnose(input, scope);
  }
  const missed = new Set(diagnosis.missed.map(refKey));
  const assumed = dump.isTimeAssumed ? ["the dump has no Nodes, Leases or Events, so its time is assumed"] : [];
  const unknown = [
    ...lackingKinds(dump, diagnosis.missed),
    ...unreadLogs(
      absent,
      logs.length < logsMax ? "are not in the dump" : `were not read: the limit is ${logsMax}; ${allLogsHint}`,
    ),
    ...[...dump.failures, ...assumed].map((text): Unknown => ({
      reason: "Unreadable",
      ref: builtinRef("namespaces", "", ""),
      text: presentable(text),
    })),
    ...diagnosis.unknown.filter(({ reason, ref }) => reason !== "NotRead" || !missed.has(refKey(ref))),
  ];
  const problems = rootCausesOf(chainsOf(diagnosis.findings), []);
  return mask.maskAnswer(
    reportOf({ ...diagnosis, unknown }, { scope, atMs: dump.atMs, problems, skipsLogs: !readsLogs }),
  );
}

/** A dump has no context, so an object without a namespace is looked for in all. */
function scopeIn({ kinds, objects }: Dump, { object, namespace }: Question): Report["scope"] {
  if (object === undefined && namespace === "") return { type: "all" };
  const served = { kinds, unavailable: [] };
  const [word = "", name] = object?.split("/") ?? [];
  const kind = kindNamed(served, word);
  const isAskedFor = ({ ref }: Found): boolean =>
    object === undefined
      ? ["", ref.resource === "namespaces" ? ref.name : ref.namespace].includes(namespace)
      : kind !== undefined &&
        resourceName(ref) === resourceName(kind) &&
        ref.name === name &&
        (!kind.namespaced || ["", ref.namespace].includes(namespace));
  const matches = objects.filter(isAskedFor);
  const [first] = matches;
  const where = namespace === "" ? "" : ` in the namespace ${namespace}`;
  if (first === undefined) throw new AppError("history.bad-request", `the dump has no ${object ?? "object"}${where}`);
  if (object === undefined) return scopeOf(served, { namespace });
  if (matches.some(({ ref }) => ref.namespace !== first.ref.namespace))
    throw new AppError("history.bad-request", `${displayName(first.ref)} is in several namespaces; choose one with -n`);
  return scopeOf(served, { object, namespace: first.ref.namespace });
}

/** An entry for each resource that the rules wanted. The entries share two sentences. */
function lackingKinds({ objects, reads }: Dump, missed: readonly Read[]): readonly Unknown[] {
  const present = new Set([...objects.map(({ ref }) => ref), ...reads].map(resourceName));
  const groups = Map.groupBy(new Set(missed.map(resourceName)), (resource) => present.has(resource));
  return [false, true].flatMap((isPartial) => {
    const refs = (groups.get(isPartial) ?? []).map((resource) => builtinRef(resource, "", ""));
    const custom = refs.filter(isCustom).map(resourceName);
    const names = [
      ...refs.filter((ref) => !isCustom(ref)).map(({ resource }) => resource),
      ...(custom.length > 2 ? [`objects of ${custom.length} custom kinds`] : custom),
    ];
    const text = `the dump ${isPartial ? "may lack some" : "lacks"} ${enumerated(names)}`;
    return refs.map((ref): Unknown => ({ reason: "NotRead", ref, text: presentable(text) }));
  });
}
