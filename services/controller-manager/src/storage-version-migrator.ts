// Runs StorageVersionMigrations, one at a time. It sends an empty patch for every object of the resource, which makes the
// API server rewrite those that are stored in an old version or under an old encryption key. This is a loop and not a
// plan because it reads resources that no view holds. A migration that is interrupted starts again.
import {
  formatTime,
  keyOf,
  resourceId,
  resources,
  type ResourceType,
  resourceType,
  type StorageVersionMigration,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient, ApiFailure, ApiOutcome, Authority, Informer } from "@keelson/control";
import type { Clock, Scope, Telemetry } from "@keelson/ports";

export const migratorName = "storage-version-migrator";

export type MigratorWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly authority?: Authority | undefined;
  readonly migrations: Pick<Informer<StorageVersionMigration>, "get" | "list" | "onChange">;
};

const patchesAtOnce = 8;
/** How often the condition Running is updated with the number of objects that are done. */
const progressEveryMs = 10_000;
/** Delay before an interrupted migration starts again. */
const retryMs = 5_000;
/** How long a new migration waits for its resource to appear in discovery. */
const discoveryGraceMs = 10_000;

/** Runs until the scope stops. */
export async function runMigrations(world: MigratorWorld, scope: Scope): Promise<void> {
  let change = Promise.withResolvers<void>();
  scope.onStop(world.migrations.onChange(() => change.resolve()));
  scope.onStop(() => change.resolve());
  while (!scope.stopped) {
    change = Promise.withResolvers();
    const pending = world.migrations.list().filter(isPending);
    if (pending.length === 0) await change.promise;
    for (const migration of pending) {
      try {
        await migrate(world, migration, scope);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        world.telemetry.logger.log("warn", "a storage version migration was interrupted and will start again", {
          name: keyOf(migration),
          cause: error,
        });
      }
    }
    if (pending.length > 0) await scope.sleep(retryMs);
  }
}

function isPending({ metadata, status }: StorageVersionMigration): boolean {
  const hasEnded = status?.conditions?.some(
    (one) => one.status === "True" && ["Succeeded", "Failed"].includes(one.type),
  );
  return hasEnded !== true && metadata?.deletionTimestamp === undefined;
}

/** Throws AppError for a failure that may pass. */
async function migrate(world: MigratorWorld, migration: StorageVersionMigration, scope: Scope): Promise<void> {
  const { client, clock, authority } = world;
  const { group = "", resource = "" } = migration.spec?.resource ?? {};
  const id = resourceId({ group, resource });
  const type = await discover(client, group, resource);
  if (typeof type === "string") {
    const ageMs = clock.wallMs() - Date.parse(migration.metadata?.creationTimestamp ?? "");
    if (ageMs >= discoveryGraceMs) await setState(world, migration, "Failed", { message: `${id} ${type}` });
    return;
  }
  const definition = group.includes(".")
    ? settled(await client.get(resources.customresourcedefinitions, id))
    : undefined;
  // Only the names are kept, so that a large resource needs little memory.
  const listed = settled(
    await client.list(type, {
      transform: ({ metadata }) => ({ metadata: { name: metadata?.name, namespace: metadata?.namespace } }),
    }),
  );
  if (!listed.ok) return setState(world, migration, "Failed", { message: listed.status.message });
  const { items, revision } = listed.object;
  const progress = (done: number): string => `${done} of ${items.length} objects migrated`;
  await setState(world, migration, "Running", { message: progress(0), revision });
  let reportedMs = clock.monoMs();
  for (let i = 0; i < items.length; i += patchesAtOnce) {
    if (scope.stopped || world.migrations.get(keyOf(migration))?.metadata?.uid !== migration.metadata?.uid) return;
    if (clock.monoMs() - reportedMs >= progressEveryMs) {
      await setState(world, migration, "Running", { message: progress(i) });
      reportedMs = clock.monoMs();
    }
    const failures = await Promise.all(
      items.slice(i, i + patchesAtOnce).map((item) => rewrite(world, type, keyOf(item))),
    );
    const message = failures.find((failure) => failure !== undefined);
    const done = i + failures.filter((failure) => failure === undefined).length;
    if (message !== undefined) return setState(world, migration, "Failed", { message, progress: progress(done) });
  }
  if (definition?.ok === true) {
    // No object is stored in another version now, unless the definition has changed, which the precondition detects.
    const { metadata, spec } = definition.object;
    const storedVersions = spec.versions.filter(({ storage }) => storage).map(({ name }) => name);
    const patch = { metadata: { resourceVersion: metadata?.resourceVersion }, status: { storedVersions } };
    required(
      await client.patch(resources.customresourcedefinitions, id, patch, {
        type: "merge",
        subresource: "status",
        authority,
      }),
    );
  }
  await setState(world, migration, "Succeeded", {
    message: `${items.length} objects are stored in the current version and under the current key`,
    progress: progress(items.length),
  });
}

