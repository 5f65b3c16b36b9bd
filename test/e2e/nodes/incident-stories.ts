// Twenty incidents for real containers that the generator in test/judges/history/incidents does not have. Each has a namespace
// of its name. `harm` are the culprit's arguments to kubectl.

export type Story = {
  /** The healthy application. */
  readonly objects: readonly object[];
  readonly harm: readonly string[];
  /** What to ask about; by default `deployment/web`. */
  readonly subject?: string;
  /** The harm shows only in a new pod, so somebody deletes the running one. */
  readonly needsNewPod?: boolean;
};

const image = "keelson.local/web:1";
const probe = { httpGet: { port: 80, path: "/" }, periodSeconds: 5, timeoutSeconds: 20, failureThreshold: 2 };
const sh = (script: string) => ({ command: ["sh", "-c", script] });
const object = (apiVersion: string, kind: string, name: string, fields: object) => ({
  apiVersion,
  kind,
  metadata: { name },
  ...fields,
});
const configMap = (name: string, data: object) => object("v1", "ConfigMap", name, { data });
const secret = (name: string, stringData: object) => object("v1", "Secret", name, { stringData });
const service = (name: string) =>
  object("v1", "Service", name, { spec: { selector: { app: name }, ports: [{ port: 80 }] } });

/** Every application reads the ConfigMap `common`, which harmless people edit. */
export const common = configMap("common", { GREETING: "hello" });

function template(name: string, container: object, spec: object) {
  const main = { name, image, envFrom: [{ configMapRef: { name: "common" } }], ...container };
  return {
    metadata: { labels: { app: name } },
    spec: { terminationGracePeriodSeconds: 1, containers: [main], ...spec },
  };
}

function workload(name: string, container: object = {}, { kind = "Deployment", pod = {}, spec = {} } = {}) {
  const selector = { matchLabels: { app: name } };
  return object("apps/v1", kind, name, { spec: { selector, template: template(name, container, pod), ...spec } });
}

const web = (container: object = {}, pod: object = {}) => workload("web", container, { pod });
const mounting = (volume: object, container: object) =>
  web({ volumeMounts: [{ name: "v", mountPath: "/v" }], ...container }, { volumes: [{ name: "v", ...volume }] });

/** It is ready while it reaches the host in its environment. */
const client = (host: string) =>
  web({
    env: [{ name: "BACKEND", value: `http://${host}/` }],
    readinessProbe: { ...probe, httpGet: undefined, exec: sh('timeout 8 wget -q -O /dev/null "$BACKEND"') },
  });
const backend = [service("api"), workload("api", {}, { spec: { strategy: { type: "Recreate" } } })];

const patch = (target: string, body: object) => ["patch", target, "-p", JSON.stringify(body)];
const patchPod = (spec: object, target = "deployment/web") => patch(target, { spec: { template: { spec } } });
const patchWeb = (container: object, spec: object = {}, target?: string) =>
  patchPod({ containers: [{ name: "web", ...container }], ...spec }, target);
/** A manifest for `kubectl apply` follows the word. */
const apply = (manifest: object) => ["apply", JSON.stringify(manifest)];

