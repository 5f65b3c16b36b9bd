// Ensures that upstream's default FlowSchemas and priority levels exist, and maintains each FlowSchema's Dangling
// condition.
import { AppError, messageOf } from "@keelson/base";
import { defaultFlowSchemas, defaultPriorityLevels, schemaOf } from "@keelson/fairness";
import { formatTime, internalError, type KubeObject, objectsAt, stringAt } from "@keelson/api";
import type { Scope } from "@keelson/ports";
import { withField } from "@keelson/rest";
import { flowStatusEveryMs } from "../limits.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import { ensure, systemCause, type SystemWriteParts } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";

export type FlowControlParts = SystemWriteParts & {
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock" | "telemetry">;
};

const levels = "/registry/prioritylevelconfigurations/";
const schemas = "/registry/flowschemas/";

/** Runs until the scope stops. */
export async function runFlowControlController(parts: FlowControlParts, scope: Scope): Promise<void> {
  while (!scope.stopped) {
    try {
      await reconcileOnce(parts);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      const { logger } = parts.world.telemetry;
      logger.log("warn", "failed to reconcile the API Priority and Fairness configuration", {
        cause: messageOf(error),
      });
    }
    await scope.sleep(flowStatusEveryMs);
  }
}

export async function reconcileOnce(parts: FlowControlParts): Promise<void> {
  const { objects } = parts;
  const isNew = objects.cached(`${levels}exempt`) === undefined;
  // Only the two mandatory objects are recreated after deletion.
  const wanted = ({ metadata }: KubeObject): boolean => isNew || /^(exempt|catch-all)$/.test(metadata.name ?? "");
  for (const [prefix, defaults] of [
    [levels, defaultPriorityLevels],
    [schemas, defaultFlowSchemas],
  ] as const) {
    const missing = defaults.filter(wanted);
    await Promise.all(
      missing.map((object) => {
        const metadata = { ...object.metadata, generation: 1 };
        return ensure(parts, `${prefix}${object.metadata.name ?? ""}`, { ...object, metadata, status: {} });
      }),
    );
  }
  for (const schema of objects.cachedBelow(schemas)) await updateDanglingCondition(parts, schema);
}

async function updateDanglingCondition(parts: FlowControlParts, schema: KubeObject): Promise<void> {
  const { level, name } = schemaOf(schema);
  const isThere = parts.objects.cached(`${levels}${level}`) !== undefined;
  const what = `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(level)}`;
  const condition = {
    type: "Dangling",
    status: isThere ? "False" : "True",
    lastTransitionTime: formatTime(parts.world.clock.wallMs()),
    reason: isThere ? "Found" : "NotFound",
    message: `${what} ${isThere ? "and it exists" : "but there is no such object"}`,
  };
  const said = (object: KubeObject): boolean =>
    objectsAt(object, "status", "conditions").some(
      (known) => known["type"] === "Dangling" && stringAt(known, "message") === condition.message,
    );
  if (said(schema)) return;
  await parts.objects.modify(
    `${schemas}${name}`,
    {
      cause: systemCause,
      dryRun: false,
      missing: () => internalError("the FlowSchema was deleted"),
      exhausted: () => internalError("the FlowSchema keeps being modified"),
    },
    ({ object }): Modification => {
      if (said(object)) return { kind: "keep" };
      const others = objectsAt(object, "status", "conditions").filter(({ type }) => type !== "Dangling");
      return { kind: "write", object: withField(object, "status", { conditions: [...others, condition] }) };
    },
  );
}