/** Why the object cannot be rewritten; undefined if it was, or is gone. */
async function rewrite(
  { client, authority }: MigratorWorld,
  type: ResourceType,
  key: string,
): Promise<string | undefined> {
  const patched = settled(await client.patch(type, key, {}, { type: "merge", authority }));
  return patched.ok || patched.status.code === 404 ? undefined : `failed to rewrite ${key}: ${patched.status.message}`;
}

type Versions = { readonly versions: readonly { readonly version: string }[] };
type Served = {
  readonly name: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
};

/** The resource at the most preferred version that serves it, or why it cannot be migrated. */
async function discover(client: ApiClient, group: string, resource: string): Promise<ResourceType | string> {
  const root = group === "" ? "/api" : `/apis/${group}`;
  const found =
    group === "" ? { ok: true, object: { versions: [{ version: "v1" }] } } : settled(await client.read(root));
  for (const { version } of "object" in found ? (found.object as Versions).versions : []) {
    const list = required(await client.read(`${root}/${version}`)) as { readonly resources: readonly Served[] };
    const served = list.resources.find(({ name }) => name === resource);
    if (served === undefined) continue;
    if (!served.verbs.includes("list") || !served.verbs.includes("patch")) return "cannot be listed and patched";
    return resourceType(group, version, resource, served.kind, served.namespaced);
  }
  return "does not exist in discovery";
}

const reasons = { Running: "InProgress", Succeeded: "Succeeded", Failed: "Failed" } as const;

type StateDetails = {
  readonly message: string;
  readonly revision?: number;
  /** The last message of the condition Running, when the migration ends. */
  readonly progress?: string;
};

async function setState(
  { client, clock, authority }: MigratorWorld,
  migration: StorageVersionMigration,
  state: keyof typeof reasons,
  { message, revision, progress = "" }: StateDetails,
): Promise<void> {
  const type = resources.storageversionmigrations;
  const current = required(await client.get(type, keyOf(migration)));
  if (current.metadata?.uid !== migration.metadata?.uid || !isPending(current))
    throw interrupted("the migration has changed");
  const continued = current.status?.conditions?.find((one) => one.type === state && one.status === "True");
  const lastTransitionTime = continued?.lastTransitionTime ?? formatTime(clock.wallMs());
  const reason = `StorageVersionMigration${reasons[state]}`;
  const condition = { type: state, status: "True", reason, message, lastTransitionTime };
  const stopped = { ...condition, type: "Running", status: "False", message: progress };
  const resourceVersion = current.status?.resourceVersion ?? String(revision ?? current.metadata?.resourceVersion);
  const status = { conditions: state === "Running" ? [condition] : [stopped, condition], resourceVersion };
  required(await client.update(type, { ...current, status }, { subresource: "status", authority }));
}

/** The outcome, unless it is a failure that may pass. */
function settled<T>(outcome: ApiOutcome<T>): ApiOutcome<T> {
  if (!outcome.ok && isTransient(outcome.status)) throw interrupted(outcome.status.message);
  return outcome;
}

function required<T>(outcome: ApiOutcome<T>): T {
  if (!outcome.ok) throw interrupted(outcome.status.message);
  return outcome.object;
}

function isTransient({ code }: ApiFailure): boolean {
  return code >= 500 || [401, 409, 410, 429].includes(code);
}

function interrupted(message: string): AppError {
  return new AppError("migration.interrupted", message, { retryable: true });
}
