// What the application's web server makes of its settings and of the cluster around it. It knows nothing of the
// incident: every failure follows from the state that a real program would see.
import {
  fieldAt,
  hasLabels,
  type JsonObject,
  type JsonValue,
  type Labels,
  listAt,
  objectAt,
  parseQuantity,
  quantityValue,
  textAt,
} from "@keelson/api";
import type { Cluster } from "../cluster.ts";
import { databasePort } from "./application.ts";
import { storedObject, storedObjects } from "./operator.ts";

export type Server = {
  readonly cluster: Cluster;
  readonly pod: JsonObject;
  /** As the kubelet passed them to the runtime. */
  readonly image: string;
  readonly args: readonly string[];
  readonly env: ReadonlyMap<string, string>;
};

/** The error with which it exits at its start, if any. */
export function startError({ cluster, pod, image, args, env }: Server): string | undefined {
  if (image.endsWith("-rc")) return "panic: index out of range";
  const flag = args.find((arg) => !/^--(?:port=8080|verbose)$/.test(arg));
  if (flag !== undefined) return `unknown argument ${flag}`;
  const unset = ["REGION", "DB_HOST", "WORKERS"].find((name) => !env.has(name));
  if (unset !== undefined) return `${unset} is not set`;
  if (!/^\d+$/.test(env.get("WORKERS") ?? "")) return `cannot parse "${env.get("WORKERS")}" as a number`;
  if (!["north", "south"].includes(env.get("REGION") ?? "")) return "no such region";
  const mount = listAt(containerOf(pod), "volumeMounts").find((one) => textAt(one, "mountPath") === "/etc/app");
  const volume = listAt(pod, "spec", "volumes").find((one) => textAt(one, "name") === textAt(mount, "name"));
  const file = textAt(storedObject(cluster, "ConfigMap", textAt(volume, "configMap", "name")), "data", "app.conf");
  if (file === "") return "open /etc/app/app.conf: no such file or directory";
  const broken = file.split("\n").findIndex((line) => !/^(?:\w+ = \w+|#.*|)$/.test(line));
  if (broken >= 0) return `app.conf:${broken + 1}: syntax error`;
  return loginError({ cluster, env });
}

/** The database takes its users' passwords from a Secret of its own, at once. */
function loginError({ cluster, env }: Pick<Server, "cluster" | "env">): string | undefined {
  const password = atob(textAt(storedObject(cluster, "Secret", "db-users"), "data", "shop"));
  return env.get("DB_PASSWORD") === password ? undefined : "authentication failed for user shop";
}

const bytesPerWorker = 32 * 2 ** 20;

export function exceedsMemory({ pod, env }: Server): boolean {
  const limit = parseQuantity(textAt(containerOf(pod), "resources", "limits", "memory"));
  return limit !== undefined && Number(env.get("WORKERS")) * bytesPerWorker > quantityValue(limit);
}

/** Why it cannot work now, if so. */
export function workError(server: Server): string | undefined {
  if (!mayWatchSettings(server)) return "configmaps is forbidden";
  return reachesDatabase(server)
    ? loginError(server)
    : `cannot connect to ${server.env.get("DB_HOST")}:${databasePort}`;
}

function containerOf(pod: JsonObject): JsonValue | undefined {
  return listAt(pod, "spec", "containers").find((container) => textAt(container, "name") === "web");
}

function mayWatchSettings({ cluster, pod }: Server): boolean {
  const account = textAt(pod, "spec", "serviceAccountName");
  if (storedObject(cluster, "ServiceAccount", account) === undefined) return false;
  return storedObjects(cluster, "RoleBinding")
    .filter((binding) => listAt(binding, "subjects").some((subject) => textAt(subject, "name") === account))
    .flatMap((binding) => listAt(storedObject(cluster, "Role", textAt(binding, "roleRef", "name")), "rules"))
    .some((rule) => listAt(rule, "resources").includes("configmaps") && listAt(rule, "verbs").includes("watch"));
}

/** Whether a connection from the pod arrives at a pod of the database. */
export function reachesDatabase({ cluster, pod, env }: Pick<Server, "cluster" | "pod" | "env">): boolean {
  const host = env.get("DB_HOST") ?? "";
  const port = listAt(storedObject(cluster, "Service", host), "spec", "ports").find(
    (one) => fieldAt(one, "port") === databasePort && fieldAt(one, "protocol") === "TCP",
  );
  const [subset] = listAt(storedObject(cluster, "Endpoints", host), "subsets");
  const target = storedObject(cluster, "Pod", textAt(listAt(subset, "addresses")[0], "targetRef", "name"));
  if (fieldAt(port, "targetPort") !== databasePort || target === undefined) return false;
  const isLocalOnly = textAt(storedObject(cluster, "Service", host), "spec", "internalTrafficPolicy") === "Local";
  if (isLocalOnly && textAt(target, "spec", "nodeName") !== textAt(pod, "spec", "nodeName")) return false;
  const policies = storedObjects(cluster, "NetworkPolicy").map((policy) => objectAt(policy, "spec"));
  const allows = (own: JsonObject, other: JsonObject, [type, rules, peers]: readonly [string, string, string]) => {
    const applying = policies.filter((spec) => listAt(spec, "policyTypes").includes(type) && selects(spec, own));
    const isMatch = (rule: JsonValue): boolean =>
      listAt(rule, peers).some((peer) => selects(peer, other)) &&
      listAt(rule, "ports").some((one) => fieldAt(one, "port") === databasePort);
    return applying.length === 0 || applying.flatMap((spec) => listAt(spec, rules)).some(isMatch);
  };
  return allows(pod, target, ["Egress", "egress", "to"]) && allows(target, pod, ["Ingress", "ingress", "from"]);
}

function selects(holder: JsonValue, pod: JsonObject): boolean {
  return hasLabels(
    objectAt(pod, "metadata", "labels") as Labels,
    objectAt(holder, "podSelector", "matchLabels") as Labels,
  );
}
