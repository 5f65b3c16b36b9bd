// Flags of leader-elected services: upstream's leader election flags, plus those of the event log.
import { formatDuration } from "@keelson/base";
import { type EventLogAccess, eventLogAccessOf, eventLogFlags, type FlagSpec, type FlagValues } from "@keelson/process";
import { clientFlags, parseClientFlags } from "../client/client-flags.ts";
import { defaultLeadershipTerms, type LeadershipOptions } from "./contract.ts";

/** The configuration shared by all leader-elected services. */
export type LeaderConfig = {
  readonly kubeconfigFile: string;
  readonly leaderElect: boolean;
  readonly lease: Omit<LeadershipOptions, "identity" | "releaseOnCancel">;
  readonly eventLog: EventLogAccess;
};

/** Flags for a service described as `who` in help texts, whose Lease is named `leaseName`. */
export function leaderFlags(who: string, leaseName: string) {
  return {
    ...clientFlags,
    "leader-elect": {
      kind: "bool",
      default: true,
      help: `use leader election, so that only one ${who} is active at a time`,
    },
    "leader-elect-lease-duration": {
      kind: "duration",
      default: defaultLeadershipTerms.leaseDurationMs,
      help: "how long an unresponsive leader keeps the Lease; extended up to 30s when API latency is high",
    },
    "leader-elect-renew-deadline": {
      kind: "duration",
      default: defaultLeadershipTerms.renewDeadlineMs,
      help: "the leader stops writing if it cannot renew the Lease for this long; scales with the lease duration",
    },
    "leader-elect-retry-period": {
      kind: "duration",
      default: defaultLeadershipTerms.retryPeriodMs,
      help: "interval between renewals of the Lease; extended when API latency is high",
    },
    "leader-elect-resource-lock": {
      kind: "string",
      default: "leases",
      oneOf: ["leases"],
      help: "type of the resource used as the lock",
    },
    "leader-elect-resource-namespace": { kind: "string", default: "kube-system", help: "namespace of the Lease" },
    "leader-elect-resource-name": { kind: "string", default: leaseName, help: "name of the Lease" },
    "min-compatibility-version": {
      kind: "list",
      default: [],
      help: "accepted",
      deprecated: "it has no effect on this component",
    },
    ...eventLogFlags("NATS servers of the event log; without them changes come from the API server's watch"),
  } as const satisfies FlagSpec;
}

export type LeaderFlags = ReturnType<typeof leaderFlags>;

export type LeaderFlagsResult<Spec extends FlagSpec> =
  | {
      readonly ok: true;
      readonly values: FlagValues<Spec>;
      readonly config: LeaderConfig;
      readonly warnings: readonly string[];
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/**
 * Parses the flags of `spec`, which must include `leaderFlags`, from the command line and the environment. `check`
 * validates the service's own flags; all problems are reported together.
 */
export function parseLeaderFlags<const Spec extends LeaderFlags & FlagSpec>(
  spec: Spec,
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
  check: (values: FlagValues<Spec>) => readonly string[] = () => [],
): LeaderFlagsResult<Spec> {
  const flags = parseClientFlags(spec, { argv, env });
  if (!flags.ok) return flags;
  const { kubeconfigFile, problems } = flags;
  const values: FlagValues<LeaderFlags> = flags.values;
  const leaseDurationMs = values["leader-elect-lease-duration"];
  const renewDeadlineMs = values["leader-elect-renew-deadline"];
  const retryPeriodMs = values["leader-elect-retry-period"];
  if (renewDeadlineMs >= leaseDurationMs)
    problems.push("--leader-elect-renew-deadline must be shorter than --leader-elect-lease-duration");
  if (retryPeriodMs >= renewDeadlineMs)
    problems.push("--leader-elect-retry-period must be shorter than --leader-elect-renew-deadline");
  problems.push(...check(flags.values));
  if (problems.length > 0) return { ok: false, problems };
  return {
    ok: true,
    values: flags.values,
    warnings: flags.warnings,
    config: {
      kubeconfigFile,
      leaderElect: values["leader-elect"],
      lease: {
        namespace: values["leader-elect-resource-namespace"],
        name: values["leader-elect-resource-name"],
        leaseDurationMs,
        renewDeadlineMs,
        retryPeriodMs,
      },
      eventLog: eventLogAccessOf(values),
    },
  };
}

/** Upstream's LeaderElectionConfiguration, for /configz. */
export function leaderElectionConfigz({ leaderElect, lease }: LeaderConfig): object {
  return {
    leaderElect,
    leaseDuration: formatDuration(lease.leaseDurationMs),
    renewDeadline: formatDuration(lease.renewDeadlineMs),
    retryPeriod: formatDuration(lease.retryPeriodMs),
    resourceLock: "leases",
    resourceName: lease.name,
    resourceNamespace: lease.namespace,
  };
}
