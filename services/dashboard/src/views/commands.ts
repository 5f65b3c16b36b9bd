// The latest commands in a history, each with the number of its changes. However many objects one command has written,
// it takes one place.
import type { Query } from "@keelson/control";
import type { Change } from "@keelson/history";
import type { Page } from "@keelson/history/client";
import type { Api } from "../cluster/api.ts";
import { commandPages } from "../limits.ts";

export type Command = {
  /** The oldest and the newest of its changes that were read. */
  readonly first: Change;
  readonly last: Change;
  readonly count: number;
  /** The reading ended at its limit while this command still had changes, so it may have earlier ones. */
  readonly isPartial: boolean;
};

export class LatestCommands {
  /** Newest first. */
  commands: readonly Command[] = [];
  /** Whether the history may have earlier commands. */
  hasMore = false;
  /** Set if changes are withheld from the user. */
  warning: string | undefined;
  readonly #api: Api;
  readonly #query: Query;
  readonly #limit: number;
  #since: number | undefined;

  /** `query` selects changes, and `limit` counts commands. */
  constructor(api: Api, query: Query, limit: number) {
    this.#api = api;
    this.#query = query;
    this.#limit = limit;
  }

  /** Adds the changes up to a revision. Throws if the history has gone back, as after a restore. */
  async readUntil(until: number): Promise<void> {
    if (until < (this.#since ?? 0)) throw new Error("the history has gone back to an earlier revision");
    if (until === this.#since) return;
    const { found, isWhole } = await this.#read(until);
    for (const earlier of isWhole ? this.commands : []) {
      const key = commandKeyOf(earlier.first);
      const later = found.get(key);
      found.set(
        key,
        later === undefined ? earlier : { ...earlier, last: later.last, count: earlier.count + later.count },
      );
    }
    this.hasMore ||= !isWhole || found.size > this.#limit;
    this.commands = [...found.values()].slice(0, this.#limit);
    this.#since = until;
  }

  /** Commands overlap in time, so it reads on until a page has no change of those that it keeps. */
  async #read(until: number): Promise<{ readonly found: Map<string, Command>; readonly isWhole: boolean }> {
    const found = new Map<string, Command>();
    const pagesMax = commandPages.perHundredMax * Math.ceil(this.#limit / 100);
    let token = "";
    for (let pages = 1; ; pages++) {
      const limit = pages <= 2 ? commandPages.firstItems : commandPages.items;
      const query = { ...this.#query, since: this.#since, until, limit, continue: token };
      const { items, metadata, warning } = await this.#api.history.get<Page<Change>>("changes", query);
      this.warning ??= warning;
      const touched = new Set<string>();
      for (const change of items) {
        const key = commandKeyOf(change);
        const { last = change, count = 0 } = found.get(key) ?? {};
        found.set(key, { first: change, last, count: count + 1, isPartial: false });
        touched.add(key);
      }
      token = metadata.continue;
      if (token === "") return { found, isWhole: true };
      const open = [...found].slice(0, this.#limit).filter(([key]) => touched.has(key));
      if (pages < pagesMax && (open.length > 0 || found.size <= this.#limit)) continue;
      for (const [key, command] of open) found.set(key, { ...command, isPartial: true });
      return { found, isWhole: false };
    }
  }
}

/** Equal for the changes of one command. Its ID alone is a hash, which another user could match. */
function commandKeyOf({ user, commandId, revision }: Change): string {
  return commandId === 0 ? String(revision) : `${commandId} ${user}`;
}
