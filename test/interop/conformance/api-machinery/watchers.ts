// Watches: filtering, starting from a resourceVersion, and event order.
import assert from "node:assert/strict";
import { replace } from "../framework/api-operations.ts";
import { openWatch, sees, type LiveWatch, type Watched } from "../framework/live-watch.ts";
import type { Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";

type ConfigMap = Watched & {
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
};

function create(context: TestContext, name: string, group = ""): Promise<ConfigMap> {
  return context.create("configmaps", { metadata: { name, labels: { group } } });
}

function write(context: TestContext, name: string, mutation: string): Promise<ConfigMap> {
  return replace(context, context.at(`configmaps/${name}`), (old) => ({ ...old, data: { mutation } }));
}

function label(context: TestContext, name: string, group: string): Promise<ConfigMap> {
  return context.patch(`configmaps/${name}`, { metadata: { labels: { group } } });
}

/** Watches the config maps whose label has one of these values. */
function watchGroups(context: TestContext, groups: readonly string[], revision = ""): Promise<LiveWatch<ConfigMap>> {
  const selector = encodeURIComponent(`group in (${groups.join(",")})`);
  return openWatch(context, "configmaps", `labelSelector=${selector}&resourceVersion=${revision}`);
}

/** Keeps creating, updating and deleting ConfigMaps until `isOver`. */
async function keepChanging(context: TestContext, isOver: () => boolean): Promise<void> {
  for (let round = 0; !isOver(); round++) {
    const [first, second] = [`map-${round}-a`, `map-${round}-b`];
    await create(context, first);
    await create(context, second);
    await write(context, first, "1");
    await context.remove(`configmaps/${second}`);
    await write(context, first, "2");
    await context.remove(`configmaps/${first}`);
  }
}

export const tests: Tests = {
  "Watchers should observe add, update, and delete watch notifications on configmaps": async (context) => {
    const a = await watchGroups(context, ["a"]);
    const b = await watchGroups(context, ["b"]);
    const both = await watchGroups(context, ["a", "b"]);
    const seenBy = async (watches: readonly LiveWatch<ConfigMap>[], type: string, object: ConfigMap): Promise<void> => {
      for (const watch of watches) await sees(watch, type, object);
    };
    const ofA = await create(context, "of-a", "a");
    await seenBy([a, both], "ADDED", ofA);
    for (const mutation of ["1", "2"]) await seenBy([a, both], "MODIFIED", await write(context, "of-a", mutation));
    await context.remove("configmaps/of-a");
    await seenBy([a, both], "DELETED", ofA);
    // A watch that wrongly saw one of the changes above would deliver that first.
    const ofB = await create(context, "of-b", "b");
    await seenBy([b, both], "ADDED", ofB);
    await context.remove("configmaps/of-b");
    await seenBy([b, both], "DELETED", ofB);
    await seenBy([a, both], "ADDED", await create(context, "last", "a"));
  },

  "Watchers should be able to start watching from a specific resource version": async (context) => {
    await create(context, "old", "a");
    const { metadata } = await write(context, "old", "1");
    const second = await write(context, "old", "2");
    await context.remove("configmaps/old");
    const watch = await watchGroups(context, ["a"], metadata.resourceVersion);
    await sees(watch, "MODIFIED", second);
    await sees(watch, "DELETED", second);
  },

  "Watchers should be able to restart watching from the last resource version observed by the previous watch": async (
    context,
  ) => {
    const first = await watchGroups(context, ["a"]);
    await sees(first, "ADDED", await create(context, "map", "a"));
    await write(context, "map", "1");
    const { object } = await first.next();
    await first.close();
    const second = await write(context, "map", "2");
    const watch = await watchGroups(context, ["a"], object.metadata.resourceVersion);
    await context.remove("configmaps/map");
    await sees(watch, "MODIFIED", second);
    await sees(watch, "DELETED", second);
  },

  "Watchers should observe an object deletion if it stops meeting the requirements of the selector": async (
    context,
  ) => {
    const watch = await watchGroups(context, ["a"]);
    const created = await create(context, "map", "a");
    const first = await write(context, "map", "1");
    await label(context, "map", "other");
    await sees(watch, "ADDED", created);
    await sees(watch, "MODIFIED", first);
    await sees(watch, "DELETED", first);
    await write(context, "map", "2");
    const restored = await label(context, "map", "a");
    const third = await write(context, "map", "3");
    await context.remove("configmaps/map");
    await sees(watch, "ADDED", restored);
    await sees(watch, "MODIFIED", third);
    await sees(watch, "DELETED", third);
  },

  "Watchers should receive events on concurrent watches in same order": async (context) => {
    const watches: LiveWatch<ConfigMap>[] = [];
    let isOver = false;
    const { metadata } = await context.read<{ readonly metadata: { readonly resourceVersion: string } }>("configmaps");
    const changing = keepChanging(context, () => isOver);
    try {
      let revision = metadata.resourceVersion;
      for (let count = 0; count < 100; count++) {
        watches.push(await openWatch(context, "configmaps", `resourceVersion=${revision}`));
        const seen = await Promise.all(watches.map((watch) => watch.next()));
        const revisions = new Set(seen.map(({ object }) => object.metadata.resourceVersion));
        assert.equal(revisions.size, 1, `event ${count} has the revisions ${[...revisions].join(", ")}`);
        [revision] = revisions as unknown as [string];
      }
    } finally {
      isOver = true;
      await changing;
    }
  },
};
