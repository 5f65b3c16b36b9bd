// Generated from proto/ (package grpc.reflection.v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import type { Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type ServerReflectionRequest = {
  readonly host: string;
  readonly fileByFilename: string | undefined;
  readonly fileContainingSymbol: string | undefined;
  readonly fileContainingExtension: ExtensionRequest | undefined;
  readonly allExtensionNumbersOfType: string | undefined;
  readonly listServices: string | undefined;
};

export const ServerReflectionRequest = {
  write(m: Init<ServerReflectionRequest>, w: ByteWriter): void {
    if (m.host !== undefined && m.host !== "") {
      w.uint32(10);
      w.string(m.host);
    }
    if (m.fileByFilename !== undefined) {
      w.uint32(26);
      w.string(m.fileByFilename);
    }
    if (m.fileContainingSymbol !== undefined) {
      w.uint32(34);
      w.string(m.fileContainingSymbol);
    }
    if (m.fileContainingExtension !== undefined) {
      w.uint32(42);
      if (m.fileContainingExtension instanceof Uint8Array) w.bytes(m.fileContainingExtension);
      else {
        const start = w.open();
        ExtensionRequest.write(m.fileContainingExtension, w);
        w.close(start);
      };
    }
    if (m.allExtensionNumbersOfType !== undefined) {
      w.uint32(50);
      w.string(m.allExtensionNumbersOfType);
    }
    if (m.listServices !== undefined) {
      w.uint32(58);
      w.string(m.listServices);
    }
  },
  encode(message: Init<ServerReflectionRequest>): Uint8Array {
    const w = new ByteWriter();
    ServerReflectionRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ServerReflectionRequest {
    let host: string = "";
    let fileByFilename: string | undefined = undefined;
    let fileContainingSymbol: string | undefined = undefined;
    let fileContainingExtension: ExtensionRequest | undefined = undefined;
    let allExtensionNumbersOfType: string | undefined = undefined;
    let listServices: string | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          host = r.string();
          break;
        }
        case 26: {
          fileByFilename = r.string();
          fileContainingSymbol = undefined;
          fileContainingExtension = undefined;
          allExtensionNumbersOfType = undefined;
          listServices = undefined;
          break;
        }
        case 34: {
          fileContainingSymbol = r.string();
          fileByFilename = undefined;
          fileContainingExtension = undefined;
          allExtensionNumbersOfType = undefined;
          listServices = undefined;
          break;
        }
        case 42: {
          fileContainingExtension = ExtensionRequest.read(r.nested());
          fileByFilename = undefined;
          fileContainingSymbol = undefined;
          allExtensionNumbersOfType = undefined;
          listServices = undefined;
          break;
        }
        case 50: {
          allExtensionNumbersOfType = r.string();
          fileByFilename = undefined;
          fileContainingSymbol = undefined;
          fileContainingExtension = undefined;
          listServices = undefined;
          break;
        }
        case 58: {
          listServices = r.string();
          fileByFilename = undefined;
          fileContainingSymbol = undefined;
          fileContainingExtension = undefined;
          allExtensionNumbersOfType = undefined;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { host, fileByFilename, fileContainingSymbol, fileContainingExtension, allExtensionNumbersOfType, listServices };
  },
  decode(bytes: Uint8Array): ServerReflectionRequest {
    return ServerReflectionRequest.read(new ByteReader(bytes));
  },
};


export type ExtensionRequest = {
  readonly containingType: string;
  readonly extensionNumber: number;
};

export const ExtensionRequest = {
  write(m: Init<ExtensionRequest>, w: ByteWriter): void {
    if (m.containingType !== undefined && m.containingType !== "") {
      w.uint32(10);
      w.string(m.containingType);
    }
    if (m.extensionNumber !== undefined && m.extensionNumber !== 0) {
      w.uint32(16);
      w.int32(m.extensionNumber);
    }
  },
  encode(message: Init<ExtensionRequest>): Uint8Array {
    const w = new ByteWriter();
    ExtensionRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ExtensionRequest {
    let containingType: string = "";
    let extensionNumber: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          containingType = r.string();
          break;
        }
        case 16: {
          extensionNumber = r.int32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { containingType, extensionNumber };
  },
  decode(bytes: Uint8Array): ExtensionRequest {
    return ExtensionRequest.read(new ByteReader(bytes));
  },
};


export type ServerReflectionResponse = {
  readonly validHost: string;
  readonly originalRequest: ServerReflectionRequest | undefined;
  readonly fileDescriptorResponse: FileDescriptorResponse | undefined;
  readonly allExtensionNumbersResponse: ExtensionNumberResponse | undefined;
  readonly listServicesResponse: ListServiceResponse | undefined;
  readonly errorResponse: ErrorResponse | undefined;
};

export const ServerReflectionResponse = {
  write(m: Init<ServerReflectionResponse>, w: ByteWriter): void {
    if (m.validHost !== undefined && m.validHost !== "") {
      w.uint32(10);
      w.string(m.validHost);
    }
    if (m.originalRequest !== undefined) {
      w.uint32(18);
      if (m.originalRequest instanceof Uint8Array) w.bytes(m.originalRequest);
      else {
        const start = w.open();
        ServerReflectionRequest.write(m.originalRequest, w);
        w.close(start);
      };
    }
    if (m.fileDescriptorResponse !== undefined) {
      w.uint32(34);
      if (m.fileDescriptorResponse instanceof Uint8Array) w.bytes(m.fileDescriptorResponse);
      else {
        const start = w.open();
        FileDescriptorResponse.write(m.fileDescriptorResponse, w);
        w.close(start);
      };
    }
    if (m.allExtensionNumbersResponse !== undefined) {
      w.uint32(42);
      if (m.allExtensionNumbersResponse instanceof Uint8Array) w.bytes(m.allExtensionNumbersResponse);
      else {
        const start = w.open();
        ExtensionNumberResponse.write(m.allExtensionNumbersResponse, w);
        w.close(start);
      };
    }
    if (m.listServicesResponse !== undefined) {
      w.uint32(50);
      if (m.listServicesResponse instanceof Uint8Array) w.bytes(m.listServicesResponse);
      else {
        const start = w.open();
        ListServiceResponse.write(m.listServicesResponse, w);
        w.close(start);
      };
    }
    if (m.errorResponse !== undefined) {
      w.uint32(58);
      if (m.errorResponse instanceof Uint8Array) w.bytes(m.errorResponse);
      else {
        const start = w.open();
        ErrorResponse.write(m.errorResponse, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<ServerReflectionResponse>): Uint8Array {
    const w = new ByteWriter();
    ServerReflectionResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ServerReflectionResponse {
    let validHost: string = "";
    let originalRequest: ServerReflectionRequest | undefined = undefined;
    let fileDescriptorResponse: FileDescriptorResponse | undefined = undefined;
    let allExtensionNumbersResponse: ExtensionNumberResponse | undefined = undefined;
    let listServicesResponse: ListServiceResponse | undefined = undefined;
    let errorResponse: ErrorResponse | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          validHost = r.string();
          break;
        }
        case 18: {
          originalRequest = ServerReflectionRequest.read(r.nested());
          break;
        }
        case 34: {
          fileDescriptorResponse = FileDescriptorResponse.read(r.nested());
          allExtensionNumbersResponse = undefined;
          listServicesResponse = undefined;
          errorResponse = undefined;
          break;
        }
        case 42: {
          allExtensionNumbersResponse = ExtensionNumberResponse.read(r.nested());
          fileDescriptorResponse = undefined;
          listServicesResponse = undefined;
          errorResponse = undefined;
          break;
        }
        case 50: {
          listServicesResponse = ListServiceResponse.read(r.nested());
          fileDescriptorResponse = undefined;
          allExtensionNumbersResponse = undefined;
          errorResponse = undefined;
          break;
        }
        case 58: {
          errorResponse = ErrorResponse.read(r.nested());
          fileDescriptorResponse = undefined;
          allExtensionNumbersResponse = undefined;
          listServicesResponse = undefined;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { validHost, originalRequest, fileDescriptorResponse, allExtensionNumbersResponse, listServicesResponse, errorResponse };
  },
  decode(bytes: Uint8Array): ServerReflectionResponse {
    return ServerReflectionResponse.read(new ByteReader(bytes));
  },
};


export type FileDescriptorResponse = {
  readonly fileDescriptorProto: readonly Uint8Array[];
};

export const FileDescriptorResponse = {
  write(m: Init<FileDescriptorResponse>, w: ByteWriter): void {
    if (m.fileDescriptorProto !== undefined) {
      for (const item of m.fileDescriptorProto) {
        w.uint32(10);
        w.bytes(item);
      }
    }
  },
  encode(message: Init<FileDescriptorResponse>): Uint8Array {
    const w = new ByteWriter();
    FileDescriptorResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): FileDescriptorResponse {
    let fileDescriptorProto: Uint8Array[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          fileDescriptorProto.push(r.bytes());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { fileDescriptorProto };
  },
  decode(bytes: Uint8Array): FileDescriptorResponse {
    return FileDescriptorResponse.read(new ByteReader(bytes));
  },
};


export type ExtensionNumberResponse = {
  readonly baseTypeName: string;
  readonly extensionNumber: readonly number[];
};

export const ExtensionNumberResponse = {
  write(m: Init<ExtensionNumberResponse>, w: ByteWriter): void {
    if (m.baseTypeName !== undefined && m.baseTypeName !== "") {
      w.uint32(10);
      w.string(m.baseTypeName);
    }
    if (m.extensionNumber !== undefined && m.extensionNumber.length > 0) {
      w.uint32(18);
      const packed = w.open();
      for (const item of m.extensionNumber) w.int32(item);
      w.close(packed);
    }
  },
  encode(message: Init<ExtensionNumberResponse>): Uint8Array {
    const w = new ByteWriter();
    ExtensionNumberResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ExtensionNumberResponse {
    let baseTypeName: string = "";
    let extensionNumber: number[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          baseTypeName = r.string();
          break;
        }
        case 16: {
          extensionNumber.push(r.int32());
          break;
        }
        case 18: {
          const packed = r.nested();
          while (!packed.done) extensionNumber.push(packed.int32());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { baseTypeName, extensionNumber };
  },
  decode(bytes: Uint8Array): ExtensionNumberResponse {
    return ExtensionNumberResponse.read(new ByteReader(bytes));
  },
};


export type ListServiceResponse = {
  readonly service: readonly ServiceResponse[];
};

export const ListServiceResponse = {
  write(m: Init<ListServiceResponse>, w: ByteWriter): void {
    if (m.service !== undefined) {
      for (const item of m.service) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ServiceResponse.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<ListServiceResponse>): Uint8Array {
    const w = new ByteWriter();
    ListServiceResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListServiceResponse {
    let service: ServiceResponse[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          service.push(ServiceResponse.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { service };
  },
  decode(bytes: Uint8Array): ListServiceResponse {
    return ListServiceResponse.read(new ByteReader(bytes));
  },
};


export type ServiceResponse = {
  readonly name: string;
};

export const ServiceResponse = {
  write(m: Init<ServiceResponse>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
  },
  encode(message: Init<ServiceResponse>): Uint8Array {
    const w = new ByteWriter();
    ServiceResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ServiceResponse {
    let name: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name };
  },
  decode(bytes: Uint8Array): ServiceResponse {
    return ServiceResponse.read(new ByteReader(bytes));
  },
};


export type ErrorResponse = {
  readonly errorCode: number;
  readonly errorMessage: string;
};

export const ErrorResponse = {
  write(m: Init<ErrorResponse>, w: ByteWriter): void {
    if (m.errorCode !== undefined && m.errorCode !== 0) {
      w.uint32(8);
      w.int32(m.errorCode);
    }
    if (m.errorMessage !== undefined && m.errorMessage !== "") {
      w.uint32(18);
      w.string(m.errorMessage);
    }
  },
  encode(message: Init<ErrorResponse>): Uint8Array {
    const w = new ByteWriter();
    ErrorResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ErrorResponse {
    let errorCode: number = 0;
    let errorMessage: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          errorCode = r.int32();
          break;
        }
        case 18: {
          errorMessage = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { errorCode, errorMessage };
  },
  decode(bytes: Uint8Array): ErrorResponse {
    return ErrorResponse.read(new ByteReader(bytes));
  },
};


export const ServerReflection = {
  ServerReflectionInfo: {
    path: "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
    requestStream: true,
    responseStream: true,
    encodeRequest: ServerReflectionRequest.encode,
    decodeRequest: ServerReflectionRequest.decode,
    encodeResponse: ServerReflectionResponse.encode,
    decodeResponse: ServerReflectionResponse.decode,
  } satisfies RpcMethod<ServerReflectionRequest, ServerReflectionResponse> as RpcMethod<ServerReflectionRequest, ServerReflectionResponse>,
};
