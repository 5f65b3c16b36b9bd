// Caveats about the change's own writes: those that the cluster was not asked about, and those that the copy cannot hold.
import { builtinKinds, conform } from "@keelson/api";
import type { Write } from "../cluster/dry-runs.ts";
import { refOf } from "../names.ts";
import type { Caveat } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { nameOf } from "../wording.ts";
import { about, notKnown, when } from "./caveat-phrases.ts";
import { webhooksAbout } from "./webhooks.ts";

/** Returns the caveats about the writes of a simulation. */
export function unaskedWrites({ simulation }: { readonly simulation: Simulation }): readonly Caveat[] {
  const named = simulation.replayed.map((one) => ({
    ...one,
    name: nameOf(refOf(one.write.type, { metadata: one.write })),
  }));
  const unknownFields = named.flatMap(({ write: { type, wanted }, result, name }) => {
    const definition = builtinKinds.byResource(type.group, type.version, type.resource)?.definition;
    const conformed = result === "done" && wanted && definition ? conform(wanted, definition) : undefined;
    return conformed?.ok === true ? conformed.unknown.map((field) => `${field} of ${name}`) : [];
  });
  const dependent = named.filter(({ result }) => result === "done-without-webhooks");
  const forbidden = named.filter(({ write, result }) => write.forbidden === "dry-run" && result === "done");
  const unread = named.filter(({ write }) => write.forbidden === "read");
  const guarded = [...dependent, ...forbidden].filter(({ write }) => mayBeRejected(simulation, write));
  const namesOf = (some: typeof named): readonly string[] => some.map(({ name }) => name);
  // An object of a new kind is not known, like every custom resource, but nothing essential is missing.
  return [
    ...named.flatMap((one) =>
      one.result === "not-simulated" && !unread.includes(one) && one.write.isNewKind !== true
        ? when(true, "incomplete", `What follows from ${one.name} is unknown: ${one.message}.`)
        : [],
    ),
    ...about(unknownFields, "incomplete", "This release of Keelson does not know these fields"),
    ...about(
      namesOf(dependent),
      "webhook",
      "These depend on an earlier object of the change, so neither the cluster nor its webhooks could check them",
    ),
    ...about(
      namesOf(forbidden),
      "webhook",
      "You may not write these, so the cluster made no dry run, and only the copy checked them",
    ),
    ...notKnown(
      about(namesOf(unread), "unlisted", "You may not read these, so what the change does to them is not known"),
    ),
    ...notKnown(about(namesOf(guarded), "webhook", "A webhook that was not asked may change or reject these")),
  ];
}

function mayBeRejected({ before, scenario }: Simulation, { type, live, wanted }: Write): boolean {
  if ([...scenario.snapshot.unlisted.keys()].some((id) => id.includes("webhookconfigurations."))) return true;
  const operation = wanted === undefined ? "DELETE" : live === undefined ? "CREATE" : "UPDATE";
  return webhooksAbout(before.state, { type, operation }, [wanted ?? live ?? { metadata: {} }]).length > 0;
}
