// Follows one collection with a single watch, and notes every event that Kubernetes would not send.
import { type JsonObject, type JsonValue, listAt, textAt } from "@keelson/api";
import { type ApiTransport, linesOf } from "@keelson/control";
import { eventually } from "../local-cluster.ts";
import { nameOf } from "./objects.ts";

export type Watcher = {
  /** As `ADDED name`. */
  readonly changes: readonly string[];
  readonly problems: readonly string[];
  /** Waits until the events add up to what a list shows. */
  readonly untilEqualToList: () => Promise<unknown>;
};

/** What no update of an object changes, once it is set. */
const lastingFields = [
  ["metadata", "uid"],
  ["metadata", "deletionTimestamp"],
  ["spec", "nodeName"],
];

/** The names and resource versions of objects, in one comparable text. */
export function versionsOf(objects: Iterable<JsonValue>): string {
  return [...objects]
    .map((object) => `${nameOf(object)}@${textAt(object, "metadata", "resourceVersion")}`)
    .sort()
    .join(" ");
}

/** The watch ends with `api`. */
export async function followChanges(api: ApiTransport, path: string): Promise<Watcher> {
  const list = await api.call("GET", path);
  const known = new Map(listAt(list, "items").map((object) => [nameOf(object), object]));
  const [changes, problems]: [string[], string[]] = [[], []];
  let revision = Number(textAt(list, "metadata", "resourceVersion"));
  const apply = ({ type, object }: { type: string; object: JsonObject }): void => {
    const [name, next] = [nameOf(object), Number(textAt(object, "metadata", "resourceVersion"))];
    const before = known.get(name);
    const note = (problem: string): number => problems.push(`${path}: ${type} ${name} at ${next}: ${problem}`);
    if (!(next > revision)) note(`it follows ${revision}`);
    if ((type === "ADDED") !== (before === undefined)) note(before === undefined ? "it is unknown" : "it exists");
    for (const field of lastingFields) {
      const [old, now] = [textAt(before, ...field), textAt(object, ...field)];
      if (old !== "" && (field[1] === "deletionTimestamp" ? now === "" : now !== old))
        note(`${field.join(".")} has changed`);
    }
    revision = next;
    changes.push(`${type} ${textAt(object, "metadata", "name")}`);
    if (type === "DELETED") known.delete(name);
    else known.set(name, object);
  };
  const response = await api.stream(`${path}?watch=true&resourceVersion=${revision}&timeoutSeconds=3600`);
  const read = async (): Promise<void> => {
    for await (const line of linesOf(response.body)) apply(JSON.parse(line) as Parameters<typeof apply>[0]);
  };
  const ended = (): number => problems.push(`${path}: the watch has ended`);
  read().then(ended, ended);
  const isEqual = async (): Promise<boolean> => {
    const listed = listAt(await api.call("GET", path), "items");
    return versionsOf(listed) === versionsOf(known.values());
  };
  return { changes, problems, untilEqualToList: () => eventually(`the watch of ${path}`, isEqual, 100_000) };
}
