// The metrics of impersonation: each attempt, and each question that it puts to the authorizer.
import type { Attributes } from "@keelson/rest";
import type { Outcome } from "../outcome.ts";
import type { ApiserverWorld } from "../world.ts";
import type { Authorizer } from "./authorizer.ts";
import type { Impersonation } from "./impersonate.ts";

type Asker = Pick<Authorizer, "ask">;
type Attempt = (authorizer: Asker) => Promise<Outcome<Impersonation | undefined>>;

const buckets = Array.from({ length: 15 }, (_, power) => 0.001 * 2 ** power);

/** Runs `attempt` with an authorizer whose decisions are recorded. */
export async function measureImpersonation(
  { clock, telemetry: { metrics } }: Pick<ApiserverWorld, "clock" | "telemetry">,
  authorizer: Asker,
  attempt: Attempt,
): ReturnType<Attempt> {
  const record = (
    name: string,
    help: string,
    { mode, allowed, sinceMs }: { mode: string; allowed: boolean; sinceMs: number },
  ): void => {
    const labels = { mode, decision: allowed ? "allowed" : "denied" };
    metrics.counter(`${name}_total`, `${help}.`).add(1, labels);
    metrics
      .histogram(`${name}_duration_seconds`, `${help}: their duration.`, buckets)
      .record((clock.monoMs() - sinceMs) / 1000, labels);
  };
  const ask = async (asked: Attributes): ReturnType<Asker["ask"]> => {
    const sinceMs = clock.monoMs();
    const decision = await authorizer.ask(asked);
    record("apiserver_impersonation_authorization_attempts", "Authorization checks for impersonation", {
      mode: modeOf(asked.verb),
      allowed: decision.allowed,
      sinceMs,
    });
    return decision;
  };
  const sinceMs = clock.monoMs();
  const outcome = await attempt({ ask });
  const mode = outcome.ok ? modeOf(outcome.value?.constraint ?? "impersonate") : "";
  record("apiserver_impersonation_attempts", "Attempts to impersonate", { mode, allowed: outcome.ok, sinceMs });
  return outcome;
}

/** The verb is `impersonate`, `impersonate:MODE` or `impersonate-on:MODE:VERB`. */
function modeOf(verb: string): string {
  return verb.split(":")[1] ?? "legacy";
}
