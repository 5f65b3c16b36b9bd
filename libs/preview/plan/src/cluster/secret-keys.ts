// Finds out which keys the Secrets have that pods need. A list of metadata names the keys in its managed fields, so a Secret is
// read only if a pod needs a key that is not among those. Its values are dropped on arrival.
import { type JsonObject, keyOf, type KubeObject, objectKey, resources } from "@keelson/api";
import { inParallel, objectPath } from "@keelson/control";
import { satisfies, startNeedsOf, templatePathOf } from "@keelson/findings";
import { withField } from "@keelson/history";
import { templateOf } from "../grading/moment.ts";
import { secretReadsMax } from "../limits.ts";
import { reduced } from "./reduce.ts";
import type { Send } from "./requests.ts";
import { readPath } from "./retries.ts";
import type { Scenario } from "./scenario.ts";

/** Completes the Secrets of the scenario's snapshot. One that may lack a key and cannot be read loses its `data`, which means "not known". */
export async function readSecretKeys(send: Send, { snapshot, writes }: Scenario): Promise<void> {
  const secrets = snapshot.collections.get("secrets")?.objects ?? new Map<string, KubeObject>();
  const written = new Set<string>();
  for (const { type, live } of writes) {
    if (type.kind !== "Secret" || live?.kind !== "Secret") continue;
    secrets.set(keyOf(live), reduced(resources.secrets, live));
    written.add(keyOf(live));
  }
  if (secrets.size === 0) return;
  const pods = [
    ...writes.flatMap(({ type, wanted }) => (wanted && templatePathOf(type) ? templateOf(type, wanted) : [])),
    ...[...snapshot.collections.values()].flatMap(({ type, objects }) =>
      templatePathOf(type) ? [...objects.values()].map((object) => templateOf(type, object)) : [],
    ),
  ];
  const doubtful = pods
    .flatMap((pod) => startNeedsOf(pod as JsonObject))
    .filter(({ ref, key }) => ref.resource === "secrets" && key !== "")
    .flatMap(({ ref, key }) => {
      const id = objectKey(ref.namespace, ref.name);
      return secrets.has(id) && !written.has(id) && !satisfies(secrets.get(id) as JsonObject, key) ? id : [];
    });
  const ids = [...new Set(doubtful)];
  for (const id of ids) secrets.set(id, withField(secrets.get(id) as JsonObject, ["data"], undefined) as KubeObject);
  await inParallel(ids.slice(0, secretReadsMax), async (id) => {
    const { code, body } = await readPath(send, objectPath(resources.secrets, id));
    if (code === 200) secrets.set(id, reduced(resources.secrets, body as KubeObject));
  });
}
