// Loads node:http without its lazy exports. A named import would also load undici for WebSocket clients, which takes
// ten times as long as the rest, at the start of every process.
export const { Agent, createServer, get, request, ServerResponse, STATUS_CODES } =
  process.getBuiltinModule("node:http");
