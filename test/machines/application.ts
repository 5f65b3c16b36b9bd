// An application on a lab's workers, and a client on every machine that calls it without pause: by the Service's
// address, by its DNS name, and through an Ingress.
import { eventually } from "../e2e/local-cluster.ts";
import type { Lab } from "./lab.ts";

export const paths = ["service", "dns", "ingress"] as const;

const serviceAddress = "10.96.0.80";

// An attempt is given up after a second, and the next does not wait for it.
const calls = `
call() { path=$1; shift; if timeout 1 wget -q -O- "$@" 2>/dev/null | grep -q '^web-'; then echo "$path ok"; else echo "$path failed"; fi; }
trap 'exit 0' TERM
while :; do
  call service http://${serviceAddress} &
  call dns http://web.default.svc.cluster.local &
  call ingress --header 'Host: web.example' http://ingress.kube-system.svc.cluster.local &
  sleep 0.5
done`;

const container = { name: "main", image: "keelson.local/web:1" };

function template(app: string, spec: object): object {
  return { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec } };
}

const objects = [
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web" },
    spec: {
      replicas: 2,
      ...template("web", {
        containers: [container],
        topologySpreadConstraints: [
          {
            maxSkew: 1,
            topologyKey: "kubernetes.io/hostname",
            nodeTaintsPolicy: "Honor",
            whenUnsatisfiable: "DoNotSchedule",
            labelSelector: { matchLabels: { app: "web" } },
          },
        ],
      }),
    },
  },
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web" },
    spec: { clusterIP: serviceAddress, selector: { app: "web" }, ports: [{ port: 80 }] },
  },
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "web" },
    spec: {
      rules: [
        {
          host: "web.example",
          http: {
            paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }],
          },
        },
      ],
    },
  },
  {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: "client" },
    spec: template("client", {
      tolerations: [{ operator: "Exists" }],
      containers: [{ ...container, command: ["sh", "-c", calls] }],
    }),
  },
];

export type Pod = {
  readonly name: string;
  readonly node: string;
  readonly containerId: string;
  readonly restarts: number;
};

export type Traffic = {
  readonly ok: number;
  readonly failed: number;
  /** The longest time in which one client had no answer on one path. */
  readonly longestGapMs: number;
  /** Which client and path that was. */
  readonly worst: string;
};

/** `by`: a control plane. Resolves when every client has an answer on every path. */
export async function deployApplication(lab: Lab, by: string): Promise<void> {
  await lab.apply(by, JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
  await awaitAnswers(lab, by, await lab.readyNodes(by));
}

export async function awaitAnswers(lab: Lab, by: string, machines: readonly string[]): Promise<void> {
  const isQuiet = async (): Promise<boolean> => {
    const { ok, failed, longestGapMs } = await trafficSince(lab, by, { sinceMs: Date.now() - 2_000, machines });
    return ok > 0 && failed === 0 && longestGapMs < 2_000;
  };
  await eventually("answers on every path", isQuiet, 180_000);
}

export async function podsOf(lab: Lab, by: string, app: "web" | "client"): Promise<readonly Pod[]> {
  const status = ".status.containerStatuses[0]";
  const row = `{.metadata.name} {.spec.nodeName} {${status}.containerID} {${status}.restartCount}`;
  const text = await lab.kubectl(
    by,
    "get",
    "pods",
    "-l",
    `app=${app}`,
    "-o",
    `jsonpath={range .items[*]}${row}{"\\n"}{end}`,
  );
  return text.split("\n").flatMap((line) => {
    const [name = "", node = "", containerId = "", restarts] = line.split(" ");
    return name === "" ? [] : [{ name, node, containerId, restarts: Number(restarts) }];
  });
}

type Window = { readonly sinceMs: number; readonly machines: readonly string[] };

/** What the clients on `machines` have seen from `sinceMs` until now. Throws when one of them has no client. */
export async function trafficSince(lab: Lab, by: string, { sinceMs, machines }: Window): Promise<Traffic> {
  const untilMs = Date.now();
  const clients = await podsOf(lab, by, "client");
  let traffic: Traffic = { ok: 0, failed: 0, longestGapMs: 0, worst: "" };
  for (const machine of machines) {
    const client = clients.find(({ node }) => node === machine)?.name ?? `missing-on-${machine}`;
    const log = await lab.kubectl(
      by,
      "logs",
      client,
      "--timestamps",
      `--since-time=${new Date(sinceMs).toISOString()}`,
    );
    for (const path of paths) {
      const timesOf = (outcome: string): readonly number[] =>
        [...log.matchAll(new RegExp(`^(\\S+) ${path} ${outcome}$`, "gm"))]
          .map(([, time = ""]) => Date.parse(time))
          .filter((ms) => ms >= sinceMs && ms <= untilMs);
      const answers = [sinceMs, ...timesOf("ok"), untilMs];
      const gapMs = Math.max(...answers.map((ms, i) => ms - (answers[i - 1] ?? ms)));
      traffic = {
        ok: traffic.ok + answers.length - 2,
        failed: traffic.failed + timesOf("failed").length,
        longestGapMs: Math.max(traffic.longestGapMs, gapMs),
        worst: gapMs > traffic.longestGapMs ? `${path} from ${machine}` : traffic.worst,
      };
    }
  }
  return traffic;
}
