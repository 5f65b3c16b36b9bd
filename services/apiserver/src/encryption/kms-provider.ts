// The KMS v2 provider. The plugin encrypts one random seed, and each value's key is derived from that seed, so a write
// needs no KMS call. Seeds from other servers or earlier runs are decrypted once and cached.
import { AppError, concatBytes, type Init, messageOf, toHex, utf8 } from "@keelson/base";
import {
  type Ciphers,
  type Clock,
  type Entropy,
  type RpcChannel,
  type RpcClient,
  RpcError,
  type RpcMethod,
  rpcStatus,
} from "@keelson/ports";
import { WireError } from "@keelson/wire";
import { kmsv2 } from "@keelson/wire/external";
import { uuid } from "../ids.ts";
import { kmsSeedsMax, kmsSeedValidMs, kmsStatusFreshMs } from "../limits.ts";
import type { KmsProvider } from "./config.ts";
import { decryptWithNonce, encryptWithNonce, type Provider } from "./provider.ts";

export type KmsTools = {
  readonly ciphers: Ciphers;
  readonly entropy: Entropy;
  readonly clock: Clock;
  readonly rpcClient: RpcClient;
};

type Seed = {
  readonly bytes: Uint8Array;
  readonly keyId: string;
  readonly sealed: Uint8Array;
  readonly annotations: Readonly<Record<string, Uint8Array>>;
};

const seedBytes = 32;
const derived = kmsv2.EncryptedDEKSourceType.HKDF_SHA256_XNONCE_AES_GCM_SEED;
const { KeyManagementService } = kmsv2;

export class KmsV2 implements Provider {
  readonly prefix: Uint8Array;
  readonly #config: KmsProvider;
  readonly #tools: KmsTools;
  readonly #channel: RpcChannel;
  /** Decrypted seeds and keys by their encrypted form. */
  readonly #known = new Map<string, Uint8Array>();
  readonly #asked = new Map<string, Promise<Uint8Array>>();
  #seed: Seed | undefined;
  /** When the plugin last confirmed that the seed's key is current. */
  #confirmedMs = Number.NEGATIVE_INFINITY;
  #refreshing: Promise<Seed> | undefined;
  /** The end of the last status call, and its error. */
  #checked: { readonly atMs: number; readonly problem: string | undefined } | undefined;

  constructor(config: KmsProvider, tools: KmsTools) {
    this.#config = config;
    this.#tools = tools;
    this.#channel = tools.rpcClient.connect(config.endpoint, undefined);
    this.prefix = utf8(`k8s:enc:kms:v2:${config.name}:`);
  }

