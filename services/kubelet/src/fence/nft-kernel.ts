// The FenceKernel of a real node: nftables, and a raw ICMP socket that is open only while pods need a lease.
import { fenceWaitMs, type FenceWitness } from "@keelson/api";
import { AppError, equalBytes, text } from "@keelson/base";
import {
  type LeaseRules,
  leaseTable,
  leaseTableName,
  stampedReply,
  stampRequest,
  startTicket,
  type Ticket,
} from "@keelson/netrules";
import type { Clock, EchoSocket, FileTree, IcmpEcho, Logger, Programs } from "@keelson/ports";
import type { FenceKernel } from "./contract.ts";
import { clockAgreementMs } from "./limits.ts";

export type NftKernelWorld = {
  readonly programs: Programs;
  readonly files: FileTree;
  readonly clock: Clock;
  /** Without it, only the API server renews the lease. */
  readonly icmpEcho?: IcmpEcho | undefined;
  readonly logger: Logger;
  readonly nodeName: string;
};

export class NftKernel implements FenceKernel {
  readonly #world: NftKernelWorld;
  #socket: EchoSocket | "unavailable" | undefined;

  constructor(world: NftKernelWorld) {
    this.#world = world;
  }

  async startTicket(id: number): Promise<Ticket> {
    // nft rounds this down to whole seconds, so it gets all the time that a renewal counts for.
    const ticket = { id, untilWallMs: (await this.#kernelWallMs()) + fenceWaitMs };
    await this.#apply(startTicket(ticket));
    return ticket;
  }

  async enforce(rules: LeaseRules | undefined): Promise<void> {
    if (rules !== undefined) return await this.#apply(leaseTable(rules));
    if (typeof this.#socket === "object") this.#socket.close();
    this.#socket = undefined;
    if (await this.#hasTable()) await this.#apply(`delete table ${leaseTableName}\n`);
  }

  /** Others lose only packets to neighbours that have not answered, and send them again. */
  async discardQueued(): Promise<void> {
    await this.#world.programs.run("ip", ["neighbour", "flush", "nud", "incomplete"]);
  }

  ask(witnesses: readonly FenceWitness[], { id }: Ticket): void {
    const { nodeName: node } = this.#world;
    for (const { name, address } of witnesses)
      this.#openSocket()?.send({ address, payload: stampRequest({ node, witness: name }, id) });
  }

  takeStamps(witnesses: readonly FenceWitness[], { id }: Ticket): readonly string[] {
    const { nodeName: node } = this.#world;
    const replies = this.#openSocket()?.takeReplies() ?? [];
    const hasStamped = (witness: string): boolean => {
      const expected = stampedReply({ node, witness }, id);
      return replies.some(({ payload }) => equalBytes(payload, expected));
    };
    return witnesses.map(({ name }) => name).filter(hasStamped);
  }

  /** The kernel's time is known only to a second. It is used if this process's is faked, as in a drill with libfaketime. */
  async #kernelWallMs(): Promise<number> {
    const { clock, files } = this.#world;
    const bootSeconds = Number(/^btime (\d+)/m.exec(text(await files.read("/proc/stat")))?.[1]);
    const upSeconds = Number.parseFloat(text(await files.read("/proc/uptime")));
    const kernelMs = (bootSeconds + upSeconds) * 1000;
    return Math.abs(clock.wallMs() - kernelMs) > clockAgreementMs ? kernelMs : clock.wallMs();
  }

  #openSocket(): EchoSocket | undefined {
    try {
      this.#socket ??= this.#world.icmpEcho?.open();
    } catch (cause) {
      if (!(cause instanceof AppError)) throw cause;
      this.#world.logger.log("warn", "cannot ask witnesses; fenced pods pause whenever the API is down", { cause });
      this.#socket = "unavailable";
    }
    return this.#socket === "unavailable" ? undefined : this.#socket;
  }

  /** False also on a node without nft, or without the right to use it. */
  async #hasTable(): Promise<boolean> {
    try {
      return (await this.#world.programs.run("nft", ["list", "tables"])).stdout.includes(`table ${leaseTableName}\n`);
    } catch (error) {
      if (error instanceof AppError && error.code === "program.missing") return false;
      throw error;
    }
  }

  async #apply(commands: string): Promise<void> {
    const { code, stderr } = await this.#world.programs.run("nft", ["-f", "-"], { input: commands });
    if (code !== 0) throw new AppError("program.refused", `nft: ${stderr.split("\n")[0]}`, { retryable: true });
  }
}
