// The admission chain: plugins with upstream's names and order, mutating before validating. A plugin receives the old
// and new object, and returns a mutated object or a rejection.
import { Reinvocation } from "@keelson/admission";
import type { FailureStatus, JsonObject, Kind, KubeObject } from "@keelson/api";
import type { UserInfo } from "@keelson/rest";
import type { Outcome } from "../outcome.ts";
import type { Latencies } from "../request/latencies.ts";
import type { Transaction } from "../storage/transaction.ts";

/** Plugins that are enabled by default, by upstream's names. */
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
  "ClusterTrustBundleAttest",
  "CertificateSubjectRestriction",
  "DefaultIngressClass",
  "PodTopologyLabels",
  "NodeDeclaredFeatureValidator",
  "PodResizeValidator",
  "MutatingAdmissionPolicy",
  "MutatingAdmissionWebhook",
  "ValidatingAdmissionPolicy",
  "ValidatingAdmissionWebhook",
  "ResourceQuota",
] as const;

/** Plugins that are disabled by default. */
const defaultOffPlugins = [
  "AlwaysAdmit",
  "AlwaysDeny",
  "AlwaysPullImages",
  "DenyServiceExternalIPs",
  "ExtendedResourceToleration",
  "LimitPodHardAntiAffinityTopology",
  "NamespaceAutoProvision",
  "NamespaceExists",
  "OwnerReferencesPermissionEnforcement",
  "PodPreset",
  "PodTolerationRestriction",
] as const;

export type PluginName = (typeof standardPlugins)[number] | (typeof defaultOffPlugins)[number];

/** Every plugin that can be enabled. */
export const admissionPluginNames: readonly PluginName[] = [...standardPlugins, ...defaultOffPlugins];

/** The set of plugins to run, from the enable and disable flags. Disabling takes precedence. */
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
  /** As authorization saw it, which tells `patch` from `update`. */
  readonly verb?: string;
  readonly auditId?: string;
  /** The audit event has the request's body, so an annotation may quote from it. */
  readonly isBodyAudited?: boolean;
  readonly dryRun: boolean;
  /** CreateOptions, UpdateOptions, … as sent by the client. */
  readonly options: JsonObject;
  /** Plugins add warnings for the client here. */
  readonly warnings: string[];
  /** Plugins add audit annotations here. */
  readonly annotations: Map<string, string>;
  readonly latencies?: Latencies | undefined;
  /** When the request times out, on the monotonic clock. */
  readonly deadlineMs: number;
  /** The object as it would be stored; for a delete the stored one. */
  readonly object: KubeObject;
  readonly old: KubeObject | undefined;
  /** The transaction that will store the object. Set for a create or update of a stored object. */
  readonly transaction?: Transaction;
  /** Set during the mutating phase. */
  readonly reinvocation?: Reinvocation;
};

export type AdmissionPlugin = {
  /** Those that are not a `PluginName` cannot be disabled. */
  readonly name:
    | PluginName
    | "RBACEscalation"
    | "DenyPrivilegedContainers"
    | "ClaimStatusAuthorization"
    | "DeviceChecks"
    | "CertificateRequestChecks"
    | "ExpressionCheck"
    | "ReservedNames"
    | "EndpointAddresses"
    | "FailoverChecks"
    | "FieldEffects";
  readonly mutate?: (request: AdmissionRequest) => Promise<Outcome<KubeObject>> | Outcome<KubeObject>;
  readonly validate?: (request: AdmissionRequest) => Promise<FailureStatus | undefined> | FailureStatus | undefined;
};

export interface Admission {
  /** Number of requests that are waiting for webhooks. They do not count against the concurrency limits. */
  waiting(): number;
  mutate(request: AdmissionRequest): Promise<Outcome<KubeObject>>;
  validate(request: AdmissionRequest): Promise<FailureStatus | undefined>;
}

/** Runs `plugins` in order. The mutating plugins run a second time if a webhook changed the object. */
export function createAdmission(plugins: readonly AdmissionPlugin[]): Admission {
  const mutators = plugins.filter(({ mutate }) => mutate !== undefined);
  const validators = plugins.filter(({ validate }) => validate !== undefined);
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
    for (const plugin of mutators) {
      const work = plugin.mutate?.(asked);
      // Most plugins are synchronous, and awaiting each would cost more than the plugin itself.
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
      const reinvocation = new Reinvocation();
      const first = await mutateOnce({ ...request, reinvocation });
      if (!first.ok || !reinvocation.startSecond()) return first;
      return mutateOnce({ ...request, reinvocation, object: first.value });
    },
    validate: async (request) => {
      for (const plugin of validators) {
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

/** True for a request to the given core resource itself, not to a subresource. */
export function isCore(request: AdmissionRequest, resource: string): boolean {
  return request.kind.group === "" && request.kind.resource === resource && request.subresource === "";
}

export function unchanged(request: AdmissionRequest): Outcome<KubeObject> {
  return { ok: true, value: request.object };
}
