// Changes whose effect comes only with something that is not simulated: a restart, a resumed rollout, a schedule.
import { fieldAt, type JsonObject, type Pod, resources, stringAt } from "@keelson/api";
import { isActive } from "@keelson/controllers";
import { startNeedsOf } from "@keelson/findings";
import { refOf } from "../names.ts";
import type { Caveat, ObjectRef } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { nameOf } from "../wording.ts";
import { about } from "./caveat-phrases.ts";
import type { Appearance } from "./objects.ts";
import { workloadOf } from "./workloads.ts";

type Facts = { readonly simulation: Simulation; readonly appeared: readonly Appearance[] };

export function laterEffects({ simulation, appeared }: Facts): readonly Caveat[] {
  const deleted = appeared.flatMap(({ type, object, action }) => (action === "deleted" ? [refOf(type, object)] : []));
  const written = simulation.replayed.flatMap(({ write: { type, live, wanted }, result }) =>
    result.startsWith("done") && wanted ? [{ ref: refOf(type, wanted), wanted, isUpdate: live !== undefined }] : [],
  );
  const updated = written.filter(({ isUpdate }) => isUpdate);
  const held = updated.filter(
    ({ wanted }) =>
      fieldAt(wanted, "spec", "paused") === true || stringAt(wanted, "spec", "updateStrategy", "type") === "OnDelete",
  );
  const cronJobs = written.filter(({ ref }) => ref.resource === "cronjobs.batch");
  return [
    ...about(
      usersOf(
        simulation,
        updated.map(({ ref }) => ref),
      ),
      "later",
      "These use a changed ConfigMap or Secret, and are not restarted for it",
    ),
    ...about(
      held.map(({ ref }) => nameOf(ref)),
      "later",
      "These are paused or update only on deletion, so a new template takes effect later",
    ),
    ...about(
      cronJobs.map(({ ref }) => nameOf(ref)),
      "later",
      "The future Jobs of these were not run",
    ),
    ...about(
      deleted.filter(({ resource }) => resource === "nodes").map(({ name }) => name),
      "later",
      "The kubelets of these nodes are assumed not to register again",
    ),
  ];
}

/** The workloads with a pod that outlives the change and needs one of these ConfigMaps and Secrets. */
function usersOf(simulation: Simulation, objects: readonly ObjectRef[]): readonly string[] {
  const used = objects.filter(({ resource }) => resource === "configmaps" || resource === "secrets");
  if (used.length === 0) return [];
  const earlier = simulation.before.state.of(resources.pods);
  const isUser = (pod: Pod): boolean =>
    startNeedsOf(pod as JsonObject).some(({ ref }) =>
      used.some((one) => one.resource === ref.resource && one.namespace === ref.namespace && one.name === ref.name),
    );
  return [...simulation.after.state.of(resources.pods)]
    .filter(([key, pod]) => earlier.get(key)?.metadata.uid === pod.metadata.uid && isActive(pod) && isUser(pod))
    .map(([, pod]) => nameOf(workloadOf(simulation, resources.pods, pod)));
}
