// Admission: plug-ins with the upstream names, mutating ones first, in upstream's order. A plug-in sees old and new
// object and answers with a changed object or a refusal.
import { Rounds } from "@keelson/admission";
import type { FailureStatus, JsonObject, Kind, KubeObject } from "@keelson/api";
import type { UserInfo } from "@keelson/rest";
import type { Outcome } from "../outcome.ts";

/** Upstream's names, those that are on unless they are disabled. */
const standardPlugins = [
  "NamespaceLifecycle",
  "LimitRanger",
  "ServiceAccount",
  "NodeRestriction",
  "TaintNodesByCondition",
  "PodSecurity",
  "Priority",
  "DefaultTolerationSeconds",
  "DefaultStorageClass",
  "StorageObjectInUseProtection",
  "PersistentVolumeClaimResize",
  "RuntimeClass",
  "CertificateApproval",
  "CertificateSigning",
  "CertificateSubjectRestriction",
  "DefaultIngressClass",
  "MutatingAdmissionPolicy",
  "MutatingAdmissionWebhook",
  "ValidatingAdmissionPolicy",
  "ValidatingAdmissionWebhook",
  "ResourceQuota",
] as const;

/** Those that are off unless they are enabled. */
const furtherPlugins = [
  "DenyServiceExternalIPs",
  "OwnerReferencesPermissionEnforcement",
  "PodTolerationRestriction",
] as const;

export type PluginName = (typeof standardPlugins)[number] | (typeof furtherPlugins)[number];

/** All that can be asked for. */
export const admissionPluginNames: readonly PluginName[] = [...standardPlugins, ...furtherPlugins];

/** The names of the flags as the set that runs; disabling wins. */
export function pluginsInUse(enabled: readonly string[], disabled: readonly string[]): ReadonlySet<string> {
  return new Set([...standardPlugins, ...enabled].filter((name) => !disabled.includes(name)));
}

export type AdmissionRequest = {
  readonly operation: "CREATE" | "UPDATE" | "DELETE" | "CONNECT";
  readonly kind: Kind;
  readonly subresource: string;
  readonly namespace: string;
  /** Empty while a generated name is not known yet. */
  readonly name: string;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  /** CreateOptions, UpdateOptions, … as the client gave them. */
  readonly options: JsonObject;
  /** Texts for the client are added here. */
  readonly warnings: string[];
  /** Notes for the audit log are added here. */
  readonly annotations: Map<string, string>;
  /** When the client is given up on, on the monotonic clock. */
  readonly deadlineMs: number;
  /** The object as it would be stored; for a delete the stored one. */
  readonly object: KubeObject;
  readonly old: KubeObject | undefined;
  /** Set while plug-ins change the object. */
  readonly rounds?: Rounds;
};

export type AdmissionPlugin = {
  /** The last three are no plug-ins upstream: what they guard is always guarded there. */
  readonly name: PluginName | "RBACEscalation" | "ExpressionCheck" | "EndpointAddresses";
  readonly mutate?: (request: AdmissionRequest) => Promise<Outcome<KubeObject>> | Outcome<KubeObject>;
  readonly validate?: (request: AdmissionRequest) => Promise<FailureStatus | undefined> | FailureStatus | undefined;
};

export interface Admission {
  /** Requests that wait for webhooks now: they take no place of others. */
  waiting(): number;
  mutate(request: AdmissionRequest): Promise<Outcome<KubeObject>>;
  validate(request: AdmissionRequest): Promise<FailureStatus | undefined>;
}

/** Runs `plugins` in their order, and the changing ones twice when a webhook changed the object. */
export function createAdmission(plugins: readonly AdmissionPlugin[]): Admission {
  const changing = plugins.filter(({ mutate }) => mutate !== undefined);
  const checking = plugins.filter(({ validate }) => validate !== undefined);
  let waiting = 0;
  const counted = async <T>(work: Promise<T>): Promise<T> => {
    waiting++;
    try {
      return await work;
    } finally {
      waiting--;
    }
  };
  const mutateOnce = async (request: AdmissionRequest): Promise<Outcome<KubeObject>> => {
    let asked = request;
    for (const plugin of changing) {
      const work = plugin.mutate?.(asked);
      // Most know at once; a turn for each of them would cost more than they do.
      const result = work instanceof Promise ? await (isWebhook(plugin) ? counted(work) : work) : work;
      if (result === undefined) continue;
      if (!result.ok) return result;
      if (result.value !== asked.object) asked = { ...asked, object: result.value };
    }
    return { ok: true, value: asked.object };
  };
  return {
    waiting: () => waiting,
    mutate: async (request) => {
      const rounds = new Rounds();
      const first = await mutateOnce({ ...request, rounds });
      if (!first.ok || !rounds.startSecond()) return first;
      return mutateOnce({ ...request, rounds, object: first.value });
    },
    validate: async (request) => {
      for (const plugin of checking) {
        const work = plugin.validate?.(request);
        const refused = work instanceof Promise ? await (isWebhook(plugin) ? counted(work) : work) : work;
        if (refused !== undefined) return refused;
      }
      return undefined;
    },
  };
}

function isWebhook({ name }: AdmissionPlugin): boolean {
  return name.endsWith("Webhook");
}

/** True for a request about whole objects of one core resource. */
export function isCore(request: AdmissionRequest, resource: string): boolean {
  return request.kind.group === "" && request.kind.resource === resource && request.subresource === "";
}

export function unchanged(request: AdmissionRequest): Outcome<KubeObject> {
  return { ok: true, value: request.object };
}
