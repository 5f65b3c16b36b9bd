// Names that only Keelson's own packages share. No release promises them.
export { type ExecEnd, type ExecInput, execProtocols, SpdyExecEnd, WebSocketExecEnd } from "./exec/runtime-end.ts";
