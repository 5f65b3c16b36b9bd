// HTTP: servers (HTTP/2 and HTTP/1.1 with TLS) and pooled clients.
export { createNodeHttpClient } from "./client.ts";
export { compressGzip, compressGzipPieces, GzipStream } from "./compress.ts";
export { createNodeHttpServer } from "./server.ts";
