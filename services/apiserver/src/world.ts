// The API server's injected dependencies, built by `main.ts` or by the simulator.
import type { CertificateRequest } from "@keelson/api";
import type { Avoidance } from "@keelson/avoided-nodes";
import type { EtcdClient } from "@keelson/etcd-client";
import type {
  Ciphers,
  Clock,
  Disk,
  Entropy,
  EventBus,
  HttpClient,
  HttpServer,
  LogStores,
  NetProbe,
  RpcClient,
  Scope,
  Telemetry,
} from "@keelson/ports";
import type { ZPages } from "@keelson/process";
import type { RevisionRecord } from "@keelson/wire";

/** Keys of the service-account issuer. */
export interface TokenKeys {
  /** Signs claims as a compact JWT. */
  sign(claims: Readonly<Record<string, unknown>>): Promise<string>;
  /** The claims of a token signed by one of the keys; undefined when none signed it. Times are not checked. */
  verify(token: string): Promise<Readonly<Record<string, unknown>> | undefined>;
  /** The JOSE algorithm names of the keys in use. */
  readonly algorithms: readonly string[];
  /** JSON Web Key Set of the public keys. */
  jwks(): Promise<{ readonly keys: readonly Readonly<Record<string, unknown>>[] }>;
}

/** The claims of a token that one of `keys` (JSON Web Keys) signed; undefined when none did. Times are not checked. */
export type VerifyJwt = (
  token: string,
  keys: readonly Readonly<Record<string, unknown>>[],
  algorithms: readonly string[],
) => Promise<Readonly<Record<string, unknown>> | undefined>;

/** Access to the files that flags name. */
export type HostFiles = {
  readonly disk: Disk;
  /** A small text file; throws AppError `file.unreadable`. */
  readonly readFile: (path: string) => string;
  /** To standard output. */
  readonly print: (text: string) => void;
};

/** What this program was built from and runs on, in the terms of /version. */
export type Build = Readonly<Record<"gitCommit" | "gitTreeState" | "buildDate" | "compiler" | "platform", string>>;

/** Encodes one gzip stream. Each call returns the next bytes to send, which a reader can decode at once. */
export interface GzipStream {
  compress(bytes: Uint8Array): Uint8Array;
  /** Adds the bytes without compressing them. */
  store(bytes: Uint8Array): Uint8Array;
  end(): Uint8Array;
}

/** A store in this process, which no other server writes to. */
export type LocalStore = {
  readonly client: EtcdClient;
  /** Every later revision is handed to `deliver` as it is written. */
  follow(deliver: (record: RevisionRecord) => void): void;
};

export type ApiserverWorld = {
  readonly build?: Promise<Build> | undefined;
  /** /statusz and /flagz. */
  readonly zPages?: ZPages | undefined;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly scope: Scope;
  readonly telemetry: Telemetry;
  readonly rpcClient: RpcClient;
  /** Takes the place of --etcd-servers. */
  readonly localStore?: LocalStore | undefined;
  /** For KMS plugins. If undefined, they are called with `rpcClient`, like the store. */
  readonly kmsClient?: RpcClient | undefined;
  /** Detects unreachable store hosts. Without it, failover waits for a timeout. */
  readonly netProbe?: NetProbe | undefined;
  /** The nodes that this machine cannot reach. Webhooks and aggregated APIs are called on the others. */
  readonly avoidance?: Avoidance | undefined;
  readonly httpServer: HttpServer;
  readonly httpClient: HttpClient;
  /** The networks that --egress-selector-config-file names. `httpClient` takes their routes. */
  readonly egressNetworks?: readonly string[] | undefined;
  /** Undefined: without an event log, fed by the store's watch. */
  readonly eventBus: EventBus | undefined;
  /** Undefined: container logs are not stored. */
  readonly logStores?: LogStores | undefined;
  /** Gets a JSON document from this server's supervisor, or throws AppError `net.unreachable`. Undefined without one. */
  readonly askSupervisor?: ((path: string) => Promise<unknown>) | undefined;
  readonly tokenKeys: TokenKeys;
  /** Undefined where no flag names a file. */
  readonly files?: HostFiles | undefined;
  /** Undefined where nothing is encrypted at rest. */
  readonly ciphers?: Ciphers | undefined;
  /** Undefined if no external token issuer is configured. */
  readonly verifyJwt?: VerifyJwt | undefined;
  /** Verifies the signature of a certificate request. Undefined only in simulations, which have no cryptography. */
  readonly verifySignature?: ((request: CertificateRequest) => boolean) | undefined;
  /** Compresses a streamed response body with gzip. */
  readonly compressPieces?: ((pieces: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>) | undefined;
  /** Undefined: watches are not compressed. */
  readonly gzipStream?: (() => GzipStream) | undefined;
  /** SHA-256 in hex. Without it, discovery has no storage version hashes, and the server holds no Lease. */
  readonly sha256?: ((text: string) => string) | undefined;
  /** Undefined: the server holds no Lease. */
  readonly hostname?: string | undefined;
  /** gzip of a response body. */
  readonly compress: (bytes: Uint8Array) => Promise<Uint8Array>;
};
