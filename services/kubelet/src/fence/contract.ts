// Fenced failover as the pod workers see it, and what it needs from the kernel. docs/workloads/failover.md has the protocol.
import type { FenceWitness } from "@keelson/api";
import type { LeaseRules, Ticket } from "@keelson/netrules";

export interface PodFence {
  /** Call before a container of the pod starts. Throws AppError if it must not, because it could act without a lease. */
  beforeStart(uid: string): Promise<void>;
  /** Whether the kernel holds the pod's traffic back, so that its probes say nothing about it. */
  isPaused(uid: string): boolean;
}

/** The packet filter and ICMP of the node. The asynchronous methods throw AppError. */
export interface FenceKernel {
  /** Starts a timeout of `fenceLeaseMs`. It passes no traffic until `enforce` names it. */
  startTicket(id: number): Promise<Ticket>;
  /** Undefined removes the rules, and all traffic passes. */
  enforce(rules: LeaseRules | undefined): Promise<void>;
  /** Drops the packets that have passed the rules, and wait for the link address of their next hop. */
  discardQueued(): Promise<void>;
  /** Sends each witness a request for this ticket, or drops it. */
  ask(witnesses: readonly FenceWitness[], ticket: Ticket): void;
  /** The names of those whose stamp for this ticket has arrived since the last call. */
  takeStamps(witnesses: readonly FenceWitness[], ticket: Ticket): readonly string[];
}
