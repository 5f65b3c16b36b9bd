// The plug-ins of this server in upstream's order: those that may change an object, webhooks behind them.
import type { KindTable } from "@keelson/api";
import type { Authorizer } from "../auth/authorizer.ts";
import { uuid } from "../auth/service-account-tokens.ts";
import type { ApiserverConfig } from "../config.ts";
import { versionDocument } from "../http/version.ts";
import { QuotaCharger } from "../quota/charger.ts";
import { drawSuffix } from "../rest/target.ts";
import { Conversions } from "../extensions/conversions.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { certificateApproval, certificateSigning, certificateSubjectRestriction } from "./certificate-approval.ts";
import { defaultIngressClass, defaultStorageClass } from "./default-classes.ts";
import { limitRanger } from "./limit-ranger.ts";
import type { Lookup } from "./lookup.ts";
import { expressionCheck } from "./expression-check.ts";
import { mutatingPolicies } from "./mutating-policies.ts";
import { namespaceLifecycle } from "./namespace-lifecycle.ts";
import { nodeRestriction } from "./node-restriction/plugin.ts";
import { defaultTolerationSeconds, priority, taintNodesByCondition } from "./pod-defaults.ts";
import { ownerReferences } from "./owner-references.ts";
import { podSecurity } from "./pod-security.ts";
import { podTolerationRestriction } from "./pod-toleration-restriction.ts";
import { validatingPolicies } from "./policies.ts";
import { rbacEscalation } from "./rbac-escalation.ts";
import { resourceQuota } from "./resource-quota.ts";
import { runtimeClass } from "./runtime-class.ts";
import { serviceAccount } from "./service-account.ts";
import { denyServiceExternalIps, endpointAddresses } from "./service-addresses.ts";
import { claimResize, storageProtection } from "./storage.ts";
import type { ConvertParts } from "./subject.ts";
import { WebhookCaller } from "./webhook-caller.ts";
import { webhookRecorder } from "./webhook-metrics.ts";
import { WebhookPlaces } from "./webhook-places.ts";
import { mutatingWebhooks, validatingWebhooks, type WebhookParts } from "./webhooks.ts";

export type PluginInputs = {
  readonly world: ApiserverWorld;
  readonly config: ApiserverConfig;
  readonly lookup: Lookup;
  readonly objects: ObjectStore;
  readonly authorizer: Authorizer;
  /** Every kind that is served now. */
  readonly kinds: () => KindTable;
};

/** Those that are switched on. */
export function admissionPlugins({
  world,
  config,
  lookup,
  objects,
  authorizer,
  kinds,
}: PluginInputs): AdmissionPlugin[] {
  const { clock, entropy, telemetry, httpClient } = world;
  const uid = (): string => uuid(entropy.bytes(16));
  const caller = new WebhookCaller(httpClient, clock, new WebhookPlaces(lookup, objects, entropy));
  const conversions = new Conversions(caller, uid);
  const convert: ConvertParts["convert"] = (kind, list) => conversions.prepare(kind, list);
  const webhooks: WebhookParts = {
    convert,
    lookup,
    kinds: () => kinds().all,
    authorizer,
    clock,
    caller,
    logger: telemetry.logger,
    uid,
    record: webhookRecorder(telemetry.metrics),
  };
  const policies = { lookup, objects, kinds, authorizer, convert };
  const all: AdmissionPlugin[] = [
    namespaceLifecycle(lookup),
    limitRanger(objects),
    serviceAccount(lookup, () => drawSuffix({ world })),
    nodeRestriction(lookup, authorizer),
    taintNodesByCondition,
    podSecurity({ lookup, objects, latest: Number(versionDocument.minor) }),
    priority(lookup),
    defaultTolerationSeconds,
    podTolerationRestriction(lookup),
    defaultStorageClass(lookup),
    storageProtection,
    ownerReferences(authorizer, kinds),
    claimResize(lookup),
    runtimeClass(lookup),
    certificateApproval(authorizer),
    certificateSigning(authorizer),
    certificateSubjectRestriction,
    defaultIngressClass(lookup),
    denyServiceExternalIps,
    mutatingPolicies(policies),
    mutatingWebhooks(webhooks),
    validatingPolicies(policies),
    validatingWebhooks(webhooks),
    resourceQuota({ objects, clock, charger: new QuotaCharger({ objects, kinds, clock }) }),
  ];
  // What these guard is guarded whatever the flags say, and before anything is charged.
  const always = [rbacEscalation(authorizer), expressionCheck, endpointAddresses(config)];
  return [...always, ...all.filter((plugin) => config.admission.plugins.has(plugin.name))];
}
