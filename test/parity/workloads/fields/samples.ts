// Valid objects that set one field, for checking that the API server names it in a warning or a rejection.
import type { Field, Step } from "./field-list.ts";

/** Fields that validation forbids, as upstream's does. */
export const rejectedFields: readonly string[] = [
  "lifecycle",
  "livenessProbe",
  "ports",
  "readinessProbe",
  "resizePolicy",
  "resources",
  "restartPolicy",
  "restartPolicyRules",
  "startupProbe",
].map((name) => `EphemeralContainer.${name}`);

type Json = Readonly<Record<string, unknown>>;

const probe = { exec: { command: ["true"] } };
const secretRef = { name: "secret" };

/** A valid value for each field. */
const values: Json = {
  "Volume.awsElasticBlockStore": { volumeID: "v" },
  "Volume.azureDisk": { diskName: "v", diskURI: "https://disks.example/v.vhd" },
  "Volume.azureFile": { secretName: "secret", shareName: "v" },
  "Volume.cephfs": { monitors: ["ceph.example"] },
  "Volume.cinder": { volumeID: "v" },
  "Volume.fc": { wwids: ["v"] },
  "Volume.flexVolume": { driver: "example/flex" },
  "Volume.flocker": { datasetName: "v" },
  "Volume.gcePersistentDisk": { pdName: "v" },
  "Volume.gitRepo": { repository: "https://git.example/v" },
  "Volume.glusterfs": { endpoints: "gluster", path: "v" },
  "Volume.iscsi": { targetPortal: "iscsi.example", iqn: "iqn.2020-01.example.disks:v", lun: 0 },
  "Volume.photonPersistentDisk": { pdID: "v" },
  "Volume.portworxVolume": { volumeID: "v" },
  "Volume.quobyte": { registry: "quobyte.example:7861", volume: "v" },
  "Volume.rbd": { monitors: ["ceph.example"], image: "v" },
  "Volume.scaleIO": { gateway: "https://scaleio.example", system: "s", volumeName: "v", secretRef },
  "Volume.storageos": { volumeName: "v" },
  "Volume.vsphereVolume": { volumePath: "v" },
  "Lifecycle.stopSignal": "SIGUSR1",
  "PodSecurityContext.seLinuxChangePolicy": "Recursive",
  "PodSecurityContext.windowsOptions": { runAsUserName: "ContainerUser" },
  "SecurityContext.windowsOptions": { runAsUserName: "ContainerUser" },
  "VolumeResourceRequirements.limits": { storage: "2Gi" },
  "IngressBackend.resource": { apiGroup: "example.com", kind: "Bucket", name: "assets" },

  "PodSpec.evictionResponders": [{ name: "example.com/responder" }],
  "PodSpec.schedulingGroup": { podGroupName: "group" },
  "JobSpec.scheduling": { schedulingPolicy: { basic: {} } },
  "HTTPGetAction.protocol": "HTTP2",
  "GRPCAction.mode": "TLS",
  "VolumeMount.bindMountOptions": ["noexec"],
  "EmptyDirVolumeSource.mode": 0o700,
  ...Object.fromEntries(
    ["ConfigMap", "DownwardAPI", "Projected", "Secret"].map((type) => [`${type}VolumeSource.defaultUser`, 1000]),
  ),
  "ClusterTrustBundleProjection.user": 1000,
  "PodCertificateProjection.user": 1000,
  "KeyToPath.user": 1000,
  "DownwardAPIVolumeFile.user": 1000,
  "ServiceAccountTokenProjection.user": 1000,

  "EphemeralContainer.lifecycle": { preStop: probe },
  "EphemeralContainer.livenessProbe": probe,
  "EphemeralContainer.ports": [{ containerPort: 80 }],
  "EphemeralContainer.readinessProbe": probe,
  "EphemeralContainer.resizePolicy": [{ resourceName: "cpu", restartPolicy: "NotRequired" }],
  "EphemeralContainer.resources": { limits: { cpu: "1" } },
  "EphemeralContainer.restartPolicy": "Always",
  "EphemeralContainer.restartPolicyRules": [{ action: "Restart", exitCodes: { operator: "In", values: [1] } }],
  "EphemeralContainer.startupProbe": probe,
};

const container = { name: "main", image: "web" };
const claimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
export const samplePodSpec = {
  serviceAccountName: "default",
  containers: [container],
  volumes: [
    { name: "scratch", emptyDir: {} },
    { name: "claim", persistentVolumeClaim: { claimName: "claim" } },
  ],
};

/** What a field on the way to the sampled one needs in order to be valid. */
const surroundings: Readonly<Record<string, Json>> = {
  "core.v1.Pod": samplePodSpec,
  "core.v1.Service": { type: "LoadBalancer", ports: [{ port: 80 }] },
  "batch.v1.Job": { template: { spec: { ...samplePodSpec, restartPolicy: "Never" } } },
  containers: container,
  ephemeralContainers: { ...container, name: "debug" },
  volumes: { name: "sample" },
  volumeMounts: { name: "scratch", mountPath: "/scratch" },
  volumeClaimTemplate: { spec: claimSpec },
  env: { name: "A" },
  httpGet: { port: 80 },
  grpc: { port: 80 },
  configMap: { name: "settings" },
  secret: { secretName: "secret" },
  clusterTrustBundle: { name: "bundle", path: "ca.pem" },
  podCertificate: { signerName: "example.com/pods", keyType: "ED25519", credentialBundlePath: "pod.pem" },
  serviceAccountToken: { path: "token" },
};

/** What the pod's spec needs besides, for some fields. */
const companions: Readonly<Record<string, Json>> = {
  "Lifecycle.stopSignal": { os: { name: "linux" } },
};

/** The items of ConfigMap and downward API volumes have the same name and different types. */
const items: Readonly<Record<string, Json>> = {
  "KeyToPath.user": { key: "a", path: "a" },
  "DownwardAPIVolumeFile.user": { path: "a", fieldRef: { fieldPath: "metadata.name" } },
};

/** The spec of an object of the field's kind that sets the field. In each list on the way, it is in the first item. */
export function sampleSpec({ name, kind, path }: Field): Json {
  if (!(name in values)) throw new Error(`add a valid value for ${name} to samples.ts`);
  const place = (parent: Json, [step, ...rest]: readonly Step[]): Json => {
    if (step === undefined) return parent;
    if (rest.length === 0) return { ...parent, [step.name]: values[name] };
    const given = step.isList ? undefined : (parent[step.name] as Json | undefined);
    const inner = place({ ...(step.name === "items" ? items[name] : surroundings[step.name]), ...given }, rest);
    return { ...parent, [step.name]: step.isList ? [inner] : inner };
  };
  return place({ ...surroundings[kind], ...companions[name] }, path.slice(1));
}
