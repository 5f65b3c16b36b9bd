// Charges requests against the quotas of their namespace. Requests waiting for the same quota are batched into one
// write, in arrival order, so that many writers cause few writes and none is counted twice.
import { type Amounts, charge, subtractAmounts } from "@keelson/admission";
import { conflict, jsonEqual, type KubeObject, notFound, type ResourceQuota } from "@keelson/api";
import { patchAttemptsMax } from "../limits.ts";
import type { Modification } from "../storage/object-store.ts";
import { countFor, quotaCause, type QuotaParts } from "./count.ts";

type Waiting = {
  readonly delta: Amounts;
  readonly settle: (problem: string | undefined) => void;
  readonly fail: (error: unknown) => void;
};

const quotas = { group: "", resource: "resourcequotas" };

export class QuotaCharger {
  readonly #parts: QuotaParts;
  readonly #waiting = new Map<string, Waiting[]>();

  constructor(parts: QuotaParts) {
    this.#parts = parts;
  }

  /** Charges all `due` quotas or none. The problem names the exceeded quota. A dry run charges nothing. */
  async charge(
    due: readonly { readonly key: string; readonly delta: Amounts }[],
    dryRun: boolean,
  ): Promise<string | undefined> {
    if (dryRun) return this.#tryAll(due);
    for (const [index, { key, delta }] of due.entries()) {
      const problem = await this.#enter(key, delta);
      if (problem === undefined) continue;
      for (const done of due.slice(0, index))
        await this.#enter(done.key, subtractAmounts(zeroOf(done.delta), done.delta));
      return problem;
    }
    return undefined;
  }

  #tryAll(due: readonly { readonly key: string; readonly delta: Amounts }[]): string | undefined {
    for (const { key, delta } of due) {
      const quota = this.#parts.objects.cached(key)?.object as ResourceQuota | undefined;
      const tried = quota === undefined ? undefined : charge(quota, delta, () => countFor(this.#parts, quota));
      if (tried?.ok === false) return tried.problem;
    }
    return undefined;
  }

  #enter(key: string, delta: Amounts): Promise<string | undefined> {
    return new Promise((settle, fail) => {
      const queue = this.#waiting.get(key);
      if (queue !== undefined) {
        queue.push({ delta, settle, fail });
        return;
      }
      this.#waiting.set(key, [{ delta, settle, fail }]);
      void this.#serve(key);
    });
  }

  /** Runs until this quota's queue is empty. */
  async #serve(key: string): Promise<void> {
    for (;;) {
      const batch = this.#waiting.get(key) ?? [];
      if (batch.length === 0) {
        this.#waiting.delete(key);
        return;
      }
      this.#waiting.set(key, []);
      try {
        const problems = await this.#write(key, batch);
        batch.forEach(({ settle }, index) => settle(problems[index]));
      } catch (error) {
        for (const { fail } of batch) fail(error);
      }
    }
  }

  async #write(key: string, batch: readonly Waiting[]): Promise<readonly (string | undefined)[]> {
    let problems: readonly (string | undefined)[] = [];
    const result = await this.#parts.objects.modify(
      key,
      {
        cause: quotaCause,
        dryRun: false,
        attempts: patchAttemptsMax,
        missing: () => notFound(quotas, key),
        exhausted: () => conflict(quotas, key, "too many concurrent updates"),
      },
      ({ object }): Modification => {
        let quota = object as ResourceQuota;
        problems = batch.map(({ delta }) => {
          const now = quota;
          const charged = charge(now, delta, () => countFor(this.#parts, now));
          if (!charged.ok) return charged.problem;
          if (charged.used !== undefined) quota = { ...now, status: { hard: now.spec?.hard, used: charged.used } };
          return undefined;
        });
        return jsonEqual(quota, object) ? { kind: "keep" } : { kind: "write", object: quota as KubeObject };
      },
    );
    // A quota that was deleted meanwhile no longer limits anything.
    if (result.ok || result.status.code === 404) return result.ok ? problems : [];
    return batch.map(() => result.status.message);
  }
}

function zeroOf(amounts: Amounts): Amounts {
  return new Map([...amounts].map(([name, { format }]) => [name, { nanos: 0n, format }]));
}
