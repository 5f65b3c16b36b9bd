// Draws the commands of a twin run. They depend on the seed alone, so both clusters get the same ones.
import { listAt, textAt } from "@keelson/api";
import { createPrng, type Prng } from "@keelson/base";
import {
  type Application,
  applicationKinds,
  collectionOf,
  manifest,
  manifestsOf,
  namespace,
  pathOf,
  randomApplication,
  randomSettings,
  type Settings,
} from "./applications.ts";
import {
  type Client,
  clientSideApply,
  helmUninstall,
  helmUpgrade,
  mergePatch,
  remove,
  serverSideApply,
} from "./tools.ts";

export type Command = {
  /** What the totals count it as. */
  readonly type: string;
  readonly text: string;
  readonly isHelm?: boolean;
  readonly run: (client: Client) => Promise<unknown>;
};

export type Script = {
  readonly hasWidgets: boolean;
  readonly hasSnapshots?: boolean;
  readonly earlier: readonly Command[];
  /** Only the cluster with the extra command runs these before it, and the undo of that must take them back too. */
  readonly prelude?: readonly Command[];
  /** Only that cluster runs these after it. They change no object that is compared. */
  readonly aftermath?: readonly Command[];
  /** The undo must be forced, because an operator has reacted to the extra command. */
  readonly needsForce?: boolean;
  /** Only one cluster runs this, and undoes it after the later commands. */
  readonly extra: Command;
  readonly later: readonly Command[];
  /** Deployments after the undo. */
  readonly next: readonly Command[];
  /** `undo namespace/shop --to` instead of `undo REVISION`. */
  readonly returnsToTime: boolean;
  readonly isForced: boolean;
  /** Helm's writes share a session, as over HTTP/2. */
  readonly helmHasSession: boolean;
};

export const definitionPath = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com";

export function scriptOf(seed: number): Script {
  const prng = createPrng(`twins ${seed}`);
  const names = new Set([
    prng.pick([...applicationKinds, "db", "db"] as const),
    prng.pick(["config", "config", "widget", "files"] as const),
  ]);
  const author = new Author(
    prng,
    [...names].map((name) => randomApplication(prng, name)),
  );
  const times = (count: number, draw: () => Command): Command[] => Array.from({ length: count }, draw);
  const deployed = author.applications.filter(() => prng.chance(0.85)).map((one) => author.deploy(one));
  const owners = author.applications.filter(({ name }) => /^(?:widget|config)$/.test(name) && prng.chance(0.6));
  const earlier = [
    ...deployed,
    ...owners.map((one) => author.addDependent(one)),
    ...times(prng.below(3), () => author.command(prng.pick(author.applications), { deletes: 0.1 })),
  ];
  const target = prng.pick([
    ...author.applications,
    ...author.applications.slice(0, 1),
    ...author.applications.slice(0, 1),
  ]);
  const extra = author.forgetting(() => author.command(target, { deletes: target.name === "batch" ? 0.75 : 0.4 }));
  // Most commands fail on a deleted object, and a deployment mostly overwrites the extra command: neither shows much.
  const isAllGone = extra.type === "delete namespace" || (isDeletion(extra) && author.applications.length === 1);
  const later = times(isAllGone ? 0 : prng.pick([0, 0, 1, 2]), () => {
    const others = author.applications.filter((one) => one !== target);
    const application = prng.pick(isDeletion(extra) && others.length > 0 ? others : author.applications);
    return author.command(application, { deletes: 0.1, deploys: application === target ? 0.1 : 0.4 });
  });
  return {
    hasWidgets: names.has("widget"),
    earlier,
    extra,
    later,
    next: author.applications.map((one) => author.deploy(one)),
    returnsToTime: later.length === 0 && extra.type !== "delete definition" && prng.chance(0.25),
    isForced: prng.chance(0.5),
    helmHasSession: prng.chance(0.5),
  };
}

export function isDeletion({ type }: Command): boolean {
  return /^(?:delete|helm uninstall)/.test(type);
}

class Author {
  readonly applications: readonly Application[];
  readonly #prng: Prng;
  /** What is in the application's repository. */
  #settings = new Map<Application, Settings>();
  #version = 0;

  constructor(prng: Prng, applications: readonly Application[]) {
    this.#prng = prng;
    this.applications = applications;
  }

