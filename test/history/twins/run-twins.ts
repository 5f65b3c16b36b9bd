// One twin run: the same commands on two clusters, of which one also runs an extra command and undoes it.
import { fieldAt, isTerminating, jsonEqual, type JsonObject, localPath, objectAt, textAt } from "@keelson/api";
import { applyUndo, type Change, lossId, type UndoPlan } from "@keelson/history";
import { definitionOf } from "../../../services/apiserver/src/testing/definitions.ts";
import { type Cluster, withCluster } from "../cluster.ts";
import { namespace } from "./applications.ts";
import { directoryOf, type Disk, type Observation, observe, volumesOf, writeVolumes } from "./observe.ts";
import { type Command, definitionPath, isDeletion, type Script, scriptOf } from "./script.ts";
import type { Client } from "./tools.ts";
import { differencesOf, excuseFor, keyOf } from "./verdict.ts";

export type TwinOutcome = { readonly violation: string | undefined; readonly counts: ReadonlyMap<string, number> };

/** What a cluster did after the extra command, or after the point where its twin ran that. */
type Course = {
  /** The outcome of each write of the later commands, with the fields that it changed. */
  readonly later: readonly string[];
  readonly state: Observation;
  readonly next: readonly string[];
  readonly nextState: Observation;
};

type Undone = Course & { readonly plan: UndoPlan; readonly claimOfVolume: ReadonlyMap<string, string> };

export async function runTwins(seed: number): Promise<TwinOutcome> {
  const script = scriptOf(seed);
  const counts = new Map<string, number>();
  const count = (name: string): void => void counts.set(name, (counts.get(name) ?? 0) + 1);
  const setup = { seed: `twins ${seed}`, nodes: 1 };
  try {
    const undone = await withCluster(setup, (cluster) => new Twin(cluster, script, count).runWithUndo());
    if (undone === undefined) return { violation: undefined, counts };
    const twin = await withCluster(setup, (cluster) => new Twin(cluster, script, count).run());
    // If the extra command changed what a later one did, the twin does not show what the undo should have left.
    if (jsonEqual(undone.later, twin.later)) {
      compare(undone, twin, count);
      count(`compared: ${script.extra.type}`);
    } else count("not compared: interference");
    return { violation: undefined, counts };
  } catch (error) {
    const say = (label: string, commands: readonly Command[]): string[] =>
      commands.map(({ type, text }) => `\n  ${label}: ${type} ${text}`);
    const story = [say("earlier", script.earlier), say("extra", [script.extra]), say("later", script.later)].flat();
    const how = script.returnsToTime ? "\n  undone with --to" : "";
    return { violation: `${error instanceof Error ? error.message : String(error)}${story.join("")}${how}`, counts };
  }
}

function compare(undone: Undone, twin: Course, count: (name: string) => void): void {
  const excused = new Map<string, string>();
  for (const difference of differencesOf(undone.state, twin.state)) {
    const excuse = excuseFor(difference, undone.plan, undone.claimOfVolume);
    if (excuse === undefined) throw new Error(`${difference.key}: ${difference.aspect}${difference.text}`);
    excused.set(difference.key, excuse);
  }
  count(excused.size === 0 ? "equal" : "equal but for what the plan said");
  for (const excuse of new Set(excused.values())) count(`excused by ${excuse}`);
  const answers = undone.next.find((answer, index) => answer !== twin.next[index]);
  const lacksObject = [...excused].some(
    ([key, excuse]) => key.startsWith("jobs/") || excuse === "incomplete" || excuse === "destroys data",
  );
  if (!jsonEqual(undone.next, twin.next) && !lacksObject) throw new Error(`the next deployment differs: ${answers}`);
  const [difference] = differencesOf(undone.nextState, twin.nextState).filter(({ key }) => !excused.has(key));
  if (difference !== undefined)
    throw new Error(`after the next deployment, ${difference.key}: ${difference.aspect}${difference.text}`);
}

class Twin {
  readonly #cluster: Cluster;
  readonly #script: Script;
  readonly #count: (name: string) => void;
  readonly #disk: Disk = new Map();
  #sessions = 0;

  constructor(cluster: Cluster, script: Script, count: (name: string) => void) {
    this.#cluster = cluster;
    this.#script = script;
    this.#count = count;
  }

  async run(): Promise<Course> {
    await this.#prepare();
    return this.#finish(await this.#runAll(this.#script.later, { hasFields: true }));
  }

