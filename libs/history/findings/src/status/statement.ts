// Reads what an object of any kind says about itself: conditions of either polarity, a phase, error messages, and the
// fields that its CustomResourceDefinition prints as columns.
import {
  conditionOf,
  fieldAt,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  numberAt,
  objectAt,
  objectsAt,
  stringAt,
  textAt,
} from "@keelson/api";
import { timeAt } from "../cluster/times.ts";
import { toneOf } from "./tone.ts";

/**
 * One thing that a status says.
 *
 * - `bad`: it names a failure.
 * - `idle`: the object was paused or stopped.
 * - `unmet`: a condition that should be true is not, and does not say that this will pass.
 * - `busy`: the controller is at work.
 * - `unclear`: the object works, but a condition of a part is not true, and its words do not tell whether that matters.
 * - `good`: the object works.
 */
export type Statement = {
  readonly tone: (typeof precedence)[number];
  /** What it says, as it would follow the object's name. */
  readonly summary: string;
  readonly detail: string;
  readonly sinceMs: number | undefined;
};

const precedence = ["bad", "idle", "unmet", "busy", "unclear", "good"] as const;

/** These conditions are about the whole object. Any other may be about a part that it does not need. */
const overall =
  /^(?:Ready|Available|Healthy|Succeeded|Synced|Reconciled|Established|Accepted|Admitted|Programmed|ResolvedRefs|Valid|AbleToScale|ScalingActive)$/i;
const ofPart = /(?:Ready|Healthy|Synced|Succeeded|Success|Reconciled|Available)$/;
/** These conditions tell of an event or a load, and are false most of the time. */
const usuallyFalse =
  /Pressure|Limited|Warning|Deprecat|Drift|Fallback|Required|Needed|Detected|Outdated|Changed|Reached|Exceeded|Maintenance|Upgradeable|(?:Update|Upgrade|Version)s?Available|^Active$|^Delet/;
const stateField = /^(?:phase|state|status(?:es)?|health|result)$|[a-z](?:Phase|State|Status|Health)$/;
const errorField = /^(?:errors?|(?:error|failure)(?:Message|Reason)|\w+Errors?)$/;
/** Such a field tells what was or what should be. */
const notPresent = /^(?:last|prev|desired|target|history)/i;

/** The weightiest statement of an object's status, or undefined if none is understood. `definition` is its CRD. */
export function statementOf(object: JsonObject, definition?: JsonObject): Statement | undefined {
  const status = objectAt(object, "status");
  const ofConditions = conditionGroupsOf(status).flatMap(conditionStatements);
  const ofFields = fieldStatements(status, definition);
  const said = [...ofConditions, ...ofFields];
  const all = said.some(({ tone }) => tone !== "unclear") ? said : [...said, ...impliedStatements(status)];
  const has = (tone: Statement["tone"], some = all): boolean => some.some((statement) => statement.tone === tone);
  // A controller that is at work on a ready object is routine.
  const isWorking = has("good") && !has("busy", ofConditions);
  const tone = precedence.find((one) => has(one) && !(one === "busy" && isWorking));
  if (tone === "unclear" && !has("good")) return undefined;
  if (tone === "unmet" && fieldAt(object, "spec", "replicas") === 0)
    return { tone: "idle", summary: "is scaled to zero", detail: "", sinceMs: undefined };
  if (tone === "good" && hasUnknownPhase(status) && !isReadyBy(objectsAt(status, "conditions"))) return undefined;
  if (isContradicted(all.filter(isTrouble), object)) return undefined;
  const same = all.filter((statement) => statement.tone === tone);
  const best = same.find(({ detail }) => detail !== "") ?? same[0];
  const other = all.find((one) => one.tone !== "good" && one.tone !== "unclear" && one.detail !== "");
  return best && { ...best, detail: best.detail || (other?.detail ?? ""), sinceMs: best.sinceMs ?? other?.sinceMs };
}

/**
 * Operators copy a Deployment's conditions and its counts. If all the trouble is about the availability of replicas, and the
 * counts show none to be missing, then one of the two is stale, and the status does not tell which.
 */
function isContradicted(troubles: readonly Statement[], object: JsonObject): boolean {
  if (
    troubles.length === 0 ||
    !troubles.every(({ detail }) => /minimum (?:availability|replicas)|MinimumReplicas/.test(detail))
  )
    return false;
  const status = objectAt(object, "status");
  const unavailable = numberAt(status, "unavailableReplicas");
  if (unavailable !== undefined) return unavailable === 0;
  const replicas = numberAt(status, "replicas") ?? 0;
  const counts = Object.keys(status).filter((name) => /(?:ready|available)Replicas$/i.test(name));
  return (
    replicas >= (numberAt(object, "spec", "replicas") ?? 1) &&
    counts.length > 0 &&
    counts.every((name) => status[name] === replicas)
  );
}

/** A part that works does not outweigh a phase that is not understood. */
function hasUnknownPhase(status: JsonObject): boolean {
  const phase = textAt(status, "phase") || textAt(status, "state");
  return phase !== "" && toneOf(phase) === undefined;
}

