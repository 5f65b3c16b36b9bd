// Faults that strike single writes, as a faulty relay would. The caller learns of a loss only after a while, so other
// writers change the object before it can try again.
import { AppError, type Prng } from "@keelson/base";
import { type HttpClient, type RpcClient, RpcError, rpcStatus } from "@keelson/ports";
import type { SimProcess } from "@keelson/sim";
import type { ClusterContext } from "../cluster/cluster-context.ts";
import { apiCallFaults, type LedgerFault, type LedgerSimOptions, storeCallFaults } from "./options.ts";

const sessionsPath = "/keelson.store.v1.Sessions/";
const writePath = /\/(?:Txn|Put|DeleteRange)$/;

export class MessageFaults {
  readonly #context: ClusterContext;
  readonly #options: LedgerSimOptions;
  readonly #prng: Prng;
  isActive = false;
  /** When the last delayed write is released. */
  lastEndMs = 0;
  /** Called whenever a write leaves for the store while the faults are active. */
  onStoreWrite: () => void = () => undefined;

  constructor(context: ClusterContext, options: LedgerSimOptions) {
    this.#context = context;
    this.#options = options;
    this.#prng = context.prng.fork("message faults");
  }

  wrapStoreCalls(client: RpcClient, process: SimProcess): RpcClient {
    return {
      connect: (address, ...tls) => {
        const channel = client.connect(address, ...tls);
        const hasSessions = !this.#options.withoutSessions.some((member) => address.startsWith(`${member}:`));
        return {
          unary: async (method, request, options) => {
            if (method.path.startsWith(sessionsPath)) {
              this.#context.count(hasSessions ? "session calls" : "session calls refused");
              if (!hasSessions) throw new RpcError(rpcStatus.unimplemented, `unknown method ${method.path}`);
            }
            return this.#callStore(process, method.path, () => channel.unary(method, request, options));
          },
          stream: (method, options) => channel.stream(method, options),
          close: () => channel.close(),
        };
      },
    };
  }

  wrapApiCalls(client: HttpClient, process: SimProcess): HttpClient {
    return {
      origin: (...to) => {
        const origin = client.origin(...to);
        return {
          request: async (request) => {
            const fault = request.method === "GET" ? undefined : this.#choose(apiCallFaults, process);
            if (fault === undefined) return origin.request(request);
            if (fault === "lost-api-response") (await origin.request(request)).cancel();
            await this.#wait(process);
            throw new AppError("net.disconnected", "the connection broke", { retryable: true });
          },
          upgrade: (request) => origin.upgrade(request),
          close: () => origin.close(),
        };
      },
    };
  }

  async #callStore<Response>(process: SimProcess, path: string, send: () => Promise<Response>): Promise<Response> {
    if (!this.isActive || !writePath.test(path)) return send();
    this.onStoreWrite();
    switch (this.#choose(storeCallFaults, process)) {
      case undefined:
        return send();
      case "slow-request":
        return this.#wait(process).then(send);
      case "paused-caller":
        process.pause();
        this.#context.scheduler.schedule(this.#durationMs(), 7, () => process.resume());
        return this.#wait(process, 0).then(send);
      case "late-request":
        // The original arrives after its sender has given up on it, and may have sent it again.
        void Promise.allSettled([this.#wait(process).then(send)]);
        break;
      case "lost-response":
        await Promise.allSettled([send(), this.#wait(process)]);
        break;
      case "lost-request":
        await this.#wait(process);
    }
    throw new RpcError(rpcStatus.unavailable, "the connection broke");
  }

  #choose<Fault extends LedgerFault>(kinds: readonly Fault[], process: SimProcess): Fault | undefined {
    const enabled = kinds.filter((kind) => this.#options.faults.includes(kind));
    if (!this.isActive || enabled.length === 0 || !this.#prng.chance(this.#options.faultShare)) return undefined;
    const fault = this.#prng.pick(enabled);
    this.#context.count(`fault ${fault}`);
    this.#context.story(`${fault}: a write of ${process.host}`);
    return fault;
  }

  #wait({ clock }: SimProcess, delayMs = this.#durationMs()): Promise<void> {
    return new Promise((resolve) => void clock.after(delayMs, resolve));
  }

  /** Short durations are more likely than long ones. */
  #durationMs(): number {
    const durationMs = this.#prng.float() ** 2 * this.#options.faultMs;
    this.lastEndMs = Math.max(this.lastEndMs, this.#context.scheduler.nowMs + durationMs);
    return durationMs;
  }
}
