// The applications that a twin run deploys, and their manifests for given settings.
import type { JsonObject } from "@keelson/api";
import type { Prng } from "@keelson/base";

export const namespace = "shop";
export const applicationKinds = ["config", "web", "db", "files", "batch", "widget"] as const;

/** What stays the same for an application's whole life. */
export type Application = {
  readonly name: (typeof applicationKinds)[number];
  readonly tool: "client-side" | "server-side" | "helm";
  readonly storageClass: string;
  readonly hasEphemeralVolume: boolean;
  readonly hasHook: boolean;
};

/** What one deployment of it chooses. */
export type Settings = {
  /** Differs in each deployment. */
  readonly release: number;
  readonly version: number;
  readonly replicas: number;
  readonly keys: readonly string[];
  readonly whenScaled: string;
  readonly whenDeleted: string;
  readonly hasExtraObject: boolean;
};

export function randomApplication(prng: Prng, name: Application["name"]): Application {
  return {
    name,
    tool: prng.pick(["client-side", "server-side", "helm"] as const),
    storageClass: prng.pick(["kept", "erased", "retained"]),
    hasEphemeralVolume: prng.chance(0.3),
    hasHook: prng.chance(0.2),
  };
}

/** Changes some of the earlier settings. `version` is used by no other command of the run. */
export function randomSettings(prng: Prng, version: number, earlier?: Settings): Settings {
  const policy = (): string => prng.pick(["Retain", "Delete", "Delete"]);
  const fresh: Settings = {
    release: version,
    version,
    replicas: 1 + prng.below(2),
    keys: ["a", "b", "c"].filter(() => prng.chance(0.5)),
    whenScaled: policy(),
    whenDeleted: policy(),
    hasExtraObject: prng.chance(0.5),
  };
  return {
    ...fresh,
    ...Object.fromEntries(Object.entries(earlier ?? {}).filter(() => prng.chance(0.5))),
    release: version,
  };
}

const resources: Readonly<Record<string, readonly [apiVersion: string, resource: string]>> = {
  ConfigMap: ["v1", "configmaps"],
  Secret: ["v1", "secrets"],
  Service: ["v1", "services"],
  Pod: ["v1", "pods"],
  PersistentVolumeClaim: ["v1", "persistentvolumeclaims"],
  Deployment: ["apps/v1", "deployments"],
  StatefulSet: ["apps/v1", "statefulsets"],
  Job: ["batch/v1", "jobs"],
  Widget: ["example.com/v1", "widgets"],
  VolumeSnapshot: ["snapshot.storage.k8s.io/v1", "volumesnapshots"],
};

/** The path of the cluster's VolumeSnapshotContents. */
export const snapshotContents = "/apis/snapshot.storage.k8s.io/v1/volumesnapshotcontents";

export type Manifest = JsonObject & {
  readonly kind: string;
  readonly metadata: JsonObject & { readonly name: string };
};

export function manifest(kind: string, name: string, rest: JsonObject = {}, metadata: JsonObject = {}): Manifest {
  return { apiVersion: resources[kind]?.[0] ?? "", kind, metadata: { name, namespace, ...metadata }, ...rest };
}

export function collectionOf(kind: string): string {
  const [apiVersion = "", resource = ""] = resources[kind] ?? [];
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}/namespaces/${namespace}/${resource}`;
}

export function pathOf({ kind, metadata }: Manifest): string {
  return `${collectionOf(kind)}/${metadata.name}`;
}

/** The application's main object comes first. */
export function manifestsOf(application: Application, settings: Settings): readonly [Manifest, ...Manifest[]] {
  const { name } = application;
  const values = Object.fromEntries(settings.keys.map((key) => [key, `v${settings.version}`]));
  const labels = { app: name, release: `r${settings.release}`, ...values };
  const [kind, rest] = mainObjectOf(application, settings, values);
  const others = [
    ...(name === "web"
      ? [manifest("Service", name, { spec: { selector: { app: name }, ports: [{ port: 80 }] } })]
      : []),
    ...(name === "files" ? [manifest("PersistentVolumeClaim", name, { spec: claimSpec(application) })] : []),
    ...(settings.hasExtraObject
      ? [manifest("Secret", `${name}-key`, { data: { key: btoa(`${settings.version}`) } })]
      : []),
  ];
  return [manifest(kind, name, rest, { labels }), ...others];
}

function mainObjectOf(
  application: Application,
  { version, replicas, keys, whenScaled, whenDeleted }: Settings,
  values: JsonObject,
): readonly [kind: string, rest: JsonObject] {
  const { name } = application;
  const env = keys.map((key) => ({ name: key, value: "1" }));
  const scratch = {
    name: "scratch",
    ephemeral: { volumeClaimTemplate: { spec: claimSpec({ storageClass: "erased" }) } },
  };
  const volumes = [
    ...(name === "files" ? [{ name: "files", persistentVolumeClaim: { claimName: name } }] : []),
    ...(application.hasEphemeralVolume ? [scratch] : []),
  ];
  const template = podTemplate(name, { image: `app:${version}`, env }, { volumes });
  const workload = { replicas, selector: { matchLabels: { app: name } }, template };
  switch (name) {
    case "config":
      return ["ConfigMap", { data: { fixed: "1", ...values } }];
    case "widget":
      return ["Widget", { spec: { replicas, parts: keys, sizes: values } }];
    case "web":
    case "files":
      return ["Deployment", { spec: workload }];
    case "db": {
      const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: claimSpec(application) }];
      const persistentVolumeClaimRetentionPolicy = { whenScaled, whenDeleted };
      return ["StatefulSet", { spec: { ...workload, volumeClaimTemplates, persistentVolumeClaimRetentionPolicy } }];
    }
    case "batch": {
      // The Job stays half done: index 0 ends at once, and index 1 never.
      const script = "sleep ${JOB_COMPLETION_INDEX}00000";
      const spec = { completionMode: "Indexed", completions: 2, parallelism: 2, template: jobTemplate(name, script) };
      return ["Job", { spec }];
    }
  }
}

export function jobTemplate(app: string, script: string): JsonObject {
  return podTemplate(app, { image: "app:0", command: ["sh", "-c", script] }, { restartPolicy: "Never" });
}

/** Returns a pod template with one container. `more` has further fields of its spec. */
export function podTemplate(app: string, container: JsonObject, more: JsonObject): JsonObject {
  const spec = { containers: [{ name: "main", ...container }], automountServiceAccountToken: false, ...more };
  return { metadata: { labels: { app } }, spec: { ...spec, terminationGracePeriodSeconds: 1 } };
}

/** Returns the spec of a claim of this class. */
export function claimSpec({ storageClass }: Pick<Application, "storageClass">): JsonObject {
  return {
    storageClassName: storageClass,
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
  };
}