  /** Undefined if the undo was not made, or was forced. Throws if it destroyed what its plan did not name. */
  async runWithUndo(): Promise<Undone | undefined> {
    const { extra, later, returnsToTime, isForced } = this.#script;
    await this.#prepare();
    const start = await this.#cluster.api.store.revision();
    await this.#runAll([extra]);
    const written = await this.#changes(`since=${start}&by=ada`);
    if (written.length === 0) return this.#skip("nothing to undo");
    const answers = await this.#runAll(later, { hasFields: true });
    const query = returnsToTime
      ? `object=namespace/${namespace}&to=${start}`
      : `revision=${this.#cluster.prng.pick(written).revision}`;
    const plan = await this.#plan(`${query}&deleteData=true`);
    if (plan.destroys.length > 0 && (await this.#plan(query)).steps.length > 0)
      throw new Error("an older client gets steps that destroy data");
    this.#checkUnrestoredClaims(plan);
    const [conflict] = plan.conflicts;
    if (conflict !== undefined && later.length === 0)
      throw new Error(`refused: ${conflict.object} ${conflict.message}`);
    if (conflict !== undefined && !isForced) return this.#skip("refused");
    const claimOfVolume = await this.#undo(plan);
    if (conflict !== undefined) return this.#skip("forced");
    return { ...(await this.#finish(answers)), plan, claimOfVolume };
  }

  /** A note must not excuse a claim that the undo should have restored. */
  #checkUnrestoredClaims({ notes }: UndoPlan): void {
    const { earlier, later } = this.#script;
    const deletions = [...earlier, ...later].filter(isDeletion);
    const mayScaleDown = later.some(({ type, text }) => /^(?:scale|deploy)/.test(type) && /\bdb\b/.test(text));
    for (const { type, ref } of notes) {
      if (type !== "incomplete" || ref.resource !== "persistentvolumeclaims") continue;
      if (mayScaleDown && ref.name.startsWith("data-db-")) continue;
      if (!deletions.some(({ isHelm, text }) => (isHelm === true ? text === ref.name : text.includes(keyOf(ref)))))
        throw new Error(`${keyOf(ref)} is not restored, although no other command deleted it`);
    }
  }

  #skip(reason: string): undefined {
    this.#count(`not compared: ${reason}`);
  }

  async #prepare(): Promise<void> {
    const create = (path: string, body: object): Promise<unknown> => this.#cluster.send({ method: "POST", path, body });
    for (const [name, reclaimPolicy] of Object.entries({ kept: "Delete", erased: "Delete", retained: "Retain" }))
      await create("/apis/storage.k8s.io/v1/storageclasses", {
        metadata: { name },
        provisioner: localPath.provisioner,
        reclaimPolicy,
        parameters: { [localPath.keepParameter]: String(name === "kept") },
      });
    await create("/api/v1/namespaces", { metadata: { name: namespace } });
    if (this.#script.hasWidgets) await create(definitionPath.replace(/\/[^/]*$/, ""), definitionOf("widgets", [{}]));
    await this.#settle();
    await this.#runAll(this.#script.earlier);
    await writeVolumes(this.#cluster, this.#disk, "written to");
  }

  async #finish(later: readonly string[]): Promise<Course> {
    const state = new Map(await observe(this.#cluster, this.#disk));
    // The Job's first index ends at once, so each pod for it is one more run of finished work.
    const pods = (await this.#cluster.api.server.history.catchUp()).forward(0);
    const runs = [...pods].filter(({ ref, type }) => type === "create" && /^batch-0-\w+$/.test(ref.name)).length;
    if (state.has("jobs/batch")) state.set("jobs/batch", { ...state.get("jobs/batch"), runs });
    // It is chance which pods a ReplicaSet removes, so those that later commands have added must not differ.
    await writeVolumes(this.#cluster, this.#disk, "written to");
    const next = await this.#runAll(this.#script.next);
    return { later, state, next, nextState: await observe(this.#cluster, this.#disk) };
  }

  /** Returns the claim of each volume that existed before, by their names. */
  async #undo(plan: UndoPlan): Promise<ReadonlyMap<string, string>> {
    const cluster = this.#cluster;
    const [volumes, objects] = [await volumesOf(cluster), await observe(cluster, this.#disk)];
    const headers = { "user-agent": "keelson/1", "keelson-command": "keelson undo", "keelson-session": "undo" };
    const applied = await applyUndo(
      {
        command: "keelson undo",
        clientFor: (why) => ({
          send: (method, path, body) => {
            const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
            return cluster.send({
              method,
              path,
              body,
              headers: { ...headers, "keelson-why": why, "content-type": type },
            });
          },
          sleep: (ms) => cluster.sleep(ms),
        }),
        latestRevision: () => cluster.api.store.revision(),
        changes: (since) => this.#eachChange(since),
        planOf: (revision) => this.#plan(`revision=${revision}&deleteData=true`),
      },
      plan,
      plan.conflicts.length > 0,
      plan.destroys.map(lossId),
    );
    if (!applied.ok) throw new Error(`the undo failed: ${applied.message}`);
    await this.#settle();
    const claimOf = (volume: JsonObject): string => textAt(volume, "spec", "claimRef", "name");
    const named = new Set(plan.destroys.map(({ ref }) => keyOf(ref)));
    const left = new Set((await volumesOf(cluster)).map(directoryOf));
    const erased = volumes.filter((volume) => !left.has(directoryOf(volume))).map(claimOf);
    const unnamed = erased.find((claim) => !named.has(`persistentvolumeclaims/${claim}`));
    if (unnamed !== undefined) throw new Error(`the undo erased the volume of ${unnamed} without saying so`);
    const after = await observe(cluster, this.#disk);
    for (const step of plan.steps) if (step.action === "delete") named.add(keyOf(step.ref));
    for (const [key, { values }] of objects)
      if (values !== undefined && !after.has(key) && !named.has(key) && !key.startsWith("persistentvolumeclaims/"))
        throw new Error(`the undo deleted ${key} without saying so`);
    if (plan.destroys.length > 0) this.#count("needed --delete-data");
    if (plan.destroys.some(({ type }) => type === "data") && erased.length === 0) this.#count("warned in vain");
    return new Map(volumes.map((volume) => [textAt(volume, "metadata", "name"), claimOf(volume)]));
  }

  /** Returns the outcome of each write. */
  async #runAll(commands: readonly Command[], { hasFields = false } = {}): Promise<readonly string[]> {
    const answers: string[] = [];
    for (const { run, isHelm = false } of commands) {
      const session = { "kubectl-session": String(++this.#sessions) };
      const headers = isHelm ? { "user-agent": "Helm/4.0.0", ...(this.#script.helmHasSession && session) } : session;
      const send: Client["send"] = async (method, path, { body, type = "application/json" } = {}) => {
        const since = await this.#cluster.api.store.revision();
        const answer = await this.#cluster.send({
          user: "ada",
          method,
          path,
          body,
          headers: { ...headers, "content-type": type },
        });
        const changes = method !== "GET" && hasFields ? await this.#changes(`since=${since}&by=ada`) : [];
        const fields = changes.flatMap((change) => [change.type, ...change.fields]);
        if (method !== "GET") answers.push(`${method} ${path} ${answer.code} ${fields.join()}`);
        return answer;
      };
      await run({ send, settle: () => this.#settle() });
      await this.#settle();
    }
    return answers;
  }

  async #settle(): Promise<void> {
    const isQuiet = await this.#cluster.settle(1_500);
    const { body } = await this.#cluster.send({ path: `/api/v1/namespaces/${namespace}` });
    const isDone = !isTerminating(body) || (await this.#cluster.settle(10_000));
    if (!isQuiet || !isDone) throw new Error("the cluster does not come to rest");
  }

  async #ask(target: string): Promise<JsonObject> {
    const { code, body } = await this.#cluster.send({ path: `/apis/history.keelson.io/v1/${target}` });
    if (code !== 200) throw new Error(`${target}: ${textAt(body, "message")}`);
    return objectAt(body);
  }

  async #plan(query: string): Promise<UndoPlan> {
    return (await this.#ask(`undoplans?${query}&showSecrets=true`)) as unknown as UndoPlan;
  }

  async #changes(query: string): Promise<readonly Change[]> {
    return fieldAt(
      await this.#ask(`changes?${query}&all=true&reverse=true&limit=1000`),
      "items",
    ) as unknown as Change[];
  }

  async *#eachChange(since: number): AsyncIterable<Change> {
    yield* await this.#changes(`since=${since}&by=admin`);
  }
}
