// What the runner and the probers say to each other. The files of this folder run inside pods, so they import only `node:`
// modules and each other.

/** A client gives an attempt up after this long. TCP would send its second SYN only then. */
export const attemptLimitMs = 1_000;

/** The ports of the application's pods. */
export const backendPorts = { http: 8080, https: 8443, udp: 8053 } as const;

/** The response to this path never ends. */
export const heldPath = "/held";

/** The API group that the application serves as an aggregated API. */
export const aggregatedGroup = "probe.example";

/** PEM texts with which a client calls the API. */
export type Credentials = { readonly ca: string; readonly cert: string; readonly key: string };

/** One way to call the application. */
export type Call =
  /** A new TCP connection for each attempt. */
  | { readonly kind: "http"; readonly host: string; readonly port: number; readonly hostHeader?: string }
  /** The same, to one of the addresses that DNS gives for the name just before. Fewer than `members` are a failure. */
  | { readonly kind: "headless"; readonly name: string; readonly port: number; readonly members?: number }
  /** The same, on one of `ports` for which session affinity has tied this client to the pod on `node`. */
  | { readonly kind: "affinity"; readonly host: string; readonly ports: readonly number[]; readonly node: string }
  /** One request to the pod on `node`, whose response never ends. An attempt sends nothing, and fails once that is cut off. */
  | { readonly kind: "held"; readonly host: string; readonly node: string }
  /** Datagrams from one socket, whose flow leads to the pod on `node`. */
  | { readonly kind: "udp-flow"; readonly host: string; readonly port: number; readonly node: string }
  /** A query from a new socket to the pod's name server. */
  | { readonly kind: "dns"; readonly name: string }
  /** A request to an API server. With a body it is a POST. */
  | {
      readonly kind: "api";
      readonly host: string;
      readonly path: string;
      readonly body?: string;
      readonly credentials: Credentials;
      /** False: a new connection for each attempt. */
      readonly keepAlive: boolean;
    };

/** A call that a prober repeats. The next attempt does not wait for the one before. */
export type Probe = { readonly id: number; readonly call: Call; readonly periodMs: number };

/** The outcome of one attempt. */
export type Attempt = {
  /** The `id` of its probe. */
  readonly probe: number;
  /** On the clock of `monotonicMs`. */
  readonly startedMs: number;
  /** The node of the pod that answered; empty if the answer does not tell. Undefined if the attempt failed. */
  readonly node?: string;
  /** Why it failed. */
  readonly error?: string;
};

/** Reads CLOCK_MONOTONIC, which all machines and pods of one host share. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** The text by which a pod names its node in every answer. */
export function signature(node: string): string {
  return `answered-on:${node}.`;
}

/** The node whose signature the answer has, or an empty string. */
export function signerOf(answer: string): string {
  return /answered-on:([^.]+)\./.exec(answer)?.[1] ?? "";
}
