// Learns the values of the Secrets that a pod uses, so that they can be masked in what the pod has written. It also learns
// their earlier values where a history has them, because a container keeps the value with which it started.
import { jsonEqual, type JsonObject, objectsAt, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { type Diagnosis, type Found, referencesOf } from "@keelson/findings";
import {
  type Change,
  displayName,
  isResource,
  isSecret,
  keyOfRef,
  type ObjectRef,
  secretVersionsMax,
  withField,
} from "@keelson/history";
import type { HistoryClient, Page } from "@keelson/history/client";
import { SecretMask } from "@keelson/history/redaction";
import { logMsMax } from "./limits.ts";
import type { Requests } from "./requests.ts";

/** A Secret's versions, none if it does not exist, or undefined if it cannot be read. */
export type ReadSecret = (ref: ObjectRef) => Promise<readonly JsonObject[] | undefined>;

/** A mask with the values that could be read, and the name of a Secret that could not. */
export type PodMask = { readonly mask: SecretMask; readonly unreadable: string | undefined };

export class PodSecrets {
  readonly #read: ReadSecret;
  readonly #all: SecretMask;
  readonly #versions = new Map<string, ReturnType<ReadSecret>>();
  readonly #masks = new Map<string, Promise<PodMask>>();

  /** `all` learns every value that any pod's mask does. */
  constructor(read: ReadSecret, all: SecretMask) {
    this.#read = read;
    this.#all = all;
  }

  /** The pods of a workload share one mask. */
  maskOf(pod: JsonObject): Promise<PodMask> {
    const refs = new Map(
      referencesOf(pod).flatMap(({ ref }) => (isSecret(ref) ? [[keyOfRef(ref), ref] as const] : [])),
    );
    const name = [...refs.keys()].join();
    const mask = this.#masks.get(name) ?? this.#learn(refs);
    this.#masks.set(name, mask);
    return mask;
  }

  /** Returns the troubled pods and their Events in which a termination message, or a probe's or hook's output, was masked. */
  async maskMessages(objects: readonly Found[], { findings }: Diagnosis): Promise<readonly Found[]> {
    const troubled = new Set(findings.map(({ ref }) => keyOfRef(ref)));
    const pods = objects.filter(({ ref }) => isResource(ref, "pods") && troubled.has(keyOfRef(ref)));
    const podsByUid = new Map(pods.map(({ object }) => [textAt(object, "metadata", "uid"), object]));
    const masked: Found[] = [];
    for (const { ref, object } of [...pods, ...objects.filter(hasCommandOutput)]) {
      const isPod = isResource(ref, "pods");
      const pod = isPod ? object : podsByUid.get(textAt(object, "involvedObject", "uid"));
      const edit = isPod ? maskTerminations : maskEvent;
      // No Secret is read for an object without such a message.
      if (
        pod === undefined ||
        jsonEqual(
          object,
          edit(object, () => "?"),
        )
      )
        continue;
      const { mask } = await this.maskOf(pod);
      const edited = edit(object, (text) => text.replaceAll(/.+/g, (line) => mask.maskLine(line)));
      if (!jsonEqual(object, edited)) masked.push({ ref, object: edited });
    }
    return masked;
  }

  async #learn(refs: ReadonlyMap<string, ObjectRef>): Promise<PodMask> {
    const mask = new SecretMask();
    let unreadable: string | undefined;
    for (const [key, ref] of refs) {
      const reading = this.#versions.get(key) ?? this.#read(ref);
      this.#versions.set(key, reading);
      const versions = await reading;
      if (versions === undefined) unreadable ??= displayName(ref);
      for (const version of versions ?? []) for (const one of [mask, this.#all]) one.learn(version);
    }
    return { mask, unreadable };
  }
}

/** Reads Secrets from a live cluster, and from its history if the caller may see their earlier values. */
export function liveSecrets(requests: Pick<Requests, "json">, history: HistoryClient | undefined): ReadSecret {
  return async ({ namespace, name }) => {
    // A name comes from a pod's field. One that no object can have would lead out of the path.
    if (/^\.\.?$|[/%]/.test(name)) return [];
    const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/secrets/${encodeURIComponent(name)}`;
    const answer = await requests.json(path, { timeoutMs: logMsMax });
    // A proxy's page with the status 200 must not pass for a Secret without values.
    if (answer.ok ? textAt(answer.body, "metadata", "name") === "" : answer.status !== 404) return undefined;
    const query = { object: `secrets/${name}`, namespace, patch: true, showSecrets: true, limit: secretVersionsMax };
    const changes = await history?.get<Page<Change>>("changes", query).catch((error: unknown) => {
      if (!(error instanceof AppError)) throw error;
    });
    return [
      ...(answer.ok ? [answer.body] : []),
      ...(changes?.items ?? []).flatMap(({ before }) => (before === undefined ? [] : [before])),
    ];
  };
}

/** A line keeps the kubelet's time whole, even if a value is `12`. */
export function maskLogLine(line: string, mask: SecretMask): string {
  const time = /^\d{4}-[\d-]+T[\d:.]+(?:Z|[+-][\d:]+) /.exec(line)?.[0] ?? "";
  return time + mask.maskLine(line.slice(time.length));
}

function hasCommandOutput({ ref, object }: Found): boolean {
  return isResource(ref, "events") && /^(?:Unhealthy|ProbeWarning|Failed\w+Hook)$/.test(textAt(object, "reason"));
}

/** The command's output follows the first colon. */
function maskEvent(event: JsonObject, mask: (text: string) => string): JsonObject {
  const message = textAt(event, "message");
  const start = message.indexOf(": ") + 1;
  return { ...event, message: message.slice(0, start) + mask(message.slice(start)) };
}

function maskTerminations(pod: JsonObject, mask: (text: string) => string): JsonObject {
  const maskState = (status: JsonObject, state: string): JsonObject => {
    const path = [state, "terminated", "message"];
    const message = textAt(status, ...path);
    return message === "" ? status : withField(status, path, mask(message));
  };
  return ["containerStatuses", "initContainerStatuses"].reduce((masked, list) => {
    const statuses = objectsAt(pod, "status", list).map((one) => ["state", "lastState"].reduce(maskState, one));
    return statuses.length === 0 ? masked : withField(masked, ["status", list], statuses);
  }, pod);
}
