// Codecs that protobufjs builds from the descriptors of proto/. Messages have the shape of the
// generated types: every field is present with its default, except absent messages; 64-bit integers are numbers, or
// bigints where the .proto says `jstype = JS_STRING`.
import protobuf, { type FieldBase, type INamespace, type Type } from "protobufjs/light.js";
import { emptyBytes, type Init, messageOf, must } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { WireError } from "./byte-reader.ts";

type Fields = Readonly<Record<string, unknown>>;

export interface MessageCodec<Message> {
  readonly encode: (message: Init<Message>) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => Message;
}

/** Nothing is looked up or compiled before its first use. */
export class ProtoDefinitions {
  readonly #descriptor: INamespace;
  #loaded: protobuf.Root | undefined;

  constructor(descriptor: INamespace) {
    this.#descriptor = descriptor;
  }

  /** The message `package.Message`. */
  message<Message>(name: string): MessageCodec<Message> {
    return codecOf(() => this.#root.lookupType(name));
  }

  /** The method at `/package.Service/Method`. */
  method<Request, Response>(
    path: string,
    { requestStream = false, responseStream = false } = {},
  ): RpcMethod<Request, Response> {
    const request = codecOf<Request>(() => this.#resolve(path).resolvedRequestType);
    const response = codecOf<Response>(() => this.#resolve(path).resolvedResponseType);
    return {
      path,
      requestStream,
      responseStream,
      encodeRequest: request.encode,
      decodeRequest: request.decode,
      encodeResponse: response.encode,
      decodeResponse: response.decode,
    };
  }

  get #root(): protobuf.Root {
    return (this.#loaded ??= protobuf.Root.fromJSON(this.#descriptor));
  }

  #resolve(path: string): protobuf.Method {
    const [, service = "", name = ""] = path.split("/");
    const method = must(this.#root.lookupService(service).methods[name], `${path} is defined in proto/`);
    method.resolve();
    return method;
  }
}

function codecOf<Message>(lookUp: () => Type | null): MessageCodec<Message> {
  let found: Type | undefined;
  const type = (): Type => (found ??= must(lookUp() ?? undefined, "the message is defined in proto/"));
  return {
    encode: (message) => type().encode(toProtobuf(type(), message)).finish(),
    decode: (bytes) => fromProtobuf(type(), decode(type(), bytes)) as Message,
  };
}

function decode(type: Type, bytes: Uint8Array): unknown {
  try {
    return type.decode(bytes);
  } catch (error) {
    throw new WireError(messageOf(error));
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
