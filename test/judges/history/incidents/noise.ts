// Harmless changes that other people make around the harmful one. Many edit the very objects that the application
// depends on, and some cannot be told from a harmful edit by their form.
import { fieldAt, listAt, textAt } from "@keelson/api";
import type { Prng } from "@keelson/base";
import { deployment, registry } from "./application.ts";
import type { Operator } from "./operator.ts";

export type Noise = {
  /** The object that it edits. Without that, it does nothing. */
  readonly of?: readonly [kind: string, name: string];
  readonly apply: (operator: Operator, prng: Prng) => Promise<void>;
};

const note = (prng: Prng) => ({ metadata: { annotations: { ticket: `OPS-${prng.below(10_000)}` } } });

function edit(kind: string, name: string, patchOf: (now: ReturnType<Operator["get"]>, prng: Prng) => object): Noise {
  return { of: [kind, name], apply: (o, prng) => o.patch(kind, name, patchOf(o.get(kind, name), prng)) };
}

/** What people do when they want new pods, or when something is wrong. */
export const nudges = {
  "pod-deleted": {
    apply: async (o, prng) => {
      const pods = o.names("Pod").filter((name) => name.startsWith("web-"));
      if (pods.length > 0) await o.delete("Pod", prng.pick(pods));
    },
  },
  restart: {
    apply: (o, prng) =>
      o.patchTemplate({ metadata: { annotations: { "kubectl.kubernetes.io/restartedAt": String(prng.u32()) } } }),
  },
  scale: { apply: (o) => o.scale(Number(fieldAt(o.get(o.workload, "web"), "spec", "replicas")) + 1) },
} satisfies Record<string, Noise>;

export const noises: Readonly<Record<string, Noise>> = {
  ...nudges,
  annotation: { apply: (o, prng) => o.patch(o.workload, "web", note(prng)) },
  "pod-label": { apply: (o, prng) => o.patchTemplate({ metadata: { labels: { build: `b${prng.below(1_000)}` } } }) },
  "new-release": { apply: (o, prng) => o.patchContainer({ image: `${registry}/web:${2 + prng.below(1_000)}` }) },
  "new-variable": {
    apply: (o, prng) => o.patchContainer({ env: [{ name: `FLAG_${prng.below(1_000)}`, value: "on" }] }),
  },
  "verbose-flag": { apply: (o) => o.patchContainer({ args: ["--port=8080", "--verbose"] }) },
  "more-memory": { apply: (o) => o.patchContainer({ resources: { limits: { memory: "768Mi" } } }) },
  "log-level": edit("ConfigMap", "settings", (_, prng) => ({ data: { LOG_LEVEL: prng.pick(["debug", "warn"]) } })),
  "new-setting": edit("ConfigMap", "settings", (_, prng) => ({ data: { [`FEATURE_${prng.below(1_000)}`]: "on" } })),
  "settings-note": edit("ConfigMap", "settings", (_, prng) => note(prng)),
  "unused-file": edit("ConfigMap", "files", (_, prng) => ({ data: { README: `version ${prng.below(1_000)}` } })),
  "file-comment": edit("ConfigMap", "files", (now) => ({
    data: { "app.conf": `# reviewed\n${textAt(now, "data", "app.conf")}` },
  })),
  "unused-secret-key": edit("Secret", "credentials", (_, prng) => ({
    stringData: { note: `rotate in ${prng.below(99)} days` },
  })),
  "pull-secret-note": edit("Secret", "registry", (_, prng) => note(prng)),
  "node-label": edit("Node", "n1", (_, prng) => ({ metadata: { labels: { rack: `r${prng.below(99)}` } } })),
  "soft-taint": edit("Node", "n2", () => ({ spec: { taints: [{ key: "old", effect: "PreferNoSchedule" }] } })),
  "namespace-label": edit("Namespace", "shop", (_, prng) => ({
    metadata: { labels: { budget: `b${prng.below(99)}` } },
  })),
  "more-quota": edit("ResourceQuota", "team", () => ({ spec: { hard: { pods: "14" } } })),
  "wider-range": edit("LimitRange", "sizes", () => ({
    spec: { limits: [{ type: "Container", max: { memory: "4Gi" } }] },
  })),
  "more-rights": edit("Role", "web", (now) => ({
    rules: [...listAt(now, "rules"), { apiGroups: [""], resources: ["events"], verbs: ["create"] }],
  })),
  "more-subjects": edit("RoleBinding", "web", (now) => ({
    subjects: [...listAt(now, "subjects"), { kind: "User", name: "intern" }],
  })),
  "more-peers": edit("NetworkPolicy", "db", (now) => {
    const backups = { from: [{ podSelector: { matchLabels: { app: "backup" } } }], ports: [{ port: 5432 }] };
    return { spec: { ingress: [...listAt(now, "spec", "ingress"), backups] } };
  }),
  "easy-validation": edit("ValidatingAdmissionPolicy", "standards", (now) => ({
    spec: { validations: [...listAt(now, "spec", "validations"), { expression: "size(object.spec.containers) < 9" }] },
  })),
  "webhook-timeout": edit("ValidatingWebhookConfiguration", "gate", () => ({
    webhooks: [{ name: "gate.example.com", timeoutSeconds: 5 }],
  })),
  "metrics-port": edit("Service", "db", () => ({ spec: { ports: [{ name: "metrics", port: 9187 }] } })),
  "service-note": edit("Service", "web", (_, prng) => note(prng)),
  neighbor: { apply: (o, prng) => o.create(deployment(`default/tool-${prng.below(100_000)}`, { cpu: "10m" })) },
};
