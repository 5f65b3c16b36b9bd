// A StatefulSet's pods: the ordinal is in the name, and the identity in labels, hostname and claims.
import {
  keyOf,
  resources,
  type Action,
  type ObjectView,
  type Pod,
  type PodTemplateSpec,
  type StatefulSet,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { podFromTemplate } from "../shared/pod-from-template.ts";
import { revisionHashLabel } from "../shared/revisions.ts";
import { patchMetadata } from "../shared/update.ts";
import { claimOf } from "./claims.ts";

const type = resources.statefulsets;
const podNameLabel = "statefulset.kubernetes.io/pod-name";
const podIndexLabel = "apps.kubernetes.io/pod-index";

/** The number at the end of the name; undefined for a pod that is not named after the set. */
export function ordinalOf(set: StatefulSet, pod: Pod): number | undefined {
  const prefix = `${set.metadata.name ?? ""}-`;
  const name = pod.metadata.name ?? "";
  const digits = name.startsWith(prefix) ? name.slice(prefix.length) : "";
  return /^(0|[1-9]\d*)$/.test(digits) ? Number(digits) : undefined;
}

function nameAt(set: StatefulSet, ordinal: number): string {
  return `${set.metadata.name ?? ""}-${ordinal}`;
}

/** Creates the pod of an ordinal from a revision's template. */
export function creationOf(
  set: StatefulSet,
  made: { readonly ordinal: number; readonly revision: string; readonly template: PodTemplateSpec },
): Action {
  const { ordinal, revision, template } = made;
  const name = nameAt(set, ordinal);
  const claims = (set.spec?.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name ?? "");
  const volumes = [
    ...claims.map((claim) => ({ name: claim, persistentVolumeClaim: { claimName: `${claim}-${name}` } })),
    ...(template.spec?.volumes ?? []).filter((volume) => !claims.includes(volume.name)),
  ];
  const pod = podFromTemplate({ ownerType: type, owner: set, template }, { exact: name });
  const object: Pod = {
    ...pod,
    metadata: {
      ...pod.metadata,
      generateName: `${set.metadata.name ?? ""}-`,
      labels: { ...pod.metadata.labels, ...identityLabels(set, ordinal), [revisionHashLabel]: revision },
    },
    spec: {
      ...(template.spec ?? { containers: [] }),
      hostname: name,
      subdomain: set.spec?.serviceName ?? "",
      ...(volumes.length === 0 ? {} : { volumes }),
    },
  };
  return { verb: "create", type: resources.pods, object, ...podEvents(set, "Create", name) };
}

/** Creates the claims of an ordinal that do not exist. */
export function claimCreations(view: ObjectView, set: StatefulSet, ordinal: number): readonly Action[] {
  const pod = nameAt(set, ordinal);
  return (set.spec?.volumeClaimTemplates ?? [])
    .map((template) => claimOf(set, template, pod))
    .filter((claim) => view.get(resources.persistentvolumeclaims, keyOf(claim)) === undefined)
    .map((object) => {
      const [claim, place] = [
        `create Claim ${object.metadata.name ?? ""}`,
        `Pod ${pod} in StatefulSet ${set.metadata.name ?? ""}`,
      ];
      const events = eventsOf(set, "Create", [
        `${claim} ${place} success`,
        `${claim} for ${place} failed error: {error}`,
      ]);
      return { verb: "create", type: resources.persistentvolumeclaims, object, ...events };
    });
}

/** Restores the labels that identify a pod, which an adopted or relabeled pod may lack. */
export function identityPatch(set: StatefulSet, pod: Pod, ordinal: number): Action | undefined {
  if (pod.metadata.labels?.[podNameLabel] === pod.metadata.name) return undefined;
  const patch = patchMetadata(resources.pods, pod, { labels: identityLabels(set, ordinal) });
  return { ...patch, ...podEvents(set, "Update", nameAt(set, ordinal)) };
}

export function deletionOf(set: StatefulSet, pod: Pod): Action {
  const { name = "", uid } = pod.metadata;
  return { verb: "delete", type: resources.pods, key: keyOf(pod), uid, ...podEvents(set, "Delete", name) };
}

function identityLabels(set: StatefulSet, ordinal: number): Readonly<Record<string, string>> {
  return { [podNameLabel]: nameAt(set, ordinal), [podIndexLabel]: String(ordinal) };
}

type Verb = "Create" | "Update" | "Delete";
type Events = Pick<Action, "event" | "failureEvent">;

function podEvents(set: StatefulSet, verb: Verb, pod: string): Events {
  const what = `${verb.toLowerCase()} Pod ${pod} in StatefulSet ${set.metadata.name ?? ""}`;
  return eventsOf(set, verb, [`${what} successful`, `${what} failed error: {error}`]);
}

function eventsOf(set: StatefulSet, verb: Verb, [success, failure]: readonly [string, string]): Events {
  return {
    event: eventAbout(type, set, { reason: `Successful${verb}`, message: success }),
    failureEvent: eventAbout(type, set, { type: "Warning", reason: `Failed${verb}`, message: failure }),
  };
}
