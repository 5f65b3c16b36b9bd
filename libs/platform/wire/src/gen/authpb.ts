// Generated from proto/ (package authpb) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { emptyBytes, type Init } from "@keelson/base";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type UserAddOptions = {
  readonly noPassword: boolean;
};

export const UserAddOptions = {
  write(m: Init<UserAddOptions>, w: ByteWriter): void {
    if (m.noPassword === true) {
      w.uint32(8);
      w.bool(m.noPassword);
    }
  },
  encode(message: Init<UserAddOptions>): Uint8Array {
    const w = new ByteWriter();
    UserAddOptions.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): UserAddOptions {
    let noPassword: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          noPassword = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { noPassword };
  },
  decode(bytes: Uint8Array): UserAddOptions {
    return UserAddOptions.read(new ByteReader(bytes));
  },
};


export const Type = {
  READ: 0,
  WRITE: 1,
  READWRITE: 2,
} as const;


export type Permission = {
  readonly permType: number;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
};

export const Permission = {
  write(m: Init<Permission>, w: ByteWriter): void {
    if (m.permType !== undefined && m.permType !== 0) {
      w.uint32(8);
      w.int32(m.permType);
    }
    if (m.key !== undefined && m.key.length > 0) {
      w.uint32(18);
      w.bytes(m.key);
    }
    if (m.rangeEnd !== undefined && m.rangeEnd.length > 0) {
      w.uint32(26);
      w.bytes(m.rangeEnd);
    }
  },
  encode(message: Init<Permission>): Uint8Array {
    const w = new ByteWriter();
    Permission.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Permission {
    let permType: number = 0;
    let keyValue: Uint8Array = emptyBytes;
    let rangeEnd: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          permType = r.int32();
          break;
        }
        case 18: {
          keyValue = r.bytes();
          break;
        }
        case 26: {
          rangeEnd = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { permType, key: keyValue, rangeEnd };
  },
  decode(bytes: Uint8Array): Permission {
    return Permission.read(new ByteReader(bytes));
  },
};


export type User = {
  readonly name: Uint8Array;
  readonly password: Uint8Array;
  readonly roles: readonly string[];
  readonly options: UserAddOptions | undefined;
};

export const User = {
  write(m: Init<User>, w: ByteWriter): void {
    if (m.name !== undefined && m.name.length > 0) {
      w.uint32(10);
      w.bytes(m.name);
    }
    if (m.password !== undefined && m.password.length > 0) {
      w.uint32(18);
      w.bytes(m.password);
    }
    if (m.roles !== undefined) {
      for (const item of m.roles) {
        w.uint32(26);
        w.string(item);
      }
    }
    if (m.options !== undefined) {
      w.uint32(34);
      if (m.options instanceof Uint8Array) w.bytes(m.options);
      else {
        const start = w.open();
        UserAddOptions.write(m.options, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<User>): Uint8Array {
    const w = new ByteWriter();
    User.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): User {
    let name: Uint8Array = emptyBytes;
    let password: Uint8Array = emptyBytes;
    let roles: string[] = [];
    let options: UserAddOptions | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.bytes();
          break;
        }
        case 18: {
          password = r.bytes();
          break;
        }
        case 26: {
          roles.push(r.string());
          break;
        }
        case 34: {
          options = UserAddOptions.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, password, roles, options };
  },
  decode(bytes: Uint8Array): User {
    return User.read(new ByteReader(bytes));
  },
};


export type Role = {
  readonly name: Uint8Array;
  readonly keyPermission: readonly Permission[];
};

export const Role = {
  write(m: Init<Role>, w: ByteWriter): void {
    if (m.name !== undefined && m.name.length > 0) {
      w.uint32(10);
      w.bytes(m.name);
    }
    if (m.keyPermission !== undefined) {
      for (const item of m.keyPermission) {
        w.uint32(18);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Permission.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<Role>): Uint8Array {
    const w = new ByteWriter();
    Role.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Role {
    let name: Uint8Array = emptyBytes;
    let keyPermission: Permission[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.bytes();
          break;
        }
        case 18: {
          keyPermission.push(Permission.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, keyPermission };
  },
  decode(bytes: Uint8Array): Role {
    return Role.read(new ByteReader(bytes));
  },
};
