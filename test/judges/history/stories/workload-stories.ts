// Stories in which a workload cannot start, or cannot do its work, for a reason in its own namespace or rights.
import {
  backend,
  configMap,
  deletePods,
  type Manifest,
  object,
  patch,
  patchContainer,
  patchPod,
  ports,
  probe,
  restart,
  running,
  serve,
  service,
  type Story,
  variable,
  workload,
} from "./story.ts";

const web = (script: string, container: object = {}, pod: object = {}, spec: object = {}): Manifest =>
  workload("web", running(script, container), { pod, spec });
const mounting = (script: string, mount: object, volume: object, spec: object = {}): Manifest =>
  web(script, { volumeMounts: [{ name: "v", ...mount }] }, { volumes: [{ name: "v", ...volume }] }, spec);

/** A controller that lists the resource in `$WATCHES` again and again, and prints the API server's refusals. */
const controls = `const account = "/var/run/secrets/kubernetes.io/serviceaccount/";
const read = (name) => require("node:fs").readFileSync(account + name, "utf8");
const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port, WATCHES } = process.env;
const path = WATCHES.replace("*", "namespaces/" + read("namespace"));
const options = { host, port, path, ca: read("ca.crt"), headers: { authorization: "Bearer " + read("token") } };
const list = () => require("node:https").get(options, async (answer) => {
  const { message } = await require("node:stream/consumers").json(answer);
  if (answer.statusCode !== 200)
    process.stderr.write("E reflector.go:205] failed to list " + path + ": " + message + "\\n");
}).on("error", () => undefined);
process.on("SIGTERM", () => process.exit());
setInterval(list, 4000);`;
const rbac = "rbac.authorization.k8s.io";
const account = object("v1", "ServiceAccount", "web");
const controller: readonly Manifest[] = [
  account,
  object(`${rbac}/v1`, "Role", "web", { rules: [{ apiGroups: [""], resources: ["configmaps"], verbs: ["list"] }] }),
  object(`${rbac}/v1`, "RoleBinding", "web", {
    roleRef: { apiGroup: rbac, kind: "Role", name: "web" },
    subjects: [{ kind: "ServiceAccount", name: "web" }],
  }),
  web(
    "",
    {
      image: "keelson.local/test:1",
      command: ["node", "-e", controls],
      env: [variable("WATCHES", "/api/v1/*/configmaps")],
    },
    { serviceAccountName: "web" },
  ),
];

const locksData = `mkdir /data/LOCK 2>/dev/null || { echo "Database at /data/LOCK is already locked by another process"; exit 1; }
trap 'rmdir /data/LOCK; exit 0' TERM
${serve}`;
const authenticates = `[ -z "$BASIC_AUTH" ] || { echo "/:$BASIC_AUTH" >/tmp/httpd.conf; HTTPD_FLAGS="-c /tmp/httpd.conf"; }
${serve}`;
const fitting = { requests: { cpu: "1m", memory: "8Mi" }, limits: { memory: "64Mi" } };