/** What a status implies that says nothing outright: by the counts of a built-in workload, or by denying a failure. */
function impliedStatements(status: JsonObject): readonly Statement[] {
  const wanted = numberAt(status, "replicas") ?? numberAt(status, "desiredNumberScheduled");
  const ready =
    numberAt(status, "readyReplicas") ?? numberAt(status, "numberReady") ?? numberAt(status, "availableReplicas");
  const rest = { detail: "", sinceMs: undefined };
  if (wanted !== undefined && ready !== undefined)
    return [{ tone: ready < wanted ? "busy" : "good", summary: `has ${ready} of ${wanted} replicas ready`, ...rest }];
  const isDenied = stringAt(conditionOf({ status }, "Degraded"), "status") === "False";
  return isDenied ? [{ tone: "good", summary: "is not Degraded", ...rest }] : [];
}

/** Whether a statement says that the object does not work, or not yet. */
export function isTrouble(statement: Statement | undefined): boolean {
  return statement?.tone === "bad" || statement?.tone === "unmet" || statement?.tone === "busy";
}

/** The object's own conditions, and those that it has for each parent, listener or other part. */
function conditionGroupsOf(status: JsonObject): readonly (readonly JsonObject[])[] {
  const parts = Object.keys(status).flatMap((name) => (notPresent.test(name) ? [] : objectsAt(status, name)));
  const generationOf = (part: JsonObject) => numberAt(objectsAt(part, "conditions")[0], "observedGeneration");
  // The entry of a part that has left the spec may stay.
  const newest = parts.reduce((most, part) => Math.max(most, generationOf(part) ?? 0), 0);
  return [status, ...parts.filter((part) => (generationOf(part) ?? newest) === newest)].map((holder) => {
    const all = [
      ...objectsAt(holder, "conditions"),
      ...Object.values(objectAt(holder, "conditions")).filter(isJsonObject),
    ];
    // Some controllers append a condition at every transition, and negate it in its type.
    const topicOf = (condition: JsonObject): string =>
      stringAt(condition, "type").replace(holds(condition) ? /^(?:Not|Partially)(?=[A-Z])/ : "", "");
    const sorted = all.toSorted((a, b) => (changedMs(a) ?? 0) - (changedMs(b) ?? 0));
    const latest = new Map(sorted.map((condition) => [topicOf(condition), condition]));
    return all.filter((condition) => latest.get(topicOf(condition)) === condition);
  });
}

function changedMs(condition: JsonObject): number | undefined {
  const atMs = timeAt(condition, "lastTransitionTime") ?? timeAt(condition, "lastUpdateTime");
  // Go writes an unset time as the year 1.
  return atMs !== undefined && atMs > 0 ? atMs : undefined;
}

/** A condition without a status holds by being there. */
function holds(condition: JsonObject): boolean {
  const status = fieldAt(condition, "status") ?? true;
  return status === true || /^true$/i.test(stringAt(status));
}

function isReadyBy(conditions: readonly JsonObject[]): boolean {
  return conditions.some((one) => /^(?:Ready|Available|Healthy|Succeeded)$/i.test(stringAt(one, "type")) && holds(one));
}

function conditionStatements(conditions: readonly JsonObject[]): readonly Statement[] {
  const isOverall = (condition: JsonObject): boolean => overall.test(stringAt(condition, "type"));
  const isReady = isReadyBy(conditions);
  return conditions
    .toSorted((a, b) => Number(isOverall(b)) - Number(isOverall(a)))
    .flatMap((condition) => {
      const type = stringAt(condition, "type");
      const tone = holds(condition) ? toneIfTrue(condition, isReady) : toneIfNotTrue(condition, isReady);
      const summary = holds(condition) ? `reports ${type}` : `is not ${type}`;
      const detail = stringAt(condition, "message") || stringAt(condition, "reason");
      return tone === undefined ? [] : { tone, summary, detail, sinceMs: changedMs(condition) };
    });
}

function toneIfTrue(condition: JsonObject, isReady: boolean): Statement["tone"] | undefined {
  const type = stringAt(condition, "type");
  if (overall.test(type)) return "good";
  if (/^(?:Completed?|Finished)$/.test(type)) return toneOf(stringAt(condition, "reason")) === "bad" ? "bad" : "good";
  const tone = toneOf(type);
  // `Progressing` stays true after a Deployment's rollout, and many operators copy that.
  if (tone === "busy") return isReady || type === "Progressing" || !/(?:ing|Progress)$/.test(type) ? undefined : tone;
  // `BackupsDisabled` is about a part.
  return tone === "idle" && !/^[A-Z][a-z]+$|Paused$/.test(type) ? undefined : tone;
}

