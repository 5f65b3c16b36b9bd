// What a scenario is, and what it can do to a cluster. The same scenario runs on upstream Kubernetes and on Keelson.
import type * as api from "@keelson/api";
import type { IpFamilyName } from "../../../libs/installer/local/src/machines/machine-network.ts";
import type { Api } from "../../interop/conformance/framework/api.ts";

export type Scenario = {
  /** Unique in the suite. It is the key of the scenario's recording. */
  readonly name: string;
  /** Schema fields whose effect the observations show, such as `Pod.spec.containers.securityContext.runAsUser`. */
  readonly fields?: readonly string[];
  /** Replayed in the nightly tier, not in CI. */
  readonly slow?: boolean;
  /** Runs while no other scenario does, because it changes a Node or something else that all share. */
  readonly alone?: boolean;
  /** What `Context.restart` restarts, on every node. Scenarios with the same value share one restart. */
  readonly restarts?: Restart;
  /** Runs on a dual-stack cluster with this primary family. Each such cluster is started for its own scenarios. */
  readonly dualStack?: IpFamilyName;
  /** On the clock of `Context.nowMs`. Default: 180. */
  readonly timeoutSeconds?: number;
  readonly run: (t: Context) => Promise<void>;
};

/** `kubelet` and `runtime` end that process. `node` kills everything on the node, containers too. */
export type Restart = "kubelet" | "runtime" | "node";

/** An intended difference from upstream. The manual's page on differences prints the reason. */
export type Difference = {
  /** Markdown: what Keelson does, what upstream does, and why. */
  readonly reason: string;
  /** Keelson's values, by scenario and observation. An entry that equals upstream's value fails as stale. */
  readonly observed: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** Upstream's result depends on a race and sometimes equals Keelson's, so the entries are never stale. */
  readonly upstreamVaries?: boolean;
};

export type Side = "upstream" | "keelson";

export type Kinds = {
  ConfigMap: api.ConfigMap;
  ControllerRevision: api.ControllerRevision;
  CronJob: api.CronJob;
  DaemonSet: api.DaemonSet;
  Deployment: api.Deployment;
  Endpoints: api.Endpoints;
  EndpointSlice: api.EndpointSlice;
  Ingress: api.Ingress;
  Job: api.Job;
  Node: api.Node;
  PersistentVolume: api.PersistentVolume;
  PersistentVolumeClaim: api.PersistentVolumeClaim;
  Pod: api.Pod;
  PodDisruptionBudget: api.PodDisruptionBudget;
  ReplicaSet: api.ReplicaSet;
  ReplicationController: api.ReplicationController;
  Secret: api.Secret;
  Service: api.Service;
  StatefulSet: api.StatefulSet;
};

/** Any kind that the cluster serves can be named. Those that `Kinds` lacks have only their metadata typed. */
export type ObjectOf<K extends string> = K extends keyof Kinds ? Kinds[K] : AnyObject;
export type AnyObject = { readonly metadata?: api.ObjectMeta; readonly [field: string]: unknown };

/** `apiVersion` defaults to the kind's preferred version, and the namespace to the scenario's. */
export type Manifest<K extends string> = { readonly kind: K; readonly [field: string]: unknown };

export type Ran = { readonly code: number; readonly out: string; readonly err: string };
export type SeenEvent = {
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
  /** Such as `spec.containers{main}`, or empty. */
  readonly fieldPath: string;
};
export type ClusterNode = { readonly name: string; readonly address: string };

