// Service, method and message definitions, loaded by protobufjs from the descriptors of proto/. Messages have the shape of the
// types in @keelson/wire: every field is present with its default, except absent messages; 64-bit integers are numbers, or
// bigints where the .proto says `jstype = JS_STRING`.
import protobuf, { type FieldBase, type INamespace, type Type } from "protobufjs/light.js";
import { emptyBytes, must } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";

type Fields = Readonly<Record<string, unknown>>;

export class ProtoDefinitions {
  readonly #root: protobuf.Root;
  readonly #methods = new Map<string, RpcMethod<unknown, unknown>>();

  constructor(descriptor: INamespace) {
    this.#root = protobuf.Root.fromJSON(descriptor);
  }

  /** The method at `/package.Service/Method`. It must be defined. */
  method<Request, Response>(path: string): RpcMethod<Request, Response> {
    let method = this.#methods.get(path);
    if (method === undefined) this.#methods.set(path, (method = this.#load(path)));
    return method as RpcMethod<Request, Response>;
  }

  #load(path: string): RpcMethod<unknown, unknown> {
    const [, service = "", name = ""] = path.split("/");
    const method = must(this.#root.lookupService(service).methods[name], `${path} is defined in proto/`);
    method.resolve();
    const request = must(method.resolvedRequestType ?? undefined, "a method has a request type");
    const response = must(method.resolvedResponseType ?? undefined, "a method has a response type");
    return {
      path,
      requestStream: method.requestStream === true,
      responseStream: method.responseStream === true,
      encodeRequest: (message) => request.encode(toProtobuf(request, message)).finish(),
      decodeRequest: (bytes) => fromProtobuf(request, request.decode(bytes)),
      encodeResponse: (message) => response.encode(toProtobuf(response, message)).finish(),
      decodeResponse: (bytes) => fromProtobuf(response, response.decode(bytes)),
    };
  }
}

/** A nested message may be given as its wire bytes. */
function toProtobuf(type: Type, message: unknown): object {
  if (message instanceof Uint8Array) return type.decode(message);
  const result: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const value = (message as Fields)[field.name];
    if (value === undefined) continue;
    const nested = messageTypeOf(field);
    result[field.name] = mapValues(field, value, (item) => {
      if (nested !== undefined) return toProtobuf(nested, item);
      return typeof item === "bigint" ? item.toString() : item;
    });
  }
  return result;
}

function fromProtobuf(type: Type, message: unknown): Fields {
  const result: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const nested = messageTypeOf(field);
    const hasPresence = !field.repeated && !field.map && (nested !== undefined || field.partOf !== null);
    result[field.name] =
      hasPresence && !Object.hasOwn(message as Fields, field.name)
        ? undefined
        : mapValues(field, (message as Fields)[field.name], (item) =>
            nested === undefined ? scalarOf(field, item) : fromProtobuf(nested, item),
          );
  }
  return result;
}

function scalarOf(field: FieldBase, value: unknown): unknown {
  // The default of a bytes field is an empty array.
  if (field.bytes) return value instanceof Uint8Array ? value : emptyBytes;
  if (!field.long) return value;
  const digits = (value as { toString(): string }).toString();
  if (field.options?.["jstype"] === "JS_STRING") return BigInt(digits);
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(digits), Number.MAX_SAFE_INTEGER));
}

/** Converts the one value of a field, or each value of a repeated field or map. Maps have no inherited keys. */
function mapValues(field: FieldBase, value: unknown, convert: (item: unknown) => unknown): unknown {
  if (field.repeated) return (value as readonly unknown[]).map((item) => convert(item));
  if (!field.map) return convert(value);
  const map = Object.create(null) as Record<string, unknown>;
  for (const [key, item] of Object.entries(value as Fields)) if (item !== undefined) map[key] = convert(item);
  return map;
}

function messageTypeOf(field: FieldBase): Type | undefined {
  const { resolvedType } = field.resolve();
  return resolvedType instanceof protobuf.Type ? resolvedType : undefined;
}
