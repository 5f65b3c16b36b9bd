// Streaming protocols of Kubernetes (exec, attach, port-forward) without I/O: bytes in, bytes out.
export { ExecTranslator } from "./exec/exec-translator.ts";
export type { ExecStreams } from "./exec/stream-options.ts";
export { kubeletQuery, streamsOfApi, streamsOfKubelet } from "./exec/stream-options.ts";
export { TunnelTranslator } from "./forward/tunnel.ts";
export { readingProtocols, ReadingTranslator } from "./reading/reading-translator.ts";
export type { Translator } from "./translator.ts";
export { WebSocketEnd } from "./websocket/server-end.ts";
export { type ExecEnd, execProtocols, SpdyExecEnd, WebSocketExecEnd } from "./exec/runtime-end.ts";
