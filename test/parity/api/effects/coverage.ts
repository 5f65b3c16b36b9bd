// Finds what upstream or our server offers, and no recorded step compares.
import { nameOf } from "../fixtures.ts";
import { readRecordings } from "./recording.ts";
import { loadSubjects } from "./subjects.ts";
import { upstreamNameOf } from "./suite.ts";
import type { Operation, Surface } from "./surface.ts";
import { stepNameOf, variantsOf } from "./variants.ts";

/** Throws if upstream has a parameter, field or subresource without values to try. */
export function uncompared(upstream: Surface, ours: Surface): string[] {
  const subjects = loadSubjects();
  const recordings = readRecordings(subjects.map(({ kind }) => nameOf(kind)));
  const perSubject = subjects.flatMap((subject) => {
    const theirs = upstream.get(upstreamNameOf(subject)) ?? [];
    const compared = new Set(theirs.flatMap(partsOf));
    const onlyOurs = (ours.get(subject.name) ?? []).flatMap(partsOf).filter((part) => !compared.has(part));
    const steps = theirs.flatMap((operation) =>
      variantsOf(subject.kind, operation).map((each) => stepNameOf(operation, each)),
    );
    const notRecorded = steps.filter((step) => recordings.get(nameOf(subject.kind))?.has(step) !== true);
    return [
      ...onlyOurs.map((part) => `only ours: ${subject.name} ${part}`),
      ...notRecorded.map((step) => `not recorded: ${subject.name} ${step}`),
    ];
  });
  const known = new Set(subjects.flatMap((subject) => [subject.name, upstreamNameOf(subject)]));
  const resources = new Set([...upstream.keys(), ...ours.keys()]);
  return [...perSubject, ...[...resources].filter((name) => !known.has(name)).map((name) => `no objects: ${name}`)];
}

function partsOf({ method, path, parameters, fields }: Operation): string[] {
  const parts = ["", ...parameters.map((name) => ` ?${name}`), ...fields.map((name) => ` ${name}`)];
  return parts.map((part) => `${method} ${path}${part}`);
}
