// CA rotation on demand, as pure functions. A coordinator (`keelson certs rotate-ca`) moves one shared state from phase to phase,
// and each machine reports the last phase that it has completed. A phase begins only when every machine has completed the one
// before, so at every moment each certificate in use is trusted by everyone who sees it.

export const rotationPhases = [
  "prepare",
  "trust",
  "sign",
  "reissue",
  "drop",
  "restart",
  "retire-token-key",
  "done",
] as const;

export type RotationPhase = (typeof rotationPhases)[number];

export const phaseDescriptions: Readonly<Record<RotationPhase, string>> = {
  prepare: "checking that every machine can take part",
  trust: "adding the new CAs and the new service-account key to the trust bundles",
  sign: "signing with the new keys, and reissuing the control plane's certificates",
  reissue: "reissuing the workers' certificates",
  drop: "removing the old CAs from the trust bundles",
  restart: "restarting servers in turn, to close old connections and change the NATS seeds",
  "retire-token-key": "removing the old service-account key",
  done: "the old CAs and keys are rejected everywhere",
};

export type RotationOptions = {
  /** How long pods get to refresh their tokens. */
  readonly tokenGraceMs: number;
  /** One line of progress. */
  readonly say: (line: string) => void;
};

export function tokenGraceNotice(untilMs: number): string {
  const until = new Date(untilMs).toISOString().replace(/\.\d+Z$/, "Z");
  return `the old CAs are rejected; waiting until ${until} for pods to refresh their tokens (--token-grace=0 does not wait)`;
}

export type RotationProgress = {
  readonly id: string;
  readonly phase: RotationPhase;
  /** Machines that are not waited for. */
  readonly skipped: readonly string[];
  /** By control-plane machine: the public key that the new keys were encrypted to. */
  readonly recipients: Readonly<Record<string, string>>;
  /** The control-plane machine whose turn it is, in phase `restart`. */
  readonly restarting?: string;
  /** Since when every API server signs tokens with the new key. */
  readonly signingSinceMs?: number;
};

export type MachineReport = {
  readonly id: string;
  readonly completed?: RotationPhase | undefined;
  readonly publicKey?: string | undefined;
  /** Why its next step fails. */
  readonly problem?: string | undefined;
};

export type RotationMachine = {
  readonly name: string;
  readonly isControlPlane: boolean;
  /** It gets the keys of a control plane, but does not count towards the quorum. */
  readonly isStandby?: boolean;
  readonly report: MachineReport | undefined;
};

export type AwaitedMachine = { readonly name: string; readonly problem: string | undefined };

export type RotationAction =
  | { readonly kind: "wait"; readonly machines: readonly AwaitedMachine[] }
  /** Encrypt the new keys to these public keys, by machine. */
  | { readonly kind: "send-keys"; readonly recipients: Readonly<Record<string, string>> }
  | { readonly kind: "restart"; readonly machine: string }
  | { readonly kind: "wait-for-tokens"; readonly untilMs: number }
  | { readonly kind: "advance"; readonly phase: RotationPhase }
  | { readonly kind: "finished" };

export type RotationTime = Pick<RotationOptions, "tokenGraceMs"> & { readonly nowMs: number };

/** The coordinator's next action. */
export function planRotation(
  progress: RotationProgress,
  machines: readonly RotationMachine[],
  { nowMs, tokenGraceMs }: RotationTime,
): RotationAction {
  const { id, phase } = progress;
  const next = rotationPhases[indexOf(phase) + 1];
  if (next === undefined) return { kind: "finished" };
  const active = machines
    .filter(({ name }) => !progress.skipped.includes(name))
    .map((machine) => (machine.report?.id === id ? machine : { ...machine, report: undefined }));
  const behind = active.filter(({ report }) => indexOf(report?.completed) < indexOf(phase));

  // No key is created before every machine has answered. One that joins later gets the keys when it asks.
  const recipients = active.flatMap(({ name, isControlPlane, report }) =>
    isControlPlane && report?.publicKey !== undefined && progress.recipients[name] !== report.publicKey
      ? [[name, report.publicKey] as const]
      : [],
  );
  if (recipients.length > 0 && (phase !== "prepare" || behind.length === 0))
    return { kind: "send-keys", recipients: Object.fromEntries(recipients) };

  const waiting = behind.filter(({ isControlPlane }) => isControlPlane).map(({ name }) => name);
  if (phase === "restart" && waiting[0] !== undefined && !waiting.includes(progress.restarting ?? ""))
    return { kind: "restart", machine: waiting[0] };
  if (behind.length > 0)
    return { kind: "wait", machines: behind.map(({ name, report }) => ({ name, problem: report?.problem })) };

  const untilMs = (progress.signingSinceMs ?? 0) + tokenGraceMs;
  if (next === "retire-token-key" && tokenGraceMs > 0 && nowMs < untilMs) return { kind: "wait-for-tokens", untilMs };
  return { kind: "advance", phase: next };
}

/** The phase that a machine carries out next; undefined while it has to wait. One that is behind catches up in order. */
export function nextMachinePhase(
  { phase, restarting }: RotationProgress,
  machine: Pick<RotationMachine, "name" | "isControlPlane">,
  completed: RotationPhase | undefined,
): RotationPhase | undefined {
  const next = rotationPhases[indexOf(completed) + 1];
  if (next === undefined || indexOf(next) > indexOf(phase)) return undefined;
  const waitsForTurn = next === "restart" && phase === "restart" && machine.isControlPlane;
  return waitsForTurn && restarting !== machine.name ? undefined : next;
}

/** Why the rotation cannot go on without `skipped`; undefined when it can. A skipped machine is cut off at the end. */
export function whyNotSkip(
  skipped: readonly string[],
  machines: readonly RotationMachine[],
  coordinator: string,
): string | undefined {
  if (skipped.includes(coordinator)) return `${coordinator} is this machine: run the command on another control plane`;
  const controlPlanes = machines.filter(({ isControlPlane, isStandby }) => isControlPlane && isStandby !== true);
  const remaining = controlPlanes.filter(({ name }) => !skipped.includes(name)).length;
  if (skipped.length === 0 || remaining * 2 > controlPlanes.length) return undefined;
  return `${remaining} of ${controlPlanes.length} control-plane machines are no quorum: remove lost ones with keelson leave`;
}

function indexOf(phase: RotationPhase | undefined): number {
  return phase === undefined ? -1 : rotationPhases.indexOf(phase);
}
