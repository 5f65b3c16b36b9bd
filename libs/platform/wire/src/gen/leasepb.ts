// Generated from proto/ (package leasepb) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import type { Init } from "@keelson/base";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";

export type Lease = {
  readonly ID: bigint;
  readonly TTL: number;
  readonly RemainingTTL: number;
};

export const Lease = {
  write(m: Init<Lease>, w: ByteWriter): void {
    if (m.ID !== undefined && m.ID !== 0n) {
      w.uint32(8);
      w.bigint64(m.ID);
    }
    if (m.TTL !== undefined && m.TTL !== 0) {
      w.uint32(16);
      w.int64(m.TTL);
    }
    if (m.RemainingTTL !== undefined && m.RemainingTTL !== 0) {
      w.uint32(24);
      w.int64(m.RemainingTTL);
    }
  },
  encode(message: Init<Lease>): Uint8Array {
    const w = new ByteWriter();
    Lease.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Lease {
    let ID: bigint = 0n;
    let TTL: number = 0;
    let RemainingTTL: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          ID = r.bigint64();
          break;
        }
        case 16: {
          TTL = r.int64();
          break;
        }
        case 24: {
          RemainingTTL = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { ID, TTL, RemainingTTL };
  },
  decode(bytes: Uint8Array): Lease {
    return Lease.read(new ByteReader(bytes));
  },
};