  /** Draws a command that leaves no trace in the repository. */
  forgetting(draw: () => Command): Command {
    const settings = new Map(this.#settings);
    const command = draw();
    this.#settings = settings;
    return command;
  }

  command(
    application: Application,
    { deletes, deploys = 0.4 }: { readonly deletes: number; readonly deploys?: number },
  ): Command {
    const settings = this.#settings.get(application);
    if (settings === undefined) return this.deploy(application);
    if (this.#prng.chance(deletes)) return this.#deletion(application, settings, { isWide: deletes > 0.2 });
    return this.#prng.chance(deploys) ? this.deploy(application) : this.#edit(application, settings);
  }

  deploy(application: Application): Command {
    const { name, tool, hasHook } = application;
    const settings = randomSettings(this.#prng, ++this.#version, this.#settings.get(application));
    this.#settings.set(application, settings);
    const objects = manifestsOf(application, settings);
    const run = async (client: Client): Promise<void> => {
      if (tool === "helm") await helmUpgrade(client, name, { objects, hasHook });
      for (const object of tool === "helm" ? [] : objects)
        await (tool === "client-side"
          ? clientSideApply(client, object)
          : serverSideApply(client, object, "fieldManager=ci"));
    };
    return {
      type: `deploy ${tool}`,
      text: JSON.stringify({ ...application, ...settings }),
      isHelm: tool === "helm",
      run,
    };
  }

  addDependent({ name }: Application): Command {
    const [path, password] = [
      `${collectionOf(name === "widget" ? "Widget" : "ConfigMap")}/${name}`,
      `v${++this.#version}`,
    ];
    return { type: "add dependent", text: name, run: (client) => addDependent(client, path, password) };
  }

  #edit(application: Application, settings: Settings): Command {
    const prng = this.#prng;
    const [main] = manifestsOf(application, settings);
    const [path, value, key] = [pathOf(main), `v${++this.#version}`, prng.pick(["a", "b", "x"])];
    const edit = (type: string, detail: unknown, run: Command["run"]): Command => ({
      type,
      text: `${main.metadata.name} ${JSON.stringify(detail)}`,
      run,
    });
    const patch = (body: Parameters<typeof mergePatch>[2]): Command =>
      edit("patch", body, (client) => mergePatch(client, `${path}?fieldManager=kubectl-patch`, body));
    const labels = { [key]: settings.keys.includes(key) && prng.chance(0.5) ? null : value };
    const manager = `fieldManager=${prng.pick(["team", "policy"])}&force=true`;
    const shared = manifest(main.kind, main.metadata.name, {}, { labels: { app: application.name, [key]: value } });
    const choices = [
      patch({ metadata: { labels } }),
      edit("apply by another manager", [manager, key], (client) => serverSideApply(client, shared, manager)),
    ];
    if (main.kind === "Deployment" || main.kind === "StatefulSet") {
      const spec = { replicas: prng.pick([0, 1, 2, 3, 3].filter((count) => count !== settings.replicas)) };
      const scale = edit("scale", spec, (client) => mergePatch(client, `${path}/scale`, { spec }));
      choices.push(
        scale,
        scale,
        scale,
        scale,
        patch({ spec: { template: { metadata: { annotations: { restarted: value } } } } }),
      );
    }
    if (main.kind === "Widget" || main.kind === "ConfigMap") choices.push(this.addDependent(application));
    return prng.pick(choices);
  }

  #deletion(application: Application, settings: Settings, { isWide }: { readonly isWide: boolean }): Command {
    const prng = this.#prng;
    const { name, tool } = application;
    const objects = manifestsOf(application, settings);
    const cascade = prng.pick(["Background", "Foreground", "Orphan"]);
    const deleting = (type: string, paths: readonly string[], policy?: string): Command => ({
      type: `delete ${type}`,
      text: paths.join(" "),
      run: async (client) => {
        for (const path of paths) await remove(client, path, policy);
      },
    });
    const choices = [
      deleting(cascade, [pathOf(objects[0])], cascade),
      deleting(cascade, [pathOf(prng.pick(objects))], cascade),
      tool === "helm"
        ? { type: "helm uninstall", text: name, isHelm: true, run: (client: Client) => helmUninstall(client, name) }
        : deleting("application", objects.map(pathOf)),
    ];
    if (isWide) choices.push(deleting("namespace", [`/api/v1/namespaces/${namespace}`]));
    if (isWide && name === "widget") choices.push(...[1, 2].map(() => deleting("definition", [definitionPath])));
    if (isWide && (name === "db" || name === "files"))
      choices.push(
        deleting("claim", [`${collectionOf("PersistentVolumeClaim")}/${name === "db" ? "data-db-0" : name}`]),
      );
    if (name === "db") choices.push(deleting("pod", [`${collectionOf("Pod")}/db-0`]));
    return prng.pick(choices);
  }
}

/** As an operator does that keeps a generated password: it creates the Secret once, and makes its object an owner. */
async function addDependent(client: Client, ownerPath: string, password: string): Promise<void> {
  const { code, body } = await client.send("GET", ownerPath);
  if (code !== 200) return;
  const secret = manifest("Secret", "password", { data: { password: btoa(password) } });
  const live = await client.send("GET", pathOf(secret));
  const present = listAt(live.body, "metadata", "ownerReferences");
  const [name, uid] = [textAt(body, "metadata", "name"), textAt(body, "metadata", "uid")];
  if (present.some((one) => textAt(one, "uid") === uid)) return;
  const owner = { apiVersion: textAt(body, "apiVersion"), kind: textAt(body, "kind"), name, uid };
  const metadata = { ...secret.metadata, ownerReferences: [...present, { ...owner, blockOwnerDeletion: true }] };
  if (live.code === 200) await mergePatch(client, `${pathOf(secret)}?fieldManager=operator`, { metadata });
  else await serverSideApply(client, { ...secret, metadata }, "fieldManager=operator");
}
