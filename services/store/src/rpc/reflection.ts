// gRPC server reflection, so that grpcurl and similar tools need no proto files. It serves only definitions, which are public.
import { assert, decodeBase64, type Init } from "@keelson/base";
import { rpcStatus, streaming, type RpcRegistration } from "@keelson/ports";
import { type FileDescriptor, reflectionpb, storeFileDescriptors } from "@keelson/wire/reflection";
import type { StopSignal } from "./stop-signal.ts";

type Response = Init<reflectionpb.ServerReflectionResponse>;

const v1 = reflectionpb.ServerReflection.ServerReflectionInfo;
/** Many clients, such as Python's, know only v1alpha, which has the same messages. */
export const reflectionMethods = [v1, { ...v1, path: v1.path.replace(".v1.", ".v1alpha.") }];

/** Adds the reflection service, which lists itself and the services of these registrations. */
export function withReflection(registrations: readonly RpcRegistration[], stop: StopSignal): RpcRegistration[] {
  const methods = [v1, ...registrations.map(({ method }) => method)];
  const services = [...new Set(methods.map(({ path }) => path.slice(1, path.lastIndexOf("/"))))].sort();
  const reflection = reflectionMethods.map((method) =>
    streaming(method, async (requests, sink) => {
      const serve = async (): Promise<void> => {
        for await (const request of requests) {
          const response = { validHost: request.host, originalRequest: request, ...respond(request, services) };
          if (!sink.send(response)) await sink.drained();
        }
      };
      // Tools keep this stream open while they run, which must not delay a shutdown.
      await stop.race(serve());
    }),
  );
  return [...registrations, ...reflection];
}

function respond(request: reflectionpb.ServerReflectionRequest, services: readonly string[]): Response {
  const { listServices, fileByFilename, fileContainingSymbol, allExtensionNumbersOfType: baseTypeName } = request;
  if (listServices !== undefined) return { listServicesResponse: { service: services.map((name) => ({ name })) } };
  if (fileByFilename !== undefined) {
    const file = storeFileDescriptors.find(({ name }) => name === fileByFilename);
    return file === undefined ? notFound("file") : withImports(file);
  }
  if (fileContainingSymbol !== undefined) {
    const file = fileDefining(fileContainingSymbol);
    return file === undefined ? notFound("symbol") : withImports(file);
  }
  // No message of the store has extensions.
  if (request.fileContainingExtension !== undefined) return notFound("extension");
  if (baseTypeName !== undefined)
    return fileDefining(baseTypeName) === undefined
      ? notFound("type")
      : { allExtensionNumbersResponse: { baseTypeName } };
  return { errorResponse: { errorCode: rpcStatus.invalidArgument, errorMessage: "the request is empty" } };
}

function fileDefining(symbol: string): FileDescriptor | undefined {
  const dot = symbol.lastIndexOf(".");
  const parent = symbol.slice(0, dot);
  const member = symbol.slice(dot + 1);
  return storeFileDescriptors.find(
    ({ symbols }) =>
      Object.hasOwn(symbols, symbol) || (Object.hasOwn(symbols, parent) && symbols[parent]?.includes(member)),
  );
}

/** Clients expect the requested file first, and then all that it imports directly or indirectly. */
function withImports(file: FileDescriptor): Response {
  const files = new Set([file]);
  for (const { imports } of files)
    for (const other of storeFileDescriptors) if (imports.includes(other.name)) files.add(other);
  const fileDescriptorProto = [...files].map(({ base64 }) => {
    const decoded = decodeBase64(base64);
    assert(decoded.ok, "a generated descriptor is base64");
    return decoded.bytes;
  });
  return { fileDescriptorResponse: { fileDescriptorProto } };
}

function notFound(what: string): Response {
  return { errorResponse: { errorCode: rpcStatus.notFound, errorMessage: `${what} not found` } };
}
