// LimitRanges of every type with every constraint, against the lives of pods and claims.
import { definition, type JsonObject } from "@keelson/api";
import { must } from "@keelson/base";
import { changed } from "../../sequences/objects.ts";
import { claimLives, createClasses, observeLife, podLives } from "../lives.ts";
import type { Scenario } from "../observer.ts";

const amounts = (cpu: number): JsonObject => ({ cpu: `${cpu}`, memory: `${cpu}Gi` });
const special = { "ephemeral-storage": "512Mi", "example.com/gpu": "1" };

/** By the field of a LimitRange's item, and its type. A field that is not here fails the scenarios. */
const constraints: Readonly<Record<string, Readonly<Record<string, JsonObject>>>> = {
  default: { Container: { ...amounts(3), ...special } },
  defaultRequest: { Container: amounts(1) },
  max: { Container: { ...amounts(6), ...special }, Pod: amounts(6), PersistentVolumeClaim: { storage: "4Gi" } },
  maxLimitRequestRatio: { Container: { cpu: "1500m", memory: "2" }, Pod: { cpu: "2", memory: "2" } },
  min: { Container: amounts(2), Pod: amounts(2), PersistentVolumeClaim: { storage: "2Gi" } },
};

export function limitRangeScenarios(): Record<string, Scenario> {
  const fields = [...(definition("core.v1.LimitRangeItem").fields?.keys() ?? [])].filter((field) => field !== "type");
  const entries = fields.flatMap((field) =>
    Object.entries(must(constraints[field], `the constraint ${field} has values`)).map(([type, values]) => [
      `limit-range-${type}-${field}`.toLowerCase(),
      scenarioOf({ type, [field]: values }),
    ]),
  );
  return Object.fromEntries(entries) as Record<string, Scenario>;
}

function scenarioOf(limit: JsonObject): Scenario {
  return async (observer) => {
    const { namespace } = observer;
    const head = { apiVersion: "v1", kind: "LimitRange" };
    await createClasses(observer);
    await observer.create({ ...head, metadata: { name: "range" }, spec: { limits: [limit] } });
    const isForClaims = limit["type"] === "PersistentVolumeClaim";
    for (const [name, life] of Object.entries(isForClaims ? claimLives : podLives)) {
      await observeLife(observer, name, { ...life, namespace, hasMessage: true });
      await observer.remove(changed(life.object, { "metadata.name": "a" }));
    }
  };
}
