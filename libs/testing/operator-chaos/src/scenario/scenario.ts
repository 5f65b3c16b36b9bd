// Reads a scenario: what is set up once, and the steps that every run takes.
import { accessSync, constants, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readTextFile } from "@keelson/adapters/node";
import { isJsonObject, isList, type JsonObject, type JsonValue, parseYaml, textAt } from "@keelson/api";
import { AppError, messageOf, utf8 } from "@keelson/base";
import { parseManifest } from "@keelson/control/manifests";
import { stepsMax } from "../limits.ts";

export type Target = { readonly kind: string; readonly name: string; readonly namespace: string };

export type Step = { readonly title: string } & (
  | { readonly action: "apply"; readonly objects: readonly JsonObject[] }
  | { readonly action: "patch"; readonly target: Target; readonly patch: JsonObject }
  | { readonly action: "delete"; readonly target: Target }
  | { readonly action: "wait"; readonly target: Target; readonly fields: JsonObject }
  | { readonly action: "run"; readonly command: readonly string[]; readonly directory: string }
);

export type Scenario = { readonly setup: readonly Step[]; readonly steps: readonly Step[] };

/** By action, its further keys. */
const keysOf: Readonly<Record<Step["action"], readonly string[]>> = {
  apply: [],
  patch: ["with", "namespace"],
  delete: ["namespace"],
  wait: ["for", "namespace"],
  run: [],
};

const manifestName = /\.(?:ya?ml|json)$/i;

/** A file that is not YAML or JSON is a program, and the only step. Throws AppError `chaos.scenario`. */
export async function loadScenario(file: string): Promise<Scenario> {
  const directory = dirname(resolve(file));
  try {
    if (manifestName.test(file)) return await parseScenario(readTextFile(file), directory);
    accessSync(file, constants.X_OK);
    if (!statSync(file).isFile()) throw new Error("it is neither a YAML file nor a program");
    return { setup: [], steps: [{ action: "run", title: `run ${file}`, command: [resolve(file)], directory }] };
  } catch (cause) {
    throw new AppError("chaos.scenario", `the scenario ${file}: ${messageOf(cause)}`, { cause });
  }
}

async function parseScenario(source: string, directory: string): Promise<Scenario> {
  const parsed = parseYaml(source);
  if (!parsed.ok) throw new Error(parsed.message);
  if (parsed.duplicates[0] !== undefined) throw new Error(parsed.duplicates[0]);
  const { setup, steps, ...rest } = isJsonObject(parsed.value) ? parsed.value : ({} as JsonObject);
  if (!isList(steps) || steps.length === 0) throw new Error("it needs a list of steps");
  rejectKeys(Object.keys(rest));
  if (steps.length > stepsMax) throw new Error(`it has more than ${stepsMax} steps`);
  const setupSteps = setup ?? [];
  if (!isList(setupSteps)) throw new Error("setup must be a list of steps");
  const parseAll = (list: readonly JsonValue[], label: string): Promise<readonly Step[]> =>
    Array.fromAsync(list, (value, index) =>
      parseStep(value, directory).catch((cause: unknown) => {
        throw new Error(`${label} ${index + 1}: ${messageOf(cause)}`, { cause });
      }),
    );
  return { setup: await parseAll(setupSteps, "setup step"), steps: await parseAll(steps, "step") };
}

async function parseStep(step: JsonValue, directory: string): Promise<Step> {
  const keys = isJsonObject(step) ? Object.keys(step) : [];
  const [action, another] = keys.filter((key): key is Step["action"] => Object.hasOwn(keysOf, key));
  if (!isJsonObject(step) || action === undefined || another !== undefined)
    throw new Error(`it needs exactly one of ${Object.keys(keysOf).join(", ")}`);
  rejectKeys(keys.filter((key) => key !== action && !keysOf[action].includes(key)));
  const value = step[action];
  if (action === "apply" && isJsonObject(value)) {
    const title = `apply ${textAt(value, "kind").toLowerCase()}/${textAt(value, "metadata", "name")}`;
    return { action, title, objects: await objectsOf(utf8(JSON.stringify(value)), "the object") };
  }
  if (typeof value !== "string" || value.trim() === "") throw new Error(`${action} needs a text`);
  const title = `${action} ${value.trim().split("\n")[0]}`;
  if (action === "apply") return { action, title, objects: await readManifests(resolve(directory, value)) };
  if (action === "run") return { action, title, command: ["/bin/sh", "-ec", value], directory };
  const target = targetOf(value, step["namespace"] ?? "default");
  if (action === "delete") return { action, title, target };
  const fields = action === "patch" ? step["with"] : (step["for"] ?? {});
  if (!isJsonObject(fields)) throw new Error(`${action} needs an object in ${keysOf[action][0]}`);
  return action === "patch" ? { action, title, target, patch: fields } : { action, title, target, fields };
}

function rejectKeys([unknown]: readonly string[]): void {
  if (unknown !== undefined) throw new Error(`unknown key ${JSON.stringify(unknown)}`);
}

function targetOf(text: string, namespace: JsonValue): Target {
  const [, kind, name] = /^([\w.-]+)\/([^\s/]+)$/.exec(text) ?? [];
  if (kind === undefined || name === undefined) throw new Error(`${JSON.stringify(text)} is not KIND/NAME`);
  if (typeof namespace !== "string" || namespace === "") throw new Error("namespace needs a text");
  return { kind: kind.toLowerCase(), name, namespace };
}

async function readManifests(path: string): Promise<readonly JsonObject[]> {
  const isWanted = (name: string): boolean => manifestName.test(name) && !name.startsWith("kustomization.");
  const files = statSync(path).isDirectory()
    ? readdirSync(path)
        .filter(isWanted)
        .toSorted()
        .map((name) => join(path, name))
    : [path];
  const objects = (await Array.fromAsync(files, (file) => objectsOf(readFileSync(file), file))).flat();
  if (objects.length === 0) throw new Error(`${path} has no objects`);
  return objects;
}

async function objectsOf(bytes: Uint8Array, source: string): Promise<readonly JsonObject[]> {
  const parsed = await parseManifest(bytes, () => Promise.resolve());
  if ("problem" in parsed) throw new Error(`${source}: ${parsed.problem}`);
  return parsed.objects;
}
