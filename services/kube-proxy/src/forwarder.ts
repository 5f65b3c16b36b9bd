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
  /**
   * False if the written rules are damaged; the next `write` then restores them. Other calls may overlap it. Once they have
   * changed the desired state, `isOutdated` must return true, and the check then finds nothing.
   */
  check(isOutdated?: () => boolean): Promise<boolean>;
}
