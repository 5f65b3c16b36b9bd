// Watches NetworkPolicies and the objects they select: all pods, namespaces and add-ons. Those are watched only once a
// policy exists, so that otherwise no node has to cache every pod.
import {
  resources,
  type Container,
  type EndpointSlice,
  type Namespace,
  type NetworkPolicy,
  type ObjectLike,
  type Pod,
  type Service,
} from "@keelson/api";
import { addOnsOf, policyPodOf, rulesOfPolicy, type PolicyPod, type PolicyRules } from "@keelson/netrules";
import type { Informer, Informers } from "@keelson/control";
import { differs } from "./node.ts";

export type KnownPolicies = { readonly policies: readonly PolicyRules[]; readonly pods: readonly PolicyPod[] };

type Subjects = {
  readonly pods: Informer<Pod>;
  readonly namespaces: Informer<Namespace>;
  readonly services: Informer<Service>;
  readonly slices: Informer<EndpointSlice>;
};

const addOnNamespace = "kube-system";

export class PolicyView {
  readonly #informers: Informers;
  readonly #onChange: () => void;
  readonly #policies: Informer<NetworkPolicy>;
  #subjects: Subjects | undefined;
  /** Cached, because pod changes do not affect it. */
  #rules: readonly PolicyRules[] | undefined;

  constructor(informers: Informers, onChange: () => void) {
    this.#informers = informers;
    this.#onChange = onChange;
    this.#policies = informers.of<NetworkPolicy>(resources.networkpolicies);
    this.#policies.onChange(() => this.#compileAgain());
  }

  /** Undefined until the informers have synced. */
  get(): KnownPolicies | undefined {
    if (!this.#policies.synced) return undefined;
    if (this.#policies.size === 0) return { policies: [], pods: [] };
    const { pods, namespaces, services, slices } = (this.#subjects ??= this.#follow());
    if (![pods, namespaces, services, slices].every(({ synced }) => synced)) return undefined;
    this.#rules ??= this.#policies.list().flatMap((policy) => rulesOfPolicy(policy, namespaces.list()));
    const addOns = addOnsOf(services.list(), slices.list());
    return { policies: this.#rules, pods: [...latestAtEachAddress(pods.list()), ...addOns] };
  }

  #follow(): Subjects {
    const ofAddOns = { namespace: addOnNamespace };
    const subjects = {
      pods: this.#informers.of<Pod>(resources.pods, { transform: usedFieldsOfPod }),
      namespaces: this.#informers.of<Namespace>(resources.namespaces),
      services: this.#informers.of<Service>(resources.services, ofAddOns),
      slices: this.#informers.of<EndpointSlice>(resources.endpointslices, ofAddOns),
    };
    subjects.pods.onChange((change) => {
      if (differs(change, ({ metadata, spec, status }) => [metadata?.labels, spec, status])) this.#onChange();
    });
    subjects.namespaces.onChange(() => this.#compileAgain());
    subjects.services.onChange(this.#onChange);
    subjects.slices.onChange(this.#onChange);
    for (const informer of Object.values(subjects) as readonly Informer<ObjectLike>[])
      void informer.until(() => informer.synced).then(this.#onChange);
    return subjects;
  }

  #compileAgain(): void {
    this.#rules = undefined;
    this.#onChange();
  }
}

/** An address may be reused before the termination of its previous pod has been observed. */
function latestAtEachAddress(pods: readonly Pod[]): readonly PolicyPod[] {
  const latest = new Map<string, PolicyPod>();
  for (const pod of pods) {
    const own = policyPodOf(pod);
    if (own !== undefined && own.created >= (latest.get(own.address)?.created ?? "")) latest.set(own.address, own);
  }
  return [...latest.values()];
}

function usedFieldsOfPod({ metadata, spec, status }: Pod): Pod {
  const { name, namespace, uid, resourceVersion, creationTimestamp, labels } = metadata ?? {};
  const portsOnly = (containers: readonly Container[] | undefined): readonly Container[] | undefined =>
    containers?.map(({ name: own, ports, restartPolicy }) => ({ name: own, ports, restartPolicy }));
  return {
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp, labels },
    spec: {
      nodeName: spec?.nodeName,
      hostNetwork: spec?.hostNetwork,
      containers: portsOnly(spec?.containers) ?? [],
      initContainers: portsOnly(spec?.initContainers),
    },
    status: { phase: status?.phase, podIP: status?.podIP, podIPs: status?.podIPs },
  };
}
