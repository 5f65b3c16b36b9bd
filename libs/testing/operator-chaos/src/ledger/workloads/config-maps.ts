// Workloads of single writes. Each defeats one way to guess the outcome of a write whose response was lost.
import { type JsonObject, resources, textAt } from "@keelson/api";
import type { Workload } from "./workload.ts";

const { configmaps } = resources;

/** Increments by GET and PUT. Competing writers send equal bytes, so the stored value does not say who has won. */
export const counter: Workload = {
  prepare: (writer) => writer.ensure(configmaps, { metadata: { name: "counter" }, data: { count: "0" } }),
  step: async (writer) => {
    const read = await writer.get(configmaps, "counter");
    if (read === undefined) return;
    const body = { ...read, data: { count: String(storedCount(read) + 1) } };
    await writer.send({ method: "PUT", type: configmaps, suffix: "/counter", body });
  },
  violationBy: ({ before, object }) =>
    before === undefined || storedCount(object) === storedCount(before) + 1
      ? undefined
      : `the counter went from ${storedCount(before)} to ${storedCount(object)}`,
};

function storedCount(object: JsonObject | undefined): number {
  return Number(textAt(object, "data", "count"));
}

const exchangeValues = [
  { op: "move", from: "/data/left", path: "/data/spare" },
  { op: "move", from: "/data/right", path: "/data/left" },
  { op: "move", from: "/data/spare", path: "/data/right" },
];

/** A JSON patch that undoes itself when it is repeated, and merge patches whose few values come back. */
export const patches: Workload = {
  prepare: (writer) => writer.ensure(configmaps, { metadata: { name: "patches" }, data: { left: "a", right: "b" } }),
  step: (writer) => {
    if (writer.prng.chance(0.4)) return writer.jsonPatch(configmaps, "patches", exchangeValues);
    const colour = writer.prng.pick(["red", "green", "blue"]);
    const isSet = (object: JsonObject): boolean => textAt(object, "data", "colour") === colour;
    return writer.mergePatch(configmaps, "patches", { patch: { data: { colour } }, isSet });
  },
};

/** Removes finalizers by their position, so a repeated patch removes another writer's. */
export const finalizers: Workload = {
  // The first finalizer stays, because a patch cannot append to a list that is absent.
  prepare: (writer) =>
    writer.ensure(configmaps, { metadata: { name: "finalizers", finalizers: ["keelson.io/ledger"] } }),
  step: (writer) =>
    writer.jsonPatch(configmaps, "finalizers", [
      writer.prng.chance(0.48)
        ? { op: "add", path: "/metadata/finalizers/-", value: `keelson.io/ledger-${writer.prng.u32()}` }
        : { op: "remove", path: "/metadata/finalizers/1" },
    ]),
};

/** Creates and deletes two names over and over, so a repeated delete meets a successor, often with another label. */
export const reused: Workload = {
  step: (writer) => {
    const { prng } = writer;
    const name = `reused-${prng.below(2)}`;
    const side = prng.pick(["left", "right"]);
    if (prng.chance(0.55)) return writer.create(configmaps, { metadata: { name, labels: { side } } });
    if (prng.chance(0.6)) return writer.delete(configmaps, name);
    const selects = (object: JsonObject): boolean => textAt(object, "metadata", "labels", "side") === side;
    const suffix = `?labelSelector=side%3D${side}`;
    return writer.send({ method: "DELETE", type: configmaps, suffix, effect: { kind: "delete-collection", selects } });
  },
};

/** Creates with `generateName`, where no conflict stops a second attempt. */
export const generated: Workload = {
  step: async (writer) => {
    const { outcome, response } = await writer.create(configmaps, { metadata: { generateName: "generated-" } });
    if (outcome === "accepted") await writer.delete(configmaps, textAt(response, "metadata", "name"));
  },
};
