// Extra commands whose undo involves something outside the API, or an object that was replaced. Each happens to an
// application of its own, `api`, which has a claim, a snapshot of that, and two Secrets in its environment.
import { type JsonObject, listAt, textAt } from "@keelson/api";
import { createPrng, type Prng } from "@keelson/base";
import { withField } from "@keelson/history";
import { claimSpec, collectionOf, type Manifest, manifest, pathOf, podTemplate } from "./applications.ts";
import { generatedSecret } from "./operators.ts";
import type { Command, Script } from "./script.ts";
import { type Client, mergePatch, remove } from "./tools.ts";

/** The kinds of accident. */
export const accidents = [
  "delete a claim in use",
  "delete a snapshot",
  "delete, then create with a mistake",
  "replace with an immutable change",
  "delete a generated Secret",
  "change a Secret that pods read",
] as const;

/** One of `accidents`. */
export type Accident = (typeof accidents)[number];

type Api = {
  readonly workload: Manifest;
  readonly claim: Manifest;
  readonly key: Manifest;
  readonly snapshot: Manifest;
};

/** Returns the script with the application `api` in it, and with the accident as its extra command. */
export function withAccident(script: Script, accident: Accident, seed: number): Script {
  const prng = createPrng(`accident ${seed}`);
  const api = apiOf(prng);
  const generated = manifest("Secret", generatedSecret, { data: { key: btoa("generated 0") } });
  const install = async (client: Client): Promise<void> => {
    for (const object of [api.key, generated, api.claim, api.workload, api.snapshot]) await create(client, object);
  };
  const setup = {
    type: "deploy api",
    text: JSON.stringify([api.workload.kind, api.claim["spec"], api.snapshot["spec"]]),
    run: install,
  };
  return { ...script, hasSnapshots: true, earlier: [...script.earlier, setup], ...commandsOf(accident, api, prng) };
}

function apiOf(prng: Prng): Api {
  const envFrom = ["api-key", generatedSecret].map((name) => ({ secretRef: { name } }));
  const volumes = [{ name: "vault", persistentVolumeClaim: { claimName: "vault" } }];
  const template = podTemplate("api", { image: "api:1", envFrom }, { volumes });
  const spec = { replicas: 1 + prng.below(2), selector: { matchLabels: { app: "api" } }, template };
  const source = { persistentVolumeClaimName: "vault" };
  return {
    workload: manifest(prng.pick(["Deployment", "StatefulSet"]), "api", { spec }),
    claim: manifest("PersistentVolumeClaim", "vault", {
      spec: claimSpec({ storageClass: prng.pick(["erased", "erased", "retained", "kept"]) }),
    }),
    key: manifest("Secret", "api-key", { data: { key: btoa("right") } }),
    // The class is named after its deletion policy.
    snapshot: manifest("VolumeSnapshot", "vault", {
      spec: { source, volumeSnapshotClassName: prng.pick(["Retain", "Retain", "Delete"]) },
    }),
  };
}

function commandsOf(accident: Accident, api: Api, prng: Prng): Pick<Script, "extra"> & Partial<Script> {
  const command = (text: string, run: Command["run"]): Command => ({ type: accident, text, run });
  const deletion = (path: string): Command => command(path, (client) => remove(client, path));
  const restart = prng.chance(0.7) ? [command("restart a pod", restartPod)] : [];
  const changed = (path: readonly string[], value: JsonObject | string): Manifest =>
    withField(api.workload, path, value) as Manifest;
  switch (accident) {
    case "delete a claim in use":
      return { extra: deletion(pathOf(api.claim)) };
    case "delete a snapshot":
      return { extra: deletion(pathOf(api.snapshot)) };
    case "delete, then create with a mistake": {
      const [original, mistaken] = prng.pick([
        [api.workload, changed(["spec", "template", "spec", "hostname"], "wrong")],
        [api.workload, withOtherSelector(api.workload)],
        [api.key, { ...api.key, data: { key: btoa("wrong") }, type: prng.pick(["Opaque", "example.com/other"]) }],
      ] as const);
      const extra = command(JSON.stringify(mistaken), (client) => create(client, mistaken));
      return { prelude: [deletion(pathOf(original))], extra };
    }
    case "replace with an immutable change": {
      const keepsPods = api.workload.kind === "StatefulSet" && prng.chance(0.5);
      const replacement = keepsPods
        ? changed(["spec", "podManagementPolicy"], "Parallel")
        : withOtherSelector(api.workload);
      const replace = async (client: Client): Promise<void> => {
        await remove(client, pathOf(replacement), keepsPods ? "Orphan" : "Background");
        await client.settle();
        await create(client, replacement);
      };
      return { extra: command(JSON.stringify(replacement), replace) };
    }
    case "delete a generated Secret":
      return { extra: deletion(`${collectionOf("Secret")}/${generatedSecret}`), aftermath: restart, needsForce: true };
    case "change a Secret that pods read": {
      const rotate = (client: Client): Promise<unknown> =>
        mergePatch(client, pathOf(api.key), { data: { key: btoa("wrong") } });
      return { extra: command("api-key", rotate), aftermath: restart };
    }
  }
}

function withOtherSelector(workload: Manifest): Manifest {
  const labels = { app: "api", tier: "wrong" };
  const relabelled = withField(workload, ["spec", "template", "metadata", "labels"], labels);
  return withField(relabelled, ["spec", "selector", "matchLabels"], labels) as Manifest;
}

async function create(client: Client, object: Manifest): Promise<void> {
  const { code, body } = await client.send("POST", collectionOf(object.kind), { body: object });
  if (code >= 300) throw new Error(`cannot create ${pathOf(object)}: ${textAt(body, "message")}`);
}

async function restartPod(client: Client): Promise<void> {
  const { body } = await client.send("GET", `${collectionOf("Pod")}?labelSelector=app=api`);
  await remove(client, `${collectionOf("Pod")}/${textAt(listAt(body, "items")[0], "metadata", "name")}`);
}
