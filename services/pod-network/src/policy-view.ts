// Watches NetworkPolicies and the objects they select: all pods, namespaces and add-ons. Those are watched only once a
// policy exists, so that otherwise no node has to cache every pod.
import {
  ipFamily,
  type IpFamily,
  objectKey,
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
import type { Sandbox } from "./machine/sandboxes.ts";
import { differs } from "./node.ts";

export type KnownPolicies = {
  readonly policies: readonly PolicyRules[];
  readonly pods: readonly PolicyPod[];
  /** Addresses of local pods that the API has not shown, in namespaces without a policy. */
  readonly unselected: readonly string[];
};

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
  #rules: Partial<Record<IpFamily, readonly PolicyRules[]>> = {};
  /** By local address: the UID of the pod whose sandbox had it last. */
  readonly #lastOwners = new Map<string, string>();

  constructor(informers: Informers, onChange: () => void) {
    this.#informers = informers;
    this.#onChange = onChange;
    this.#policies = informers.of<NetworkPolicy>(resources.networkpolicies);
    this.#policies.onChange(() => this.#compileAgain());
  }

  get hasPolicies(): boolean {
    return this.#policies.size > 0;
  }

  /** Undefined until the informers have synced. A sandbox of this node overrides what the API says of its address. */
  get(nodeName: string, allSandboxes: readonly Sandbox[], family: IpFamily): KnownPolicies | undefined {
    if (!this.#policies.synced) return undefined;
    if (this.#policies.size === 0) return { policies: [], pods: [], unselected: [] };
    const { pods, namespaces, services, slices } = (this.#subjects ??= this.#follow());
    if (![pods, namespaces, services, slices].every(({ synced }) => synced)) return undefined;
    const policies = (this.#rules[family] ??= this.#policies
      .list()
      .flatMap((policy) => rulesOfPolicy(policy, namespaces.list(), family)));
    const addOns = addOnsOf(services.list(), slices.list(), family);
    const sandboxes = allSandboxes.filter(({ address }) => ipFamily(address) === family);
    const current = withOwnAddress(sandboxes);
    for (const { address } of sandboxes) this.#lastOwners.delete(address);
    for (const { address, uid } of current) this.#lastOwners.set(address, uid);
    const byAddress = latestAtEachAddress(
      pods.list().filter((pod) => !this.#isKnownBySandbox(pod)),
      family,
    );
    const guarded = new Set(this.#policies.list().map(({ metadata }) => metadata.namespace));
    const unselected: string[] = [];
    for (const sandbox of current) {
      const pod = podOfSandbox(sandbox, pods.get(objectKey(sandbox.namespace, sandbox.name)));
      if (pod !== undefined) byAddress.set(sandbox.address, { ...pod, nodeName });
      else byAddress.delete(sandbox.address);
      if (pod === undefined && !guarded.has(sandbox.namespace)) unselected.push(sandbox.address);
    }
    return { policies, pods: [...byAddress.values(), ...addOns], unselected };
  }

  /**
   * The API shows a pod's address for a while after its sandbox is gone. The next pod at that address must not inherit
   * its permissions, so once a sandbox has been seen, only the sandbox counts.
   */
  #isKnownBySandbox(pod: Pod): boolean {
    const uid = pod.metadata?.uid;
    return uid !== undefined && addressesOf(pod).some((address) => this.#lastOwners.get(address) === uid);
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
      if (differs(change, ({ metadata, spec, status }) => [metadata?.uid, metadata?.labels, spec, status]))
        this.#onChange();
    });
    subjects.namespaces.onChange(() => this.#compileAgain());
    subjects.services.onChange(this.#onChange);
    subjects.slices.onChange(this.#onChange);
    for (const informer of Object.values(subjects) as readonly Informer<ObjectLike>[])
      void informer.until(() => informer.synced).then(this.#onChange);
    return subjects;
  }

  #compileAgain(): void {
    this.#rules = {};
    this.#onChange();
  }
}

/** An address may be reused before the termination of its previous pod has been observed. */
function latestAtEachAddress(pods: readonly Pod[], family: IpFamily): Map<string, PolicyPod> {
  const latest = new Map<string, PolicyPod>();
  for (const pod of pods) {
    const own = policyPodOf(pod, family);
    if (own !== undefined && own.created >= (latest.get(own.address)?.created ?? "")) latest.set(own.address, own);
  }
  return latest;
}

/** Leaves out sandboxes that share an address, because one of them is stale. */
function withOwnAddress(sandboxes: readonly Sandbox[]): readonly Sandbox[] {
  const byAddress = Map.groupBy(sandboxes, ({ address }) => address);
  return sandboxes.filter(({ address }) => byAddress.get(address)?.length === 1);
}

/** `named`: the pod of the sandbox's name. A mirror pod has another UID than its sandbox, and matches by address. */
function podOfSandbox({ uid, address }: Sandbox, named: Pod | undefined): PolicyPod | undefined {
  if (named === undefined || (named.metadata?.uid !== uid && !addressesOf(named).includes(address))) return undefined;
  return policyPodOf({ ...named, status: { phase: named.status?.phase, podIP: address } }, ipFamily(address));
}

function addressesOf({ status }: Pod): readonly string[] {
  return [status?.podIP ?? "", ...(status?.podIPs ?? []).map(({ ip }) => ip)];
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