function toneIfNotTrue(condition: JsonObject, isReady: boolean): Statement["tone"] | undefined {
  const type = stringAt(condition, "type");
  const reason = stringAt(condition, "reason");
  const said = stringAt(condition, "severity") === "Error" ? "bad" : toneOf(reason);
  // A reason such as `PodsNotReady` only repeats the condition, and is what every new object says.
  const isFailure =
    (said === "bad" && !/Not(?:Ready|Available)|Unavailable/.test(reason)) ||
    /^(?:error|failed|unable to|cannot|could not)\b/i.test(stringAt(condition, "message"));
  if (!overall.test(type)) {
    const own = toneOf(type);
    if (own === "bad" || own === "idle" || said === "idle" || usuallyFalse.test(type)) return undefined;
    const otherwise = own === "busy" || said === "good" || reason === "AsExpected" ? undefined : "unclear";
    if (stringAt(condition, "status") === "Unknown") return otherwise;
    // Beside a ready object, a reason such as `NoBackupFound` may be about a feature that is not used.
    const isOutright = isFailure && (type === "Progressing" || !/^Not?[A-Z]|Not[A-Z]|Missing/.test(reason));
    if (isReady || !ofPart.test(type)) return (isReady ? isOutright : isFailure) ? "bad" : otherwise;
  }
  if (isFailure) return "bad";
  if (said === "idle" || said === "busy") return said;
  // A run has not succeeded until it ends, however long it takes.
  if (type === "Succeeded" && said === "good") return said;
  return stringAt(condition, "status") === "Unknown" ? "busy" : "unmet";
}

function fieldStatements(status: JsonObject, definition: JsonObject | undefined): readonly Statement[] {
  const isTelling = (name = ""): boolean => [stateField, errorField, overall].some((pattern) => pattern.test(name));
  const childrenOf = (path: readonly string[]): readonly (readonly string[])[] =>
    Object.keys(objectAt(status, ...path))
      .filter((name) => !notPresent.test(name))
      .map((name) => [...path, name]);
  // A state may be nested in a field such as `health`, or in a map of `statuses`.
  const first = childrenOf([]).filter(([name]) => isTelling(name));
  const second = first.flatMap(childrenOf);
  const named = [...first, ...second, ...second.flatMap(childrenOf)].filter((path) => isTelling(path.at(-1)));
  const ofParts = childrenOf([]).map((path) => [...path, "health"]);
  const statements = [...named, ...ofParts, ...columnPaths(definition)].map((path) => ({
    path,
    said: fieldStatement(status, path),
  }));
  // The parts of an object that was stopped are missing on purpose.
  const isStopped = statements.some(
    ({ path, said }) => said?.tone === "idle" && /^(?:phase|state)$/.test(path.at(-1) ?? ""),
  );
  return statements.flatMap(({ path: [name = ""], said }) =>
    said === undefined || (isStopped && said.tone === "bad" && /(?:State|Status)$/.test(name)) ? [] : said,
  );
}

function fieldStatement(status: JsonObject, path: readonly string[]): Statement | undefined {
  const value = fieldAt(status, ...path);
  const name = path.at(-1) ?? "";
  if (errorField.test(name)) {
    const detail = messageIn(Array.isArray(value) ? value[0] : value);
    return /^(?:|0|none|null|false)$/i.test(detail)
      ? undefined
      : { tone: "bad", summary: "reports an error", detail, sinceMs: undefined };
  }
  const text = typeof value === "boolean" ? String(value) : stringAt(value);
  const isOfPart = !/^(?:phase|state|status)$/.test(path.join("."));
  // A part that is switched off does not excuse the whole.
  if (isOfPart && toneOf(text) === "idle" && !/^(?:paused|suspended|stopped)$/i.test(text)) return undefined;
  const tone = toneOfField(name, text);
  const holder = objectAt(status, ...path.slice(0, -1));
  return (
    tone && {
      tone,
      summary: `reports ${path.join(".")}: ${text}`,
      detail: messageIn(holder),
      sinceMs: changedMs(holder),
    }
  );
}

function toneOfField(name: string, text: string): Statement["tone"] | undefined {
  if (/^(?:true|false)$/i.test(text) && (overall.test(name) || /^ready/i.test(name)))
    return /^t/i.test(text) ? "good" : "unmet";
  // As a condition, a warning is a remark beside the state. Here it is the state.
  return /(?:^|_)warn(?:ing)?$/i.test(text) ? "bad" : toneOf(text);
}

function messageIn(value: JsonValue | undefined): string {
  return stringAt(value) || stringAt(value, "message") || stringAt(value, "reason") || stringAt(value, "description");
}

/** The fields of the status that `kubectl get` prints under a heading such as STATUS or READY. */
function columnPaths(definition: JsonObject | undefined): readonly (readonly string[])[] {
  return objectsAt(definition, "spec", "versions")
    .flatMap((version) => objectsAt(version, "additionalPrinterColumns"))
    .filter((column) => /phase|stat(?:e|us)|health|ready|result/i.test(stringAt(column, "name")))
    .map((column) => /^\.status\.([\w.]+)$/.exec(stringAt(column, "jsonPath"))?.[1]?.split("."))
    .filter((path) => path !== undefined)
    .filter((path) => !path.some((name) => notPresent.test(name)));
}
