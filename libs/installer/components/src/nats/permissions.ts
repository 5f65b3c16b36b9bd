// Authorization on the event log. Followers trust what arrives on the log's subjects because only the store may
// publish there; whoever may create push consumers could name another service's inbox, so only API servers may.
// Subjects per resource make "never secrets" a server-side rule.
import { builtinKinds, isStored } from "@keelson/api";
import { liveSubjectsOf } from "@keelson/eventlog";

/** One NATS user per kind of component. */
export const natsUserClasses = ["store", "apiserver", "scheduler", "controller-manager", "admin"] as const;

export type NatsUserClass = (typeof natsUserClasses)[number];

export interface SubjectPermissions {
  readonly publish: readonly string[];
  readonly subscribe: readonly string[];
}

/** The resources that the scheduler follows, as named in keys under /registry. */
const schedulerResources = [
  "pods", "minions", "namespaces", "services/specs", "replicasets", "controllers", "statefulsets",
  "persistentvolumes", "persistentvolumeclaims", "storageclasses", "csinodes", "csidrivers", "csistoragecapacities",
  "poddisruptionbudgets", "priorityclasses", "resourceclaims", "resourceslices", "deviceclasses", "leases",
  "volumeattachments", "devicetaintrules",
]; // prettier-ignore

/** Everything built in except secrets. */
const controllerResources = [...new Set(builtinKinds.all.filter(isStored).map(({ keyPrefix }) => keyPrefix))]
  .map((prefix) => prefix.slice("/registry/".length))
  .filter((resource) => resource !== "secrets");

/** Undefined: everything (for administrators' tools; no service uses it). */
export function permissionsOf(user: NatsUserClass): SubjectPermissions | undefined {
  switch (user) {
    case "store":
      return {
        publish: [
          "ev.>",
          "evctl.>",
          "$JS.API.INFO",
          "$JS.API.STREAM.INFO.EVLOG",
          "$JS.API.STREAM.CREATE.EVLOG",
          "$JS.API.STREAM.UPDATE.EVLOG",
          "$JS.API.STREAM.PURGE.EVLOG",
          "$JS.API.STREAM.DELETE.EVLOG",
          "$JS.API.DIRECT.GET.EVLOG",
        ],
        subscribe: ["_INBOX_store.>", "evctl.beacon", "ctl.store.>", "$SRV.>"],
      };
    case "apiserver":
      return {
        publish: [
          "$JS.API.STREAM.INFO.EVLOG",
          "$JS.API.CONSUMER.CREATE.EVLOG.*.>",
          "$JS.API.CONSUMER.DELETE.EVLOG.*",
          "$JS.FC.EVLOG.>",
          "ctl.>",
          "$SRV.>",
        ],
        subscribe: ["ev.live.>", "evctl.>", "_INBOX_apiserver.>"],
      };
    case "scheduler":
      return { publish: [], subscribe: reader(user, schedulerResources) };
    case "controller-manager":
      return { publish: [], subscribe: reader(user, controllerResources) };
    case "admin":
      return undefined;
  }
}

function reader(user: NatsUserClass, resources: readonly string[]): string[] {
  return [...liveSubjectsOf(resources), "evctl.>", `_INBOX_${user}.>`];
}
