// What a running container depends on beyond its own pod: the Services that it calls and that lead to it, the servers
// behind them, and the pods that it competes with.
import { fieldAt, type JsonObject, textAt } from "@keelson/api";
import { selects } from "@keelson/findings";
import { builtinRef, displayName, type Found, keyOfRef, type ObjectRef } from "@keelson/history";
import { type Edit, isCreation, isDeletion, touches } from "./edits.ts";
import { signsIn } from "./error-words.ts";
import { namespaceOf } from "./network.ts";
import { configurationDependencies, type RunFailure, weighTemplate } from "./run-dependencies.ts";
import type { Dependency } from "./steps.ts";
import { hostsIn, type Upstream } from "./upstreams.ts";
import {
  createdMs,
  inTemplate,
  isScale,
  type PodEdit,
  type Subject,
  templateDependency,
  workloadOf,
} from "./workload.ts";

const routingFields = ["ports", "externalName", "clusterIP", "internalTrafficPolicy", "publishNotReadyAddresses"].map(
  (field) => `spec.${field}`,
);

/** The fields of a Service that decide whether a call arrives. */
export function serviceDependency({ ref, isNamed }: Pick<Upstream, "ref" | "isNamed">): Dependency {
  const text = isNamed ? `the pod's settings name ${displayName(ref)}` : `the pod may call ${displayName(ref)}`;
  return {
    ref,
    weigh: (edit) => {
      if (isCreation(edit) || isAddedPort(edit)) return undefined;
      // A Service that is created again gets another address, which matters only to a caller that kept the old one.
      if (edit.path[1] === "clusterIP") return { weight: isNamed ? 4 : 2, reason: "service", text };
      // A selector that matches nothing is a problem of the Service itself, so this is one that matches other pods.
      if (edit.path[1] === "selector") return { weight: isNamed ? 5 : 1, reason: "service", text };
      return touches(edit, ...routingFields) ? { weight: isNamed ? 9 : 3, reason: "service", text } : undefined;
    },
  };
}

function isAddedPort({ path, before }: Edit): boolean {
  return path[1] === "ports" && before === undefined;
}

/**
 * The Services of the pod's namespace. It may call one that its settings do not name, keep the address of one that was
 * replaced, or find its peers through its own. And the kubelet gives each new container variables such as
 * `CACHE_PORT=tcp://10.96.0.7:6379`, which a program may take for its own.
 */
export function namespaceServices(pod: JsonObject, { error }: RunFailure): Dependency {
  const hasLinks = fieldAt(pod, "spec", "enableServiceLinks") !== false;
  const words = new Set(error.split(/[^\w.]+/));
  const lead = (weight: number, text: string) => ({ weight, reason: "service", text }) as const;
  return {
    ref: builtinRef("services", namespaceOf(pod), ""),
    weigh: (edit, { before, after }) => {
      const oldAddress = textAt(before, "spec", "clusterIP");
      if (touches(edit, "spec.clusterIP") && oldAddress.includes(".") && words.has(oldAddress))
        return lead(10, `the pod still calls ${oldAddress}, the address that the Service had before`);
      if (isDeletion(edit)) return lead(3, "the pod may call this Service");
      if (edit.path[1] === "publishNotReadyAddresses" && edit.after !== true && selects(after, pod))
        return lead(9, "since then, the pod and its peers have no names until they are ready");
      const address = textAt(after, "spec", "clusterIP");
      if (!isCreation(edit) || !hasLinks || address === "" || address === "None") return undefined;
      const variable = `${textAt(after, "metadata", "name").toUpperCase().replaceAll("-", "_")}_PORT`;
      const isNamed = error.includes(`tcp://${address}:`) || words.has(variable);
      const text = `new containers get variables for this Service, such as ${variable}`;
      return { ...lead(isNamed ? 10 : 0.5, text), isReadAtStart: true };
    },
  };
}

/** A change of a server counts for less than the same change of the pod itself, unless the pod's error names it. */
const serverShare = 0.5;

