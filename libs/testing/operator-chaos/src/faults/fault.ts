// The faults, and their text form for `--fault`. The README argues that Kubernetes can do each of them.
import { unreachable } from "@keelson/base";

/** The `nth` successful write of this sort in a step. It has no object name, since names can be random. */
export type WriteId = {
  /** Step 0 is the operator's start. */
  readonly step: number;
  readonly verb: string;
  /** `configmaps`, or `deployments.apps/scale`. */
  readonly resource: string;
  readonly nth: number;
};

export const writeFaultKinds = [
  "kill",
  "lost-response",
  "conflict",
  "store-leader-before",
  "store-leader-during",
  "store-leader-after",
] as const;

/** `stale` shows its first step before the operator reacted to it, `stale-reconciled` afterwards. */
export const readFaultKinds = ["lag", "skip", "stale", "stale-reconciled"] as const;

export type WriteFault = { readonly kind: (typeof writeFaultKinds)[number]; readonly write: WriteId };

export type ReadFault = {
  readonly kind: (typeof readFaultKinds)[number];
  /** `deployments.apps`, or `allResources`. */
  readonly resource: string;
  /** The first and the last step whose changes the operator does not see in time. */
  readonly from: number;
  readonly to: number;
};

export type Fault = WriteFault | ReadFault;

export const allResources = "all";

/** What `--kinds` chooses from. */
export const faultClasses = ["kill", "stale", "lag", "skip", "lost-response", "conflict", "store-leader"] as const;
export type FaultClass = (typeof faultClasses)[number];

export function classOf({ kind }: Pick<Fault, "kind">): FaultClass {
  if (kind === "stale-reconciled") return "stale";
  return kind.startsWith("store-leader") ? "store-leader" : (kind as FaultClass);
}

/** The steps in which a fault acts. A stale read looks back from its last step. */
export function stepsOf(fault: Fault): { readonly first: number; readonly last: number } {
  if ("write" in fault) return { first: fault.write.step, last: fault.write.step };
  return { first: classOf(fault) === "stale" ? fault.to : fault.from, last: fault.to };
}

export function formatWrite({ step, verb, resource, nth }: WriteId): string {
  return `${step}:${verb}:${resource}:${nth}`;
}

/** `kill:2:create:secrets:1` or `skip:3-4:configmaps`. It needs no quotes in a shell. */
export function formatFault(fault: Fault): string {
  if ("write" in fault) return `${fault.kind}:${formatWrite(fault.write)}`;
  return `${fault.kind}:${fault.from}-${fault.to}:${fault.resource}`;
}

/** Undefined unless `text` is what `formatFault` returns for some fault. */
export function parseFault(text: string): Fault | undefined {
  const [word, ...parts] = text.split(":");
  const rest = parts.join(":");
  const writeKind = writeFaultKinds.find((kind) => kind === word);
  const write = /^(\d{1,6}):(create|update|patch|delete|deletecollection):([a-z\d./-]+):([1-9]\d{0,5})$/.exec(rest);
  if (writeKind !== undefined && write !== null) {
    const [, step, verb = "", resource = "", nth] = write;
    return { kind: writeKind, write: { step: Number(step), verb, resource, nth: Number(nth) } };
  }
  const readKind = readFaultKinds.find((kind) => kind === word);
  const [, from, to, resource] = /^([1-9]\d{0,5})-(\d{1,6}):([a-z\d.-]+)$/.exec(rest) ?? [];
  if (readKind === undefined || resource === undefined || Number(from) > Number(to)) return undefined;
  return { kind: readKind, resource, from: Number(from), to: Number(to) };
}

/** One sentence, without a full stop. */
export function describeFault(fault: Fault): string {
  return "write" in fault ? describeWriteFault(fault) : describeReadFault(fault);
}

function describeWriteFault({ kind, write: { step, verb, resource, nth } }: WriteFault): string {
  const write = `${verb}${nth === 1 ? "" : ` number ${nth}`} of ${resource} ${step === 0 ? "at its start" : `in step ${step}`}`;
  switch (kind) {
    case "kill":
      return `the operator is killed after its ${write}`;
    case "lost-response":
      return `the operator's ${write} takes effect, but it gets a timeout`;
    case "conflict":
      return `another client changes the object just before the operator's ${write}`;
    case "store-leader-before":
      return `the store loses its leader, and the operator's ${write} fails`;
    case "store-leader-during":
      return `the store loses its leader: the operator's ${write} takes effect but fails, and so does its next request`;
    case "store-leader-after":
      return `the store loses its leader after the operator's ${write}, and its next request fails`;
    default:
      return unreachable(kind);
  }
}

function describeReadFault({ kind, resource, from, to }: ReadFault): string {
  const resources = resource === allResources ? "all resources" : resource;
  const steps = from === to ? `step ${from}` : `steps ${from} to ${to}`;
  switch (kind) {
    case "lag":
      return `watches of ${resources} deliver the changes of ${steps} late`;
    case "skip":
      return `watches of ${resources} miss ${steps}, and the operator has to list again`;
    case "stale":
      return `after step ${to}, the operator restarts and lists ${resources} from an API server that is still at step ${from}`;
    case "stale-reconciled":
      return `after step ${to}, the operator restarts and lists ${resources} from an API server that is still at the end of step ${from}`;
    default:
      return unreachable(kind);
  }
}
