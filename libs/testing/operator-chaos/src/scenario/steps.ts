// Takes the steps of a scenario, directly at the API server. A step never waits: it is asked again until it is done.
import {
  fieldAt,
  isJsonObject,
  isList,
  type JsonObject,
  type JsonValue,
  objectKey,
  type ResourceType,
  textAt,
} from "@keelson/api";
import { unreachable } from "@keelson/base";
import { type ApiClient, type ApiFailure, discoverResources, type ServedResource } from "@keelson/control";
import type { Program } from "../run/programs.ts";
import type { Step, Target } from "./scenario.ts";
import { type WebhookServer, withLocalWebhooks } from "./webhooks.ts";

export type Progress = { readonly state: "done" } | { readonly state: "waiting" | "failed"; readonly reason: string };

export type Attempt = () => Promise<Progress>;

export type StepWorld = {
  readonly client: ApiClient;
  readonly webhooks: WebhookServer;
  readonly start: (command: readonly string[], directory: string) => Program;
};

type Located = { readonly type: ResourceType; readonly key: ReturnType<typeof objectKey> };

const done: Progress = { state: "done" };
const fieldManager = "scenario";

export class StepTaker {
  readonly #world: StepWorld;
  #resources: readonly ServedResource[] = [];

  constructor(world: StepWorld) {
    this.#world = world;
  }

  begin(step: Step): Attempt {
    const { client } = this.#world;
    switch (step.action) {
      case "apply":
        return this.#apply(step.objects);
      case "patch":
        return this.#at(step.target, async ({ type, key }) => {
          const outcome = await client.patch(type, key, step.patch, { type: "merge", fieldManager });
          return outcome.ok ? done : progressAfter(outcome.status);
        });
      case "delete":
        return this.#delete(step.target);
      case "wait":
        return this.#at(step.target, async ({ type, key }) => {
          const outcome = await client.get(type, key);
          if (!outcome.ok) return progressAfter(outcome.status);
          return hasFields(outcome.object as JsonObject, step.fields)
            ? done
            : waiting("the object does not have those fields");
        });
      case "run":
        return this.#run(step.command, step.directory);
      default:
        return unreachable(step);
    }
  }

  /** An object that has to wait, as for its definition or its namespace, does not hold up the others. */
  #apply(objects: readonly JsonObject[]): Attempt {
    const left = new Set(objects);
    return async () => {
      let first: Progress | undefined;
      for (const object of left) {
        const progress = await this.#applyOne(withLocalWebhooks(object, this.#world.webhooks));
        if (progress.state === "failed") return progress;
        if (progress.state === "done") left.delete(object);
        else first ??= progress;
      }
      return first ?? done;
    };
  }

  async #applyOne(object: JsonObject): Promise<Progress> {
    const [version = "", group = ""] = textAt(object, "apiVersion").split("/").toReversed();
    const kind = textAt(object, "kind");
    const served = await this.#find(
      (one) => one.group === group && one.kind === kind && one.versions.includes(version),
    );
    if (served === undefined)
      return waiting(`${textAt(object, "apiVersion")} has no kind ${kind}; is its definition in the setup?`);
    const namespace = served.namespaced ? textAt(object, "metadata", "namespace") || "default" : undefined;
    const key = objectKey(namespace, textAt(object, "metadata", "name"));
    const outcome = await this.#world.client.patch({ ...served, version }, key, object, {
      type: "apply",
      fieldManager,
      force: true,
    });
    return outcome.ok ? done : progressAfter(outcome.status);
  }

  /** Like kubectl, it waits until the object is gone, or another one has its name. */
  #delete(target: Target): Attempt {
    const { client } = this.#world;
    let uid: string | undefined;
    return this.#at(target, async ({ type, key }) => {
      const found = await client.get(type, key);
      if (!found.ok) return found.status.code === 404 && uid !== undefined ? done : progressAfter(found.status);
      const { metadata } = found.object as JsonObject;
      if (uid !== undefined && uid !== textAt(metadata, "uid")) return done;
      if (uid === undefined) {
        const outcome = await client.delete(type, key, { propagation: "Background" });
        if (!outcome.ok) return progressAfter(outcome.status);
        uid = textAt(metadata, "uid");
      }
      return waiting(
        `the object still exists, with the finalizers ${JSON.stringify(fieldAt(metadata, "finalizers") ?? [])}`,
      );
    });
  }

  #run(command: readonly string[], directory: string): Attempt {
    const program = this.#world.start(command, directory);
    return () => {
      const { ending } = program;
      if (ending === undefined) return Promise.resolve(waiting("the command has not ended"));
      const reason = `the command ${ending.text}${program.logTail()}`;
      return Promise.resolve(ending.isSuccess ? done : { state: "failed", reason });
    };
  }

  #at({ kind, name, namespace }: Target, attempt: (located: Located) => Promise<Progress>): Attempt {
    const [word = "", ...rest] = kind.split(".");
    const isMeant = (one: ServedResource): boolean =>
      [one.resource, one.singular, one.kind.toLowerCase(), ...one.shortNames].includes(word) &&
      one.group.startsWith(rest.join("."));
    return async () => {
      const type = await this.#find(isMeant);
      if (type === undefined) return waiting(`the server does not have a resource type ${JSON.stringify(kind)}`);
      return attempt({ type, key: objectKey(type.namespaced ? namespace : undefined, name) });
    };
  }

  async #find(isMeant: (resource: ServedResource) => boolean): Promise<ServedResource | undefined> {
    if (!this.#resources.some(isMeant)) this.#resources = (await discoverResources(this.#world.client)).resources;
    return this.#resources.find(isMeant);
  }
}

function waiting(reason: string): Progress {
  return { state: "waiting", reason };
}

/** The operator may yet create what is missing, or start its webhooks. */
function progressAfter({ code, message }: ApiFailure): Progress {
  const mayPass = code === 404 || code === 409 || code === 429 || code >= 500;
  return { state: mayPass ? "waiting" : "failed", reason: message };
}

/** Each wanted item of a list must match one of its items. */
export function hasFields(value: JsonValue | undefined, wanted: JsonValue | undefined): boolean {
  if (isList(wanted)) return isList(value) && wanted.every((item) => value.some((one) => hasFields(one, item)));
  if (!isJsonObject(wanted)) return (value ?? null) === wanted;
  return Object.entries(wanted).every(([name, inner]) => hasFields(fieldAt(value, name), inner));
}
