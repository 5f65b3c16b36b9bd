// Observes watches.
import { type JsonObject, stringAt } from "@keelson/api";
import { nameIn } from "../requests.ts";
import type { Observer } from "./observer.ts";
import type { Watch } from "./server.ts";
import { until } from "./wait.ts";

export type WatchEvent = { readonly type: string; readonly object: JsonObject };

export function eventsOf(watch: Watch): WatchEvent[] {
  // An indented event has several lines, of which only the last starts with the closing brace.
  const complete = watch.text().match(/^\{.+\}\n|^\{\n[^]*?^\}\n/gm) ?? [];
  return complete.map((json) => JSON.parse(json) as WatchEvent);
}

/** Opens a watch, labels the objects in order, and notes the events up to that of the last, which it must select. */
export async function observeWatch(
  observer: Observer,
  name: string,
  { path, changed }: { readonly path: string; readonly changed: readonly JsonObject[] },
): Promise<void> {
  const watch = await observer.server.watch({ method: "GET", path });
  if (watch.code !== 200) {
    watch.close();
    return observer.note(name, { response: [`code ${watch.code}`] });
  }
  // Some selectors exclude the last object, so an object that the first excludes ends the watch then.
  const last = path.includes("name!") ? changed.slice(0, 1) : changed;
  const label = async (value: string | null): Promise<void> => {
    for (const object of last)
      await observer.prepare("PATCH", observer.pathOf(object, nameIn(object)), {
        metadata: { labels: { watched: value } },
      });
  };
  const describe = ({ type, object }: WatchEvent): string =>
    `${type} ${stringAt(object, "metadata", "name")} ${stringAt(object, "metadata", "labels", "watched")}`.trim();
  await label("true");
  const end = `${nameIn(last.at(-1) ?? {})} true`;
  await until(
    `the events of ${name}`,
    () => watch.hasEnded() || eventsOf(watch).some((each) => describe(each).endsWith(end)),
  );
  watch.close();
  // Bookmarks come at any time, and so do the writes of controllers inside the API server.
  const events = eventsOf(watch)
    .map(describe)
    .filter((event) => !/^BOOKMARK|^MODIFIED \S+$/.test(event));
  observer.note(name, { response: ["code 200", ...new Set(events)] });
  await label(null);
}