  async encrypt(storeKey: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
    const seed = await this.#currentSeed();
    const info = this.#tools.entropy.bytes(seedBytes);
    const how = { cipher: "aes-gcm", key: this.#derive(seed.bytes, info), associated: storeKey } as const;
    const object = kmsv2.EncryptedObject.encode({
      encryptedData: concatBytes([info, encryptWithNonce(this.#tools, how, value)]),
      keyId: seed.keyId,
      encryptedDekSource: seed.sealed,
      annotations: seed.annotations,
      encryptedDekSourceType: derived,
    });
    return concatBytes([this.prefix, object]);
  }

  decrypt(storeKey: Uint8Array, sealed: Uint8Array): ReturnType<Provider["decrypt"]> {
    const object = decoded(sealed.subarray(this.prefix.length));
    if (object === undefined) return undefined;
    const isStale = this.#seed !== undefined && object.keyId !== this.#seed.keyId;
    const decrypted = (source: Uint8Array): { value: Uint8Array; isStale: boolean } | undefined => {
      const isDerived = object.encryptedDekSourceType === derived;
      const data = object.encryptedData;
      const key = isDerived ? this.#derive(source, data.subarray(0, seedBytes)) : source;
      const how = { cipher: "aes-gcm", key, associated: storeKey } as const;
      const value = decryptWithNonce(this.#tools, how, isDerived ? data.subarray(seedBytes) : data);
      return value === undefined ? undefined : { value, isStale: isStale || !isDerived };
    };
    const known = this.#known.get(idOf(object));
    return known === undefined ? this.#decrypt(object).then(decrypted) : decrypted(known);
  }

  close(): void {
    this.#channel.close();
  }

  /** HKDF-Expand of one block. */
  #derive(seed: Uint8Array, info: Uint8Array): Uint8Array {
    return this.#tools.ciphers.hmacSha256(seed, concatBytes([info, new Uint8Array([1])]));
  }

  /**
   * Asks for the plugin's status unless that was done just now, and switches to its current key. Returns what is wrong
   * with the plugin, if anything.
   */
  async check(): Promise<string | undefined> {
    const { clock } = this.#tools;
    if (this.#checked === undefined || clock.monoMs() - this.#checked.atMs >= kmsStatusFreshMs) {
      const problem = await this.#refreshOnce().then(() => undefined, messageOf);
      this.#checked = { atMs: clock.monoMs(), problem };
    }
    return this.#checked.problem;
  }

  /** Whether the last check failed. */
  get isFailing(): boolean {
    return this.#checked?.problem !== undefined;
  }

  /** The seed for encryption. `check` confirms its key periodically, and the seed expires if that keeps failing. */
  async #currentSeed(): Promise<Seed> {
    const age = this.#tools.clock.monoMs() - this.#confirmedMs;
    return this.#seed !== undefined && age < kmsSeedValidMs ? this.#seed : this.#refreshOnce();
  }

  #refreshOnce(): Promise<Seed> {
    return (this.#refreshing ??= this.#refresh().finally(() => (this.#refreshing = undefined)));
  }

  async #refresh(): Promise<Seed> {
    const status = await this.#call(KeyManagementService.Status, {});
    if (status.healthz !== "ok" || !/^v2/.test(status.version) || status.keyId === "") {
      const why = `healthz ${JSON.stringify(status.healthz)}, version ${JSON.stringify(status.version)}`;
      throw new AppError("kms.unhealthy", `kmsv2 Provider ${this.#config.name} is not healthy: ${why}`, {
        retryable: true,
      });
    }
    if (this.#seed?.keyId !== status.keyId) {
      const bytes = this.#tools.entropy.bytes(seedBytes);
      const answer = await this.#call(KeyManagementService.Encrypt, { plaintext: bytes, uid: this.#uid() });
      if (answer.keyId !== status.keyId) {
        const why = `it reports the key ${JSON.stringify(status.keyId)} and encrypts with ${JSON.stringify(answer.keyId)}`;
        throw new AppError("kms.unhealthy", `kmsv2 Provider ${this.#config.name} is not healthy: ${why}`, {
          retryable: true,
        });
      }
      const seed = { bytes, keyId: answer.keyId, sealed: answer.ciphertext, annotations: answer.annotations };
      this.#remember(idOf({ ...seed, encryptedDekSource: seed.sealed }), bytes);
      this.#seed = seed;
    }
    this.#confirmedMs = this.#tools.clock.monoMs();
    return this.#seed;
  }

  #decrypt(object: kmsv2.EncryptedObject): Promise<Uint8Array> {
    const id = idOf(object);
    const underWay = this.#asked.get(id);
    if (underWay !== undefined) return underWay;
    const { encryptedDekSource: ciphertext, keyId, annotations } = object;
    const asked = this.#call(KeyManagementService.Decrypt, { ciphertext, keyId, annotations, uid: this.#uid() })
      .then(({ plaintext }) => this.#remember(id, plaintext))
      .finally(() => this.#asked.delete(id));
    this.#asked.set(id, asked);
    return asked;
  }

  #remember(id: string, bytes: Uint8Array): Uint8Array {
    const [oldest] = this.#known.keys();
    if (this.#known.size >= kmsSeedsMax && oldest !== undefined) this.#known.delete(oldest);
    this.#known.set(id, bytes);
    return bytes;
  }

  #uid(): string {
    return uuid(this.#tools.entropy.bytes(16));
  }

  async #call<Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>): Promise<Response> {
    try {
      return await this.#channel.unary(method, request, { timeoutMs: this.#config.timeoutMs });
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      const message = `the KMS provider ${this.#config.name} did not respond: ${messageOf(error)}`;
      const retryable = error.status === rpcStatus.unavailable || error.status === rpcStatus.deadlineExceeded;
      throw new AppError("kms.failed", message, { retryable, cause: error });
    }
  }
}

function decoded(bytes: Uint8Array): kmsv2.EncryptedObject | undefined {
  try {
    return kmsv2.EncryptedObject.decode(bytes);
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

function idOf(object: Pick<kmsv2.EncryptedObject, "encryptedDekSource" | "keyId">): string {
  return `${object.keyId} ${toHex(object.encryptedDekSource)}`;
}
