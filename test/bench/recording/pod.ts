// A running pod of a Deployment as upstream's API server sends it, with its managedFields.
import { isJsonObject } from "@keelson/api";

const time = "2026-01-31T12:00:00Z";

export function podOf(index: number, version: number) {
  const [app, id] = [
    `app-${Math.floor(index / 10)}`,
    Math.imul(index + 1, 2_654_435_761)
      .toString(16)
      .slice(-8)
      .padStart(8, "0"),
  ];
  const [image, ip, volume] = [
    `registry.example.com/shop/${app}:1.2.3`,
    `10.0.${index >> 8}.${index & 255}`,
    `kube-api-access-${id.slice(3)}`,
  ];
  const probe = {
    httpGet: { path: "/healthz", port: 8080, scheme: "HTTP" },
    timeoutSeconds: 1,
    periodSeconds: 10,
    successThreshold: 1,
    failureThreshold: 3,
  };
  const volumeMounts = [{ name: volume, readOnly: true, mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" }];
  const resources = { limits: { memory: "256Mi" }, requests: { cpu: "100m", memory: "128Mi" } };
  const container = {
    ...{ name: "app", image, resources, volumeMounts, readinessProbe: probe, imagePullPolicy: "IfNotPresent" },
    ports: [{ name: "http", containerPort: 8080, protocol: "TCP" }],
    env: ["REGION", "LOG_LEVEL", "DATABASE_HOST"].map((name) => ({ name, value: `${app}.example.com` })),
    terminationMessagePath: "/dev/termination-log",
    terminationMessagePolicy: "File",
  };
  const sources = [
    { serviceAccountToken: { expirationSeconds: 3607, path: "token" } },
    { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
    {
      downwardAPI: { items: [{ path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } }] },
    },
  ];
  const spec = {
    ...{
      containers: [container],
      restartPolicy: "Always",
      terminationGracePeriodSeconds: 30,
      dnsPolicy: "ClusterFirst",
    },
    ...{
      serviceAccountName: "default",
      nodeName: `node-${index % 200}`,
      schedulerName: "default-scheduler",
      enableServiceLinks: true,
    },
    volumes: [{ name: volume, projected: { sources, defaultMode: 420 } }],
    tolerations: ["not-ready", "unreachable"].map((key) => ({
      key: `node.kubernetes.io/${key}`,
      operator: "Exists",
      effect: "NoExecute",
      tolerationSeconds: 300,
    })),
  };
  const types = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"];
  const running = {
    name: "app",
    state: { running: { startedAt: time } },
    ready: true,
    started: true,
    image,
    resources,
    volumeMounts,
  };
  const status = {
    ...{ phase: "Running", hostIP: "192.0.2.1", podIP: ip, podIPs: [{ ip }], startTime: time, qosClass: "Burstable" },
    conditions: types.map((type) => ({ type, status: "True", lastProbeTime: null, lastTransitionTime: time })),
    containerStatuses: [
      {
        ...running,
        restartCount: version,
        imageID: `${image}@sha256:${id.repeat(8)}`,
        containerID: `containerd://${id.repeat(8)}`,
      },
    ],
  };
  const uid = `${id}-0000-4000-8000-${id}0000`;
  const ownerReferences = [
    {
      apiVersion: "apps/v1",
      kind: "ReplicaSet",
      name: `${app}-5d9b7ffd79`,
      uid,
      controller: true,
      blockOwnerDeletion: true,
    },
  ];
  const own = {
    generateName: `${app}-5d9b7ffd79-`,
    labels: { app, "pod-template-hash": "5d9b7ffd79" },
    ownerReferences,
  };
  const entry = { operation: "Update", apiVersion: "v1", time, fieldsType: "FieldsV1" };
  const managedFields = [
    { manager: "kube-controller-manager", ...entry, fieldsV1: fieldsOf({ metadata: own, spec }) },
    {
      manager: "kubelet",
      ...entry,
      fieldsV1: fieldsOf({ status: { ...status, containerStatuses: 0 } }),
      subresource: "status",
    },
  ];
  const name = `${own.generateName}${id}`;
  const metadata = {
    name,
    namespace: `team-${Math.floor(index / 200)}`,
    uid,
    resourceVersion: `${version}`,
    creationTimestamp: time,
    ...own,
    managedFields,
  };
  return { kind: "Pod", apiVersion: "v1", metadata, spec, status };
}

function fieldsOf(value: unknown): object {
  if (Array.isArray(value))
    return Object.fromEntries(value.map((item, index) => [`k:{"name":"item-${index}"}`, fieldsOf(item)]));
  return isJsonObject(value)
    ? Object.fromEntries(Object.entries(value).map(([name, inner]) => [`f:${name}`, fieldsOf(inner)]))
    : {};
}