export const stories: Readonly<Record<string, Story>> = {
  "read-only-root": {
    objects: [web(sh("touch /www/lock && exec serve"))],
    harm: patchWeb({ securityContext: { readOnlyRootFilesystem: true } }),
  },
  "unprivileged-user": {
    objects: [web(sh("mkdir /state && exec serve"))],
    harm: patchPod({ securityContext: { runAsUser: 1000 } }),
  },
  "volume-hides-files": {
    objects: [web({ readinessProbe: probe })],
    harm: patchWeb(
      { volumeMounts: [{ name: "cache", mountPath: "/www" }] },
      { volumes: [{ name: "cache", emptyDir: {} }] },
    ),
  },
  "probe-path": {
    objects: [web({ readinessProbe: probe })],
    harm: patchWeb({ readinessProbe: { httpGet: { path: "/healthz" } } }),
  },
  "port-setting": {
    objects: [
      configMap("server", { port: "80" }),
      web({
        readinessProbe: probe,
        env: [{ name: "PORT", valueFrom: { configMapKeyRef: { name: "server", key: "port" } } }],
      }),
    ],
    harm: patch("configmap/server", { data: { port: "8080" } }),
    needsNewPod: true,
  },
  "start-script": {
    objects: [
      configMap("scripts", { start: "exec serve\n" }),
      mounting({ configMap: { name: "scripts" } }, { command: ["sh", "/v/start"] }),
    ],
    harm: patch("configmap/scripts", { data: { start: "if true; then\nexec serve\n" } }),
    needsNewPod: true,
  },
  "script-mode": {
    objects: [
      configMap("scripts", { start: "#!/bin/sh\nexec serve\n" }),
      mounting({ configMap: { name: "scripts", defaultMode: 0o755 } }, { command: ["/v/start"] }),
    ],
    harm: patchPod({ volumes: [{ name: "v", configMap: { defaultMode: 0o644 } }] }),
  },
  "optional-secret": {
    objects: [
      secret("licence", { key: "valid" }),
      mounting({ secret: { secretName: "licence", optional: true } }, sh("cat /v/key && exec serve")),
    ],
    harm: ["delete", "secret/licence"],
    needsNewPod: true,
  },
  "secret-item": {
    objects: [secret("tls", { crt: "certificate" }), mounting({ secret: { secretName: "tls" } }, {})],
    harm: patchPod({ volumes: [{ name: "v", secret: { items: [{ key: "cert", path: "cert" }] } }] }),
  },
  "own-resolver": {
    objects: [...backend, client("api")],
    harm: patchPod({ dnsPolicy: "None", dnsConfig: { nameservers: ["127.0.0.1"] } }),
  },
  "egress-without-dns": {
    objects: [...backend, client("api")],
    harm: apply(
      object("networking.k8s.io/v1", "NetworkPolicy", "only-api", {
        spec: {
          podSelector: { matchLabels: { app: "web" } },
          policyTypes: ["Egress"],
          egress: [{ to: [{ podSelector: { matchLabels: { app: "api" } } }] }],
        },
      }),
    ),
  },
  "external-name": {
    objects: [
      ...backend,
      object("v1", "Service", "orders", {
        spec: { type: "ExternalName", externalName: "api.external-name.svc.cluster.local" },
      }),
      client("orders"),
    ],
    harm: patch("service/orders", { spec: { externalName: "api.moved.svc.cluster.local" } }),
  },
  "backend-release": {
    objects: [...backend, client("api")],
    harm: patchPod({ containers: [{ name: "api", command: ["serv"] }] }, "deployment/api"),
  },
  "host-port": {
    objects: [web()],
    harm: patch("deployment/web", {
      spec: {
        replicas: 2,
        template: { spec: { containers: [{ name: "web", ports: [{ containerPort: 80, hostPort: 8089 }] }] } },
      },
    }),
  },
  "scheduler-name": { objects: [web()], harm: patchPod({ schedulerName: "binpack" }) },
  "start-hook": { objects: [web()], harm: patchWeb({ lifecycle: { postStart: { exec: sh("register") } } }) },
  "sidecar-port": {
    objects: [web()],
    harm: patchPod({ containers: [{ name: "proxy", image, ...sh("sleep 3; exec serve") }] }),
  },
  "host-directory": {
    objects: [workload("web", {}, { kind: "DaemonSet" })],
    harm: patchWeb(
      { volumeMounts: [{ name: "logs", mountPath: "/logs" }] },
      { volumes: [{ name: "logs", hostPath: { path: "/var/log/no-such-directory", type: "Directory" } }] },
      "daemonset/web",
    ),
    subject: "daemonset/web",
  },
  "ingress-backend": {
    objects: [
      web(),
      service("web"),
      object("networking.k8s.io/v1", "Ingress", "web", {
        spec: { defaultBackend: { service: { name: "web", port: { number: 80 } } } },
      }),
    ],
    harm: patch("ingress/web", { spec: { defaultBackend: { service: { name: "frontend" } } } }),
    subject: "ingress/web",
  },
  "nightly-job": {
    objects: [
      secret("bucket", { token: "valid" }),
      object("batch/v1", "CronJob", "web", {
        spec: {
          schedule: "* * * * *",
          concurrencyPolicy: "Forbid",
          jobTemplate: {
            spec: {
              backoffLimit: 0,
              template: template(
                "web",
                {
                  ...sh('[ "$TOKEN" = valid ]'),
                  env: [{ name: "TOKEN", valueFrom: { secretKeyRef: { name: "bucket", key: "token" } } }],
                },
                { restartPolicy: "Never" },
              ),
            },
          },
        },
      }),
    ],
    harm: patch("secret/bucket", { stringData: { token: "revoked" } }),
    subject: "cronjob/web",
  },
};
