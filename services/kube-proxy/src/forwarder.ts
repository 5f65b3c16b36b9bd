// The interface of a proxy mode: hold the desired state, write changes, and detect changes by other programs.
import type { Forward } from "@keelson/netrules";

export type ProxyMode = "nftables" | "iptables" | "userspace";

export interface Forwarder {
  readonly mode: ProxyMode;
  /**
   * Resets to an empty state; must be called first. Node ports are served on the node's addresses within these CIDRs;
   * undefined means all but loopback.
   */
  begin(nodePortCidrs: readonly string[] | undefined): void;
  /** Replaces the Service's forwards; `write` applies the change. */
  replace(service: string, forwards: readonly Forward[]): void;
  /**
   * Applies the changes atomically. Rejects with a retryable AppError, and a later call resumes. Never called
   * concurrently.
   */
  write(): Promise<void>;
  /** Whether the written rules are intact; if not, the next `write` restores them. */
  check(): Promise<boolean>;
}
