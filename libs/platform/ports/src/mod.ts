// The ports: interfaces to the outside world. libs/platform/adapters and the simulator implement them; loops and services take
// them as arguments.
export { portErrorCodes } from "./error-codes.ts";
export type { ByteStream } from "./byte-stream.ts";
export type { CertificateAuthority, CertificateOrder, CertificateRequest } from "./certificate-authority.ts";
export type { CipherKey, CipherName, Ciphers } from "./ciphers.ts";
export type { Clock, Timer } from "./clock.ts";
export type { Compression } from "./compression.ts";
export type { ConnectionListener, Connections } from "./connections.ts";
export { type Damage, DamageError, type DamageListener, type ValueName } from "./damage.ts";
export type { DatagramPeer, Datagrams, DatagramSocket } from "./datagrams.ts";
export type { Disk, DiskFile } from "./disk.ts";
export type { Entropy } from "./entropy.ts";
export type {
  BusMessage,
  BusSubscription,
  EventBus,
  PublishAck,
  ReplayMessage,
  ReplayOptions,
  StreamConfig,
  StreamState,
} from "./event-bus.ts";
export type { FileFacts, FileKind, FileTree, Ownership, PinnedFile } from "./file-tree.ts";
export type {
  HttpClient,
  ClientTls,
  HttpClientRequest,
  HttpClientResponse,
  HttpHandler,
  HttpHeaders,
  HttpListener,
  HttpListenOptions,
  HttpOrigin,
  HttpRequest,
  HttpResponse,
  HttpServer,
  HttpUpgrade,
  OriginOptions,
  ProxyChoice,
} from "./http.ts";
export type {
  HeaderEdit,
  HttpRelay,
  Passed,
  RelayExchange,
  RelayListenOptions,
  RelayTarget,
  ServerCertificate,
} from "./http-relay.ts";
export type { EchoMessage, EchoSocket, IcmpEcho } from "./icmp-echo.ts";
export type { TcpChallenge, TcpChallenges, TcpEnd } from "./tcp-challenges.ts";
export type { Lifeline, Lifelines, OnBeat } from "./lifeline.ts";
export type { Names, ServiceRecord } from "./names.ts";
export type { NetProbe, ProbeAnswer } from "./net-probe.ts";
export type {
  CommitBarrier,
  DeferredChanges,
  FlushTime,
  StorageFiles,
  StoragePressure,
  StoredFile,
  OrderedStorage,
  OrderedTable,
  RangeOptions,
  TableEntry,
  TablesSnapshot,
} from "./ordered-storage.ts";
export type { CertificateFacts, NewPodKey, OwnCertificates, OwnNames } from "./own-certificates.ts";
export type {
  FollowedProgram,
  ProgramOptions,
  ProgramResult,
  Programs,
  Terminal,
  TerminalOptions,
} from "./programs.ts";
export type {
  PlainHttpAnswer,
  RpcCallContext,
  RpcCallOptions,
  RpcChannel,
  RpcClient,
  RpcConnection,
  RpcListener,
  RpcListenOptions,
  RpcMetadata,
  RpcMethod,
  RpcRegistration,
  RpcServer,
  RpcSink,
  RpcStatusCode,
  RpcStream,
  RpcTraffic,
  ServerTls,
  StreamHandler,
  TlsMaterial,
  UnaryHandler,
} from "./rpc.ts";
export { RpcError, RpcPieces, rpcStatus, streaming, unary } from "./rpc.ts";
export type { OwnedScope, Scope } from "./scope.ts";
export type { SelfSignedOrder, Secrets, Sha256, TokenSigner, TokenSignerOptions } from "./secrets.ts";
export { bcryptCosts } from "./secrets.ts";
export type {
  Attributes,
  Counter,
  Gauge,
  Histogram,
  Logger,
  LogLevel,
  Metrics,
  Span,
  SpanOptions,
  Telemetry,
  TraceParent,
} from "./telemetry.ts";
export type { LogMessage, LogStore, LogStores } from "./log-store.ts";
export type { MessageStream, StreamExtent, StreamMessage } from "./message-stream.ts";
export { readRpcTimeout, timerMsMax } from "./rpc-timeout.ts";
