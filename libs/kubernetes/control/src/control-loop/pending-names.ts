// Generated names whose create has an unknown outcome. Such a create can still be applied seconds later, so retrying
// under a new name could produce a duplicate. The next create reuses the pending name instead, and whichever of the two
// arrives second fails with AlreadyExists.
import { resourceId, type Action, type ObjectKey } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import { pendingNameMs } from "./limits.ts";

type PendingName = { readonly family: string; readonly name: string; readonly untilMs: number };

export class PendingNames {
  readonly #clock: Clock;
  /** Ordered by when each key last received a pending name. */
  readonly #names = new Map<ObjectKey, readonly PendingName[]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records that the outcome of `action`, planned for `key`, is unknown. */
  keep(key: ObjectKey, action: Action): void {
    const family = familyOf(action);
    if (family === undefined || action.verb !== "create") return;
    this.#forgetOld();
    const open = { family, name: action.object.metadata?.name ?? "", untilMs: this.#clock.monoMs() + pendingNameMs };
    const others = this.#names.get(key) ?? [];
    this.#names.delete(key);
    this.#names.set(key, [...others, open]);
  }

  /** Returns the step with its creates renamed to the pending names of `key`, which are consumed. */
  take(key: ObjectKey, step: readonly Action[]): readonly Action[] {
    const open = [...(this.#names.get(key) ?? [])];
    if (open.length === 0) return step;
    const renamed = step.map((action) => {
      const family = familyOf(action);
      const at = open.findIndex((each) => each.family === family);
      if (at < 0 || action.verb !== "create") return action;
      const name = open.splice(at, 1)[0]?.name;
      return { ...action, object: { ...action.object, metadata: { ...action.object.metadata, name } } };
    });
    if (open.length === 0) this.#names.delete(key);
    else this.#names.set(key, open);
    return renamed;
  }

  #forgetOld(): void {
    const now = this.#clock.monoMs();
    for (const [key, names] of this.#names) {
      if (names.some(({ untilMs }) => untilMs > now)) return;
      this.#names.delete(key);
    }
  }
}

/** Creates in one family differ only in their generated name. Undefined if the plan chose the name. */
function familyOf(action: Action): string | undefined {
  if (action.verb !== "create" || action.subresource !== undefined) return undefined;
  const { generateName = "", namespace = "" } = action.object.metadata ?? {};
  return generateName === "" ? undefined : `${resourceId(action.type)}|${namespace}|${generateName}`;
}