/** The workloads behind a Service that the pod names. They can be ready, and refuse or fail requests. */
export function serverDependencies({ ref, servers, isNamed }: Upstream, failure: RunFailure): readonly Dependency[] {
  if (!isNamed || failure.kind === "out-of-memory" || failure.kind === "evicted") return [];
  const isInError = [...hostsIn(failure.error)].some((host) => host.split(".")[0] === ref.name);
  const share = isInError ? 1 : serverShare;
  return servers.flatMap((server, position) => [
    ...changesOfServer(server, { service: ref, share }),
    ...(position === 0 ? [] : [arrivalOfServer(server, { service: ref, share })]),
  ]);
}

/** The Service that a server is behind, and what the weight of the server's changes is multiplied by. */
export type Serving = { readonly service: ObjectRef; readonly share: number };

function changesOfServer(server: Found, { service, share }: Serving): readonly Dependency[] {
  const workload = workloadOf(server);
  const any: RunFailure = { container: "", kind: "exited", error: "" };
  const text = `it changed ${displayName(workload)}, which serves ${displayName(service)} to the pod`;
  const weights = { healthy: undefined, weigh: (edit: PodEdit) => weighTemplate(edit, any) };
  return [
    templateDependency({ pod: server.object, workload }, weights),
    ...configurationDependencies(server.object, any),
  ].map(({ ref, weigh }) => ({
    ref,
    weigh: (edit, versions, atMs) => {
      const lead = isCreation(edit) ? undefined : weigh(edit, versions, atMs);
      // The server has not read a variable that was changed after its pod was created.
      const isUnread =
        lead?.staleWeight !== undefined && lead.isReadAtStart === true && atMs >= createdMs(server) + 1_000;
      const weight = (isUnread ? lead.staleWeight : lead?.weight) ?? 0;
      return lead && { weight: weight * share, reason: "service", text };
    },
  }));
}

/** A further workload whose pods the Service selects gets a share of its requests, whether it can answer them or not. */
export function arrivalOfServer(server: Found, { service, share }: Serving): Dependency {
  const ref = workloadOf(server);
  const text = `since then, ${displayName(service)} also sends requests to the pods of ${displayName(ref)}`;
  return {
    ref,
    weigh: (edit) =>
      isCreation(edit) || inTemplate(ref, edit)?.path[1] === "labels"
        ? { weight: 9 * share, reason: "service", text }
        : undefined,
  };
}

/** The changes after which more pods want a lock, a port or connections, if the error says that those ran out. */
export function contentionDependencies(
  { workload }: Subject,
  { error }: Pick<RunFailure, "error">,
): readonly Dependency[] {
  const signs = signsIn(error);
  const isExhausted = signs.has("connections-exhausted");
  if (!isExhausted && !signs.has("locked") && !signs.has("port-in-use")) return [];
  const grows = (edit: Edit): boolean => isScale(edit) && Number(edit.after) > Number(edit.before);
  const own: Dependency = {
    ref: workload,
    weigh: (edit) => {
      if (grows(edit))
        return { weight: 9, reason: "scale", text: "since then, more pods compete for it", isUntried: true };
      const text = "since then, a new pod starts while the old one still runs";
      const overlaps = touches(edit, "spec.strategy") && edit.path.length > 0 && edit.after !== "Recreate";
      return overlaps ? { weight: 9, reason: "template", text } : undefined;
    },
  };
  const others = ["deployments.apps", "statefulsets.apps", "cronjobs.batch", "jobs.batch"].map(
    (resource): Dependency => ({
      ref: builtinRef(resource, workload.namespace, ""),
      weigh: (edit, { after }) => {
        const ref = builtinRef(resource, workload.namespace, textAt(after, "metadata", "name"));
        const isOther = keyOfRef(ref) !== keyOfRef(workload) && (isCreation(edit) || grows(edit));
        return isOther
          ? { weight: 7, reason: "neighbor", text: `the pods of ${displayName(ref)} may hold connections too` }
          : undefined;
      },
    }),
  );
  return isExhausted ? [own, ...others] : [own];
}