export type Context = {
  /** The scenario's own. It has the same name on both sides, and its default ServiceAccount exists. */
  readonly namespace: string;
  /** Only for setup that must differ. Never branch on it to observe. */
  readonly side: Side;
  /** For time limits: this clock runs slower while the cluster is slow to answer. */
  readonly nowMs: () => number;
  /** `node-1` and `node-2`. The scenario's process can connect to their addresses and to pods, but not to cluster IPs. */
  readonly nodes: readonly [ClusterNode, ClusterNode];
  /** For requests that nothing below makes. */
  readonly api: Api;
  readonly kubeconfig: string;
  /** Aborted when the scenario ends or times out. */
  readonly signal: AbortSignal;

  /** Records a JSON value, with UIDs, times, addresses and generated names masked. Each name is used once. */
  observe(name: string, value: unknown): void;

  /** Creates an object, which is deleted when the scenario ends. Name cluster-scoped ones after the namespace. */
  create<K extends string>(manifest: Manifest<K>): Promise<ObjectOf<K>>;
  /** Creates a pod. Defaults: one idle container `main`, and a grace period of 1 s. */
  pod(name: string, spec?: Partial<api.PodSpec>, metadata?: api.ObjectMeta): Promise<api.Pod>;
  get<K extends string>(kind: K, name: string): Promise<ObjectOf<K>>;
  list<K extends string>(kind: K, labelSelector?: string): Promise<readonly ObjectOf<K>[]>;
  /** A strategic merge patch, or a JSON patch if it is an array. `name` may end in a subresource: `p/status`. */
  patch<K extends string>(kind: K, name: string, patch: object): Promise<ObjectOf<K>>;
  /** `options` are DeleteOptions. Does not wait: see `gone`. */
  delete(kind: string, name: string, options?: object): Promise<void>;
  /** The URL path of the collection, or of one object. */
  path(kind: string, name?: string): string;

  /** Resolves with the object as soon as the watch shows it in a state that satisfies `test`. */
  until<K extends string>(kind: K, name: string, test: (object: ObjectOf<K>) => unknown): Promise<ObjectOf<K>>;
  /** The same for all objects of the kind in the namespace, sorted by name. */
  untilAll<K extends string>(
    kind: K,
    test: (objects: readonly ObjectOf<K>[]) => unknown,
  ): Promise<readonly ObjectOf<K>[]>;
  /** Waits until the object does not exist. */
  gone(kind: string, name: string): Promise<void>;
  /** Waits until the pod is Ready. */
  ready(pod: string): Promise<api.Pod>;
  /** Waits until the pod has Succeeded or Failed. */
  finished(pod: string): Promise<api.Pod>;
  /** Every change that the watch has seen in the namespace, in order. Complete for pods; for other kinds, since their first use. */
  history<K extends string>(kind: K): readonly { readonly type: string; readonly object: ObjectOf<K> }[];
  /** The Events so far about the object with this name. */
  events(name: string): readonly SeenEvent[];
  /** Waits for an Event about the object with this name. */
  event(name: string, reason: string, message?: RegExp): Promise<SeenEvent>;
  /** Polls twice a second until `probe` returns something truthy; an exception counts as not yet. */
  eventually<T>(what: string, probe: () => Promise<T | undefined | false> | T | undefined | false): Promise<T>;
  /** Only to show that something does not happen. */
  sleep(seconds: number): Promise<void>;

  /** Runs `sh -c script` in a container (default: the first), over a WebSocket. Rejects if it cannot be started. */
  exec(pod: string, script: string, container?: string): Promise<Ran>;
  /** The trimmed output of `exec`. Rejects unless the exit code is 0. */
  sh(pod: string, script: string, container?: string): Promise<string>;
  /** `query` holds PodLogOptions, such as `container` and `previous`. */
  logs(pod: string, query?: Readonly<Record<string, string | number | boolean>>): Promise<string>;
  /** Runs a shell script beside the API server, with KUBECONFIG set and NS the namespace. kubectl costs 0.2 s of CPU. */
  onHost(script: string): Promise<Ran>;
  /** Runs a shell script as root in a node's namespaces. */
  onNode(node: string, script: string): Promise<Ran>;
  /** Imports an image archive on every node, once per cluster. */
  importImage(archive: string): Promise<void>;
  /** Imports the image with `agnhost` (test/fixtures/image) and returns its name. It is large: prefer `image` of manifests.ts. */
  testImage(): Promise<string>;

  /** Waits for the other scenarios of the batch, stops what `restarts` names, runs `whileDown`, and starts it again. */
  restart(whileDown?: () => Promise<unknown>): Promise<void>;
  /** Runs when the scenario ends, also after a failure. */
  atEnd(cleanUp: () => unknown): void;
};
