// Watches: filtering, starting from a resourceVersion, and event order.
import assert from "node:assert/strict";
import { replace } from "../framework/api-operations.ts";
import { openWatch, sees, type LiveWatch, type Watched } from "../framework/live-watch.ts";
import type { Tests } from "../framework/suite.ts";
import type { Trial } from "../framework/trial.ts";

type ConfigMap = Watched & {
  readonly metadata: { readonly labels?: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
};

function create(trial: Trial, name: string, group = ""): Promise<ConfigMap> {
  return trial.create("configmaps", { metadata: { name, labels: { group } } });
}

function write(trial: Trial, name: string, mutation: string): Promise<ConfigMap> {
  return replace(trial, trial.at(`configmaps/${name}`), (old) => ({ ...old, data: { mutation } }));
}

function label(trial: Trial, name: string, group: string): Promise<ConfigMap> {
  return trial.patch(`configmaps/${name}`, { metadata: { labels: { group } } });
}

/** Watches the config maps whose label has one of these values. */
function watchGroups(trial: Trial, groups: readonly string[], revision = ""): Promise<LiveWatch<ConfigMap>> {
  const selector = encodeURIComponent(`group in (${groups.join(",")})`);
  return openWatch(trial, "configmaps", `labelSelector=${selector}&resourceVersion=${revision}`);
}

/** Keeps creating, updating and deleting ConfigMaps until `isOver`. */
async function keepChanging(trial: Trial, isOver: () => boolean): Promise<void> {
  for (let round = 0; !isOver(); round++) {
    const [first, second] = [`map-${round}-a`, `map-${round}-b`];
    await create(trial, first);
    await create(trial, second);
    await write(trial, first, "1");
    await trial.remove(`configmaps/${second}`);
    await write(trial, first, "2");
    await trial.remove(`configmaps/${first}`);
  }
}

export const tests: Tests = {
  "Watchers should observe add, update, and delete watch notifications on configmaps": async (trial) => {
    const a = await watchGroups(trial, ["a"]);
    const b = await watchGroups(trial, ["b"]);
    const both = await watchGroups(trial, ["a", "b"]);
    const seenBy = async (watches: readonly LiveWatch<ConfigMap>[], type: string, object: ConfigMap): Promise<void> => {
      for (const watch of watches) await sees(watch, type, object);
    };
    const ofA = await create(trial, "of-a", "a");
    await seenBy([a, both], "ADDED", ofA);
    for (const mutation of ["1", "2"]) await seenBy([a, both], "MODIFIED", await write(trial, "of-a", mutation));
    await trial.remove("configmaps/of-a");
    await seenBy([a, both], "DELETED", ofA);
    // A watch that wrongly saw one of the changes above would deliver that first.
    const ofB = await create(trial, "of-b", "b");
    await seenBy([b, both], "ADDED", ofB);
    await trial.remove("configmaps/of-b");
    await seenBy([b, both], "DELETED", ofB);
    await seenBy([a, both], "ADDED", await create(trial, "last", "a"));
  },

  "Watchers should be able to start watching from a specific resource version": async (trial) => {
    await create(trial, "old", "a");
    const { metadata } = await write(trial, "old", "1");
    const second = await write(trial, "old", "2");
    await trial.remove("configmaps/old");
    const watch = await watchGroups(trial, ["a"], metadata.resourceVersion);
    await sees(watch, "MODIFIED", second);
    await sees(watch, "DELETED", second);
  },

  "Watchers should be able to restart watching from the last resource version observed by the previous watch": async (
    trial,
  ) => {
    const first = await watchGroups(trial, ["a"]);
    await sees(first, "ADDED", await create(trial, "map", "a"));
    await write(trial, "map", "1");
    const { object } = await first.next();
    await first.close();
    const second = await write(trial, "map", "2");
    const watch = await watchGroups(trial, ["a"], object.metadata.resourceVersion);
    await trial.remove("configmaps/map");
    await sees(watch, "MODIFIED", second);
    await sees(watch, "DELETED", second);
  },

  "Watchers should observe an object deletion if it stops meeting the requirements of the selector": async (trial) => {
    const watch = await watchGroups(trial, ["a"]);
    const created = await create(trial, "map", "a");
    const first = await write(trial, "map", "1");
    await label(trial, "map", "other");
    await sees(watch, "ADDED", created);
    await sees(watch, "MODIFIED", first);
    await sees(watch, "DELETED", first);
    await write(trial, "map", "2");
    const restored = await label(trial, "map", "a");
    const third = await write(trial, "map", "3");
    await trial.remove("configmaps/map");
    await sees(watch, "ADDED", restored);
    await sees(watch, "MODIFIED", third);
    await sees(watch, "DELETED", third);
  },

  "Watchers should receive events on concurrent watches in same order": async (trial) => {
    const watches: LiveWatch<ConfigMap>[] = [];
    let isOver = false;
    const { metadata } = await trial.read<{ readonly metadata: { readonly resourceVersion: string } }>("configmaps");
    const changing = keepChanging(trial, () => isOver);
    try {
      let revision = metadata.resourceVersion;
      for (let count = 0; count < 100; count++) {
        watches.push(await openWatch(trial, "configmaps", `resourceVersion=${revision}`));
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