export const workloadStories: Readonly<Record<string, Story>> = {
  // A Service gives new containers a variable that the program takes for its own setting.
  "service-variable": {
    source: "https://github.com/osixia/container-openldap/issues/457",
    objects: [web(`BIND=\${WEB_PORT:-8080}\n${serve}`, { ports })],
    harm: [service("web")],
    nudge: deletePods("web"),
    symptom: /tcp:|bad (?:address|port)|invalid/,
  },
  // A pipeline leaves a controller's RBAC objects out.
  "binding-dropped": {
    source: "https://github.com/kubernetes-csi/csi-driver-smb/issues/927",
    objects: controller,
    harm: [["delete", "rolebinding/web"]],
    symptom: /forbidden/,
  },
  // A new version of a controller uses Leases, which its old Role does not cover.
  "release-needs-more-rights": {
    source: "https://github.com/cert-manager/cert-manager/issues/5380",
    objects: controller,
    harm: [patchContainer("web", { env: [variable("WATCHES", "/apis/coordination.k8s.io/v1/*/leases")] })],
    symptom: /forbidden/,
  },
  // A tool updates a ServiceAccount by deleting and creating it, which voids the tokens of the pods that run.
  "account-replaced": {
    source: "https://github.com/FairwindsOps/rbac-manager/issues/428",
    objects: controller,
    harm: [["delete", "serviceaccount/web"], account],
    symptom: /Unauthorized/,
  },
  // The token is switched off in the ServiceAccount, and the next pod needs it.
  "token-not-mounted": {
    source: "https://github.com/pomerium/pomerium/issues/5279",
    objects: [
      account,
      web(
        `cat /var/run/secrets/kubernetes.io/serviceaccount/token >/dev/null || exit 1\n${serve}`,
        {},
        { serviceAccountName: "web" },
      ),
    ],
    harm: [patch("serviceaccount/web", { automountServiceAccountToken: false })],
    nudge: restart("web"),
    symptom: /No such file/,
  },
  // With a rolling update, the new pod waits for a lock that the old one holds until the new one is ready.
  "rolling-update-with-lock": {
    source: "https://github.com/kunobi-ninja/kache/pull/767",
    objects: [
      object("v1", "PersistentVolumeClaim", "data", {
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } },
      }),
      web(
        locksData,
        { readinessProbe: probe, volumeMounts: [{ name: "v", mountPath: "/data" }] },
        { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] },
        { strategy: { type: "Recreate" } },
      ),
    ],
    harm: [patch("deployment/web", { spec: { strategy: { type: "RollingUpdate" } } })],
    nudge: restart("web"),
    symptom: /already locked/,
  },
  // A limit for a temporary folder is below what the program writes there.
  "temporary-folder-limited": {
    source: "https://github.com/decocms/studio/pull/7011",
    objects: [
      mounting(`head -c 4000000 /dev/zero >/cache/packages\n${serve}`, { mountPath: "/cache" }, { emptyDir: {} }),
    ],
    harm: [patchPod("web", { volumes: [{ name: "v", emptyDir: { sizeLimit: "1Mi" } }] })],
    symptom: /exceeds the limit/,
  },
  // Authentication is switched on, and the liveness probe has no credentials.
  "probe-unauthorized": {
    source: "https://github.com/brotandgames/ciao/issues/59",
    objects: [web(authenticates, { ports, livenessProbe: probe })],
    harm: [patchContainer("web", { env: [variable("BASIC_AUTH", "admin:example")] })],
    symptom: /Liveness probe failed.*401/,
  },
  // A new liveness probe does not wait for a program that starts slowly.
  "probe-before-start": {
    source: "https://www.cloudopsnow.in/kubernetes-horror-stories-and-what-we-learned-from-them/",
    objects: [web(`echo warming up; sleep 20 & wait $!\n${serve}`, { ports, readinessProbe: probe })],
    harm: [patchContainer("web", { livenessProbe: { ...probe, periodSeconds: 3 } })],
    symptom: /Liveness probe failed/,
  },
  // Metrics are switched on. The exporter listens on another address than the one that its probe asks.
  "exporter-not-reachable": {
    source: "https://github.com/bitnami/charts/issues/22922",
    objects: backend("web"),
    harm: [
      patchPod("web", {
        containers: [
          {
            name: "metrics",
            ...running(serve, { env: [variable("BIND", "127.0.0.1:9121")] }),
            readinessProbe: { ...probe, httpGet: { port: 9121 } },
          },
        ],
      }),
    ],
    symptom: /Readiness probe failed.*9121/,
  },
  // A default memory limit for the namespace is too low for a pod that had none.
  "default-limit": {
    source: "https://github.com/linode/apl-core/pull/2115",
    objects: [web(`cache=$(head -c 40000000 /dev/zero | tr '\\0' x)\n${serve}`)],
    harm: [
      object("v1", "LimitRange", "defaults", {
        spec: { limits: [{ type: "Container", default: { memory: "24Mi" } }] },
      }),
    ],
    nudge: deletePods("web"),
    symptom: /Back-off restarting/,
  },
  // A quota demands resources of every container, and an init container names none.
  "quota-and-init-container": {
    source: "https://github.com/reactive-tech/kubegres/issues/100",
    objects: [web(serve, { resources: fitting }, { initContainers: [{ name: "setup", ...running("true") }] })],
    harm: [object("v1", "ResourceQuota", "team", { spec: { hard: { "limits.memory": "8Gi", "requests.cpu": "4" } } })],
    nudge: ["scale", "deployment/web", "--replicas=2"],
    symptom: /must specify/,
  },
  // A generated ConfigMap is pruned while a workload still names it.
  "generated-config-pruned": {
    source: "https://github.com/fluxcd/flux2/issues/3378",
    objects: [
      configMap("app-7h2k9", { MODE: "a" }),
      web(serve, { envFrom: ["common", "app-7h2k9"].map((name) => ({ configMapRef: { name } })) }),
    ],
    harm: [configMap("app-m4c8t", { MODE: "b" }), ["delete", "configmap/app-7h2k9"]],
    nudge: deletePods("web"),
    symptom: /not found/,
  },
  // A key is mounted with subPath. Without the key, the kubelet makes a directory in its place.
  "subpath-becomes-directory": {
    source: "https://github.com/kubernetes/kubernetes/issues/62156",
    objects: [
      configMap("files", { "app.yml": "threads: 4\n" }),
      mounting(
        `cat /etc/app.yml >/dev/null || exit 1\n${serve}`,
        { mountPath: "/etc/app.yml", subPath: "app.yml" },
        { configMap: { name: "files" } },
      ),
    ],
    harm: [patch("configmap/files", { data: { "app.yml": null, "app.yaml": "threads: 4\n" } })],
    nudge: deletePods("web"),
    symptom: /directory/,
  },
  // A webhook whose server is not running is switched to fail closed.
  "webhook-fails-closed": {
    source: "https://github.com/SparebankenVest/public-helm-charts/pull/19",
    objects: [
      service("injector", { ports: [{ port: 443 }] }),
      workload("injector", running(serve), { spec: { replicas: 0 } }),
      object("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration", "injector", {
        webhooks: [
          {
            name: "injector.example.com",
            failurePolicy: "Ignore",
            clientConfig: { service: { namespace: "webhook-fails-closed", name: "injector" } },
            namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "webhook-fails-closed" } },
            rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }],
            sideEffects: "None",
            admissionReviewVersions: ["v1"],
          },
        ],
      }),
      web(serve),
    ],
    harm: [
      patch("mutatingwebhookconfiguration/injector", {
        webhooks: [{ name: "injector.example.com", failurePolicy: "Fail" }],
      }),
    ],
    nudge: restart("web"),
    symptom: /failed calling webhook/,
  },
};
