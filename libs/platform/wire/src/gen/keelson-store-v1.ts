// Generated from proto/ (package keelson.store.v1) by libs/platform/wire/gen. Do not edit; change the .proto and run `npm run gen`.
import { emptyBytes, type Init } from "@keelson/base";
import type { RpcMethod } from "@keelson/ports";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";
import { Event, KeyValue } from "./mvccpb.ts";
import { AlarmMember, AlarmRequest, AuthRoleAddRequest, AuthRoleDeleteRequest, AuthRoleGrantPermissionRequest, AuthRoleRevokePermissionRequest, AuthUserDeleteRequest, AuthUserGrantRoleRequest, AuthUserRevokeRoleRequest, CompactionRequest, DeleteRangeRequest, LeaseGrantRequest, LeaseRevokeRequest, Member, PutRequest, ResponseHeader, TxnRequest, TxnResponse } from "./etcdserverpb.ts";
import { Permission } from "./authpb.ts";

export type SegmentListRequest = {
  readonly clusterId: bigint;
};

export const SegmentListRequest = {
  write(m: Init<SegmentListRequest>, w: ByteWriter): void {
    if (m.clusterId !== undefined && m.clusterId !== 0n) {
      w.uint32(8);
      w.bigint64(m.clusterId);
    }
  },
  encode(message: Init<SegmentListRequest>): Uint8Array {
    const w = new ByteWriter();
    SegmentListRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SegmentListRequest {
    let clusterId: bigint = 0n;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          clusterId = r.biguint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterId };
  },
  decode(bytes: Uint8Array): SegmentListRequest {
    return SegmentListRequest.read(new ByteReader(bytes));
  },
};


export type SegmentList = {
  readonly segments: readonly ListedSegment[];
  readonly pendingAfter: number;
  readonly droppedRevision: number;
  readonly droppedTimeMs: number;
  readonly isDroppedBySize: boolean;
  readonly isStalled: boolean;
};

export const SegmentList = {
  write(m: Init<SegmentList>, w: ByteWriter): void {
    if (m.segments !== undefined) {
      for (const item of m.segments) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ListedSegment.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.pendingAfter !== undefined && m.pendingAfter !== 0) {
      w.uint32(16);
      w.int64(m.pendingAfter);
    }
    if (m.droppedRevision !== undefined && m.droppedRevision !== 0) {
      w.uint32(24);
      w.int64(m.droppedRevision);
    }
    if (m.droppedTimeMs !== undefined && m.droppedTimeMs !== 0) {
      w.uint32(32);
      w.int64(m.droppedTimeMs);
    }
    if (m.isDroppedBySize === true) {
      w.uint32(40);
      w.bool(m.isDroppedBySize);
    }
    if (m.isStalled === true) {
      w.uint32(48);
      w.bool(m.isStalled);
    }
  },
  encode(message: Init<SegmentList>): Uint8Array {
    const w = new ByteWriter();
    SegmentList.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SegmentList {
    let segments: ListedSegment[] = [];
    let pendingAfter: number = 0;
    let droppedRevision: number = 0;
    let droppedTimeMs: number = 0;
    let isDroppedBySize: boolean = false;
    let isStalled: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          segments.push(ListedSegment.read(r.nested()));
          break;
        }
        case 16: {
          pendingAfter = r.int64();
          break;
        }
        case 24: {
          droppedRevision = r.int64();
          break;
        }
        case 32: {
          droppedTimeMs = r.int64();
          break;
        }
        case 40: {
          isDroppedBySize = r.bool();
          break;
        }
        case 48: {
          isStalled = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { segments, pendingAfter, droppedRevision, droppedTimeMs, isDroppedBySize, isStalled };
  },
  decode(bytes: Uint8Array): SegmentList {
    return SegmentList.read(new ByteReader(bytes));
  },
};


export type ListedSegment = {
  readonly name: string;
  readonly after: number;
  readonly last: number;
  readonly bytes: number;
};

export const ListedSegment = {
  write(m: Init<ListedSegment>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
    if (m.after !== undefined && m.after !== 0) {
      w.uint32(16);
      w.int64(m.after);
    }
    if (m.last !== undefined && m.last !== 0) {
      w.uint32(24);
      w.int64(m.last);
    }
    if (m.bytes !== undefined && m.bytes !== 0) {
      w.uint32(32);
      w.int64(m.bytes);
    }
  },
  encode(message: Init<ListedSegment>): Uint8Array {
    const w = new ByteWriter();
    ListedSegment.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListedSegment {
    let name: string = "";
    let after: number = 0;
    let last: number = 0;
    let bytes: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        case 16: {
          after = r.int64();
          break;
        }
        case 24: {
          last = r.int64();
          break;
        }
        case 32: {
          bytes = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, after, last, bytes };
  },
  decode(bytes: Uint8Array): ListedSegment {
    return ListedSegment.read(new ByteReader(bytes));
  },
};


export type SegmentReadRequest = {
  readonly clusterId: bigint;
  readonly name: string;
  readonly offset: number;
};

export const SegmentReadRequest = {
  write(m: Init<SegmentReadRequest>, w: ByteWriter): void {
    if (m.clusterId !== undefined && m.clusterId !== 0n) {
      w.uint32(8);
      w.bigint64(m.clusterId);
    }
    if (m.name !== undefined && m.name !== "") {
      w.uint32(18);
      w.string(m.name);
    }
    if (m.offset !== undefined && m.offset !== 0) {
      w.uint32(24);
      w.int64(m.offset);
    }
  },
  encode(message: Init<SegmentReadRequest>): Uint8Array {
    const w = new ByteWriter();
    SegmentReadRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SegmentReadRequest {
    let clusterId: bigint = 0n;
    let name: string = "";
    let offset: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          clusterId = r.biguint64();
          break;
        }
        case 18: {
          name = r.string();
          break;
        }
        case 24: {
          offset = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterId, name, offset };
  },
  decode(bytes: Uint8Array): SegmentReadRequest {
    return SegmentReadRequest.read(new ByteReader(bytes));
  },
};


export type SegmentBytes = {
  readonly bytes: Uint8Array;
};

export const SegmentBytes = {
  write(m: Init<SegmentBytes>, w: ByteWriter): void {
    if (m.bytes !== undefined && m.bytes.length > 0) {
      w.uint32(10);
      w.bytes(m.bytes);
    }
  },
  encode(message: Init<SegmentBytes>): Uint8Array {
    const w = new ByteWriter();
    SegmentBytes.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SegmentBytes {
    let bytes: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          bytes = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { bytes };
  },
  decode(bytes: Uint8Array): SegmentBytes {
    return SegmentBytes.read(new ByteReader(bytes));
  },
};


export type ReadLogRequest = {
  readonly after: number;
  readonly bytesMax: number;
  readonly linearizable: boolean;
  readonly progress: BackupProgress | undefined;
  readonly acceptsPages: boolean;
  readonly firstEvent: number;
};

export const ReadLogRequest = {
  write(m: Init<ReadLogRequest>, w: ByteWriter): void {
    if (m.after !== undefined && m.after !== 0) {
      w.uint32(8);
      w.int64(m.after);
    }
    if (m.bytesMax !== undefined && m.bytesMax !== 0) {
      w.uint32(16);
      w.int64(m.bytesMax);
    }
    if (m.linearizable === true) {
      w.uint32(24);
      w.bool(m.linearizable);
    }
    if (m.progress !== undefined) {
      w.uint32(34);
      if (m.progress instanceof Uint8Array) w.bytes(m.progress);
      else {
        const start = w.open();
        BackupProgress.write(m.progress, w);
        w.close(start);
      };
    }
    if (m.acceptsPages === true) {
      w.uint32(160);
      w.bool(m.acceptsPages);
    }
    if (m.firstEvent !== undefined && m.firstEvent !== 0) {
      w.uint32(168);
      w.int64(m.firstEvent);
    }
  },
  encode(message: Init<ReadLogRequest>): Uint8Array {
    const w = new ByteWriter();
    ReadLogRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReadLogRequest {
    let after: number = 0;
    let bytesMax: number = 0;
    let linearizable: boolean = false;
    let progress: BackupProgress | undefined = undefined;
    let acceptsPages: boolean = false;
    let firstEvent: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          after = r.int64();
          break;
        }
        case 16: {
          bytesMax = r.int64();
          break;
        }
        case 24: {
          linearizable = r.bool();
          break;
        }
        case 34: {
          progress = BackupProgress.read(r.nested());
          break;
        }
        case 160: {
          acceptsPages = r.bool();
          break;
        }
        case 168: {
          firstEvent = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { after, bytesMax, linearizable, progress, acceptsPages, firstEvent };
  },
  decode(bytes: Uint8Array): ReadLogRequest {
    return ReadLogRequest.read(new ByteReader(bytes));
  },
};


export type BackupProgress = {
  readonly revision: number;
  readonly lagMs: number;
  readonly isOff: boolean;
};

export const BackupProgress = {
  write(m: Init<BackupProgress>, w: ByteWriter): void {
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(8);
      w.int64(m.revision);
    }
    if (m.lagMs !== undefined && m.lagMs !== 0) {
      w.uint32(16);
      w.int64(m.lagMs);
    }
    if (m.isOff === true) {
      w.uint32(24);
      w.bool(m.isOff);
    }
  },
  encode(message: Init<BackupProgress>): Uint8Array {
    const w = new ByteWriter();
    BackupProgress.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): BackupProgress {
    let revision: number = 0;
    let lagMs: number = 0;
    let isOff: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          revision = r.int64();
          break;
        }
        case 16: {
          lagMs = r.int64();
          break;
        }
        case 24: {
          isOff = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { revision, lagMs, isOff };
  },
  decode(bytes: Uint8Array): BackupProgress {
    return BackupProgress.read(new ByteReader(bytes));
  },
};


export type ReadLogResponse = {
  readonly clusterId: bigint;
  readonly currentRevision: number;
  readonly hasLeader: boolean;
  readonly isLeader: boolean;
  readonly revisions: readonly StoredRevision[];
  readonly isCompacted: boolean;
  readonly afterHash: number;
  readonly lastHash: number;
  readonly leases: readonly LeaseRow[];
  readonly auth: AuthMeta | undefined;
  readonly hashes: readonly number[];
  readonly lineage: Lineage | undefined;
  readonly runId: string;
  readonly eventsLeft: number;
};

export const ReadLogResponse = {
  write(m: Init<ReadLogResponse>, w: ByteWriter): void {
    if (m.clusterId !== undefined && m.clusterId !== 0n) {
      w.uint32(8);
      w.bigint64(m.clusterId);
    }
    if (m.currentRevision !== undefined && m.currentRevision !== 0) {
      w.uint32(16);
      w.int64(m.currentRevision);
    }
    if (m.hasLeader === true) {
      w.uint32(24);
      w.bool(m.hasLeader);
    }
    if (m.isLeader === true) {
      w.uint32(32);
      w.bool(m.isLeader);
    }
    if (m.revisions !== undefined) {
      for (const item of m.revisions) {
        w.uint32(42);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        StoredRevision.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.isCompacted === true) {
      w.uint32(48);
      w.bool(m.isCompacted);
    }
    if (m.afterHash !== undefined && m.afterHash !== 0) {
      w.uint32(56);
      w.uint32(m.afterHash);
    }
    if (m.lastHash !== undefined && m.lastHash !== 0) {
      w.uint32(64);
      w.uint32(m.lastHash);
    }
    if (m.leases !== undefined) {
      for (const item of m.leases) {
        w.uint32(74);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        LeaseRow.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.auth !== undefined) {
      w.uint32(82);
      if (m.auth instanceof Uint8Array) w.bytes(m.auth);
      else {
        const start = w.open();
        AuthMeta.write(m.auth, w);
        w.close(start);
      };
    }
    if (m.hashes !== undefined && m.hashes.length > 0) {
      w.uint32(90);
      const packed = w.open();
      for (const item of m.hashes) w.uint32(item);
      w.close(packed);
    }
    if (m.lineage !== undefined) {
      w.uint32(98);
      if (m.lineage instanceof Uint8Array) w.bytes(m.lineage);
      else {
        const start = w.open();
        Lineage.write(m.lineage, w);
        w.close(start);
      };
    }
    if (m.runId !== undefined && m.runId !== "") {
      w.uint32(106);
      w.string(m.runId);
    }
    if (m.eventsLeft !== undefined && m.eventsLeft !== 0) {
      w.uint32(160);
      w.int64(m.eventsLeft);
    }
  },
  encode(message: Init<ReadLogResponse>): Uint8Array {
    const w = new ByteWriter();
    ReadLogResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReadLogResponse {
    let clusterId: bigint = 0n;
    let currentRevision: number = 0;
    let hasLeader: boolean = false;
    let isLeader: boolean = false;
    let revisions: StoredRevision[] = [];
    let isCompacted: boolean = false;
    let afterHash: number = 0;
    let lastHash: number = 0;
    let leases: LeaseRow[] = [];
    let auth: AuthMeta | undefined = undefined;
    let hashes: number[] = [];
    let lineage: Lineage | undefined = undefined;
    let runId: string = "";
    let eventsLeft: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          clusterId = r.biguint64();
          break;
        }
        case 16: {
          currentRevision = r.int64();
          break;
        }
        case 24: {
          hasLeader = r.bool();
          break;
        }
        case 32: {
          isLeader = r.bool();
          break;
        }
        case 42: {
          revisions.push(StoredRevision.read(r.nested()));
          break;
        }
        case 48: {
          isCompacted = r.bool();
          break;
        }
        case 56: {
          afterHash = r.uint32();
          break;
        }
        case 64: {
          lastHash = r.uint32();
          break;
        }
        case 74: {
          leases.push(LeaseRow.read(r.nested()));
          break;
        }
        case 82: {
          auth = AuthMeta.read(r.nested());
          break;
        }
        case 88: {
          hashes.push(r.uint32());
          break;
        }
        case 90: {
          const packed = r.nested();
          while (!packed.done) hashes.push(packed.uint32());
          break;
        }
        case 98: {
          lineage = Lineage.read(r.nested());
          break;
        }
        case 106: {
          runId = r.string();
          break;
        }
        case 160: {
          eventsLeft = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterId, currentRevision, hasLeader, isLeader, revisions, isCompacted, afterHash, lastHash, leases, auth, hashes, lineage, runId, eventsLeft };
  },
  decode(bytes: Uint8Array): ReadLogResponse {
    return ReadLogResponse.read(new ByteReader(bytes));
  },
};


export type ReadAuthRequest = {

};

export const ReadAuthRequest = {
  write(_m: Init<ReadAuthRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<ReadAuthRequest>): Uint8Array {
    const w = new ByteWriter();
    ReadAuthRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReadAuthRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): ReadAuthRequest {
    return ReadAuthRequest.read(new ByteReader(bytes));
  },
};


export type AuthDump = {
  readonly enabled: boolean;
  readonly revision: number;
  readonly users: readonly AuthUser[];
  readonly roles: readonly AuthRole[];
};

export const AuthDump = {
  write(m: Init<AuthDump>, w: ByteWriter): void {
    if (m.enabled === true) {
      w.uint32(8);
      w.bool(m.enabled);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(16);
      w.int64(m.revision);
    }
    if (m.users !== undefined) {
      for (const item of m.users) {
        w.uint32(26);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        AuthUser.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.roles !== undefined) {
      for (const item of m.roles) {
        w.uint32(34);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        AuthRole.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<AuthDump>): Uint8Array {
    const w = new ByteWriter();
    AuthDump.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AuthDump {
    let enabled: boolean = false;
    let revision: number = 0;
    let users: AuthUser[] = [];
    let roles: AuthRole[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          enabled = r.bool();
          break;
        }
        case 16: {
          revision = r.uint64();
          break;
        }
        case 26: {
          users.push(AuthUser.read(r.nested()));
          break;
        }
        case 34: {
          roles.push(AuthRole.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { enabled, revision, users, roles };
  },
  decode(bytes: Uint8Array): AuthDump {
    return AuthDump.read(new ByteReader(bytes));
  },
};


export type RevisionsRequest = {
  readonly revisions: readonly number[];
  readonly bytesMax: number;
  readonly archived: boolean;
  readonly asOf: number;
};

export const RevisionsRequest = {
  write(m: Init<RevisionsRequest>, w: ByteWriter): void {
    if (m.revisions !== undefined && m.revisions.length > 0) {
      w.uint32(10);
      const packed = w.open();
      for (const item of m.revisions) w.int64(item);
      w.close(packed);
    }
    if (m.bytesMax !== undefined && m.bytesMax !== 0) {
      w.uint32(16);
      w.int64(m.bytesMax);
    }
    if (m.archived === true) {
      w.uint32(24);
      w.bool(m.archived);
    }
    if (m.asOf !== undefined && m.asOf !== 0) {
      w.uint32(32);
      w.int64(m.asOf);
    }
  },
  encode(message: Init<RevisionsRequest>): Uint8Array {
    const w = new ByteWriter();
    RevisionsRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RevisionsRequest {
    let revisions: number[] = [];
    let bytesMax: number = 0;
    let archived: boolean = false;
    let asOf: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          revisions.push(r.int64());
          break;
        }
        case 10: {
          const packed = r.nested();
          while (!packed.done) revisions.push(packed.int64());
          break;
        }
        case 16: {
          bytesMax = r.int64();
          break;
        }
        case 24: {
          archived = r.bool();
          break;
        }
        case 32: {
          asOf = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { revisions, bytesMax, archived, asOf };
  },
  decode(bytes: Uint8Array): RevisionsRequest {
    return RevisionsRequest.read(new ByteReader(bytes));
  },
};


export type RevisionsResponse = {
  readonly revisions: readonly StoredRevision[];
  readonly remaining: number;
};

export const RevisionsResponse = {
  write(m: Init<RevisionsResponse>, w: ByteWriter): void {
    if (m.revisions !== undefined) {
      for (const item of m.revisions) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        StoredRevision.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.remaining !== undefined && m.remaining !== 0) {
      w.uint32(16);
      w.int64(m.remaining);
    }
  },
  encode(message: Init<RevisionsResponse>): Uint8Array {
    const w = new ByteWriter();
    RevisionsResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RevisionsResponse {
    let revisions: StoredRevision[] = [];
    let remaining: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          revisions.push(StoredRevision.read(r.nested()));
          break;
        }
        case 16: {
          remaining = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { revisions, remaining };
  },
  decode(bytes: Uint8Array): RevisionsResponse {
    return RevisionsResponse.read(new ByteReader(bytes));
  },
};


export type StoredRevision = {
  readonly revision: number;
  readonly cause: Uint8Array;
  readonly events: readonly Event[];
};

export const StoredRevision = {
  write(m: Init<StoredRevision>, w: ByteWriter): void {
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(8);
      w.int64(m.revision);
    }
    if (m.cause !== undefined && m.cause.length > 0) {
      w.uint32(18);
      w.bytes(m.cause);
    }
    if (m.events !== undefined) {
      for (const item of m.events) {
        w.uint32(26);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Event.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<StoredRevision>): Uint8Array {
    const w = new ByteWriter();
    StoredRevision.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): StoredRevision {
    let revision: number = 0;
    let cause: Uint8Array = emptyBytes;
    let events: Event[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          revision = r.int64();
          break;
        }
        case 18: {
          cause = r.bytes();
          break;
        }
        case 26: {
          events.push(Event.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { revision, cause, events };
  },
  decode(bytes: Uint8Array): StoredRevision {
    return StoredRevision.read(new ByteReader(bytes));
  },
};


export type ScanRequest = {
  readonly after: number;
  readonly archived: boolean;
  readonly until: number;
};

export const ScanRequest = {
  write(m: Init<ScanRequest>, w: ByteWriter): void {
    if (m.after !== undefined && m.after !== 0) {
      w.uint32(8);
      w.int64(m.after);
    }
    if (m.archived === true) {
      w.uint32(16);
      w.bool(m.archived);
    }
    if (m.until !== undefined && m.until !== 0) {
      w.uint32(24);
      w.int64(m.until);
    }
  },
  encode(message: Init<ScanRequest>): Uint8Array {
    const w = new ByteWriter();
    ScanRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ScanRequest {
    let after: number = 0;
    let archived: boolean = false;
    let until: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          after = r.int64();
          break;
        }
        case 16: {
          archived = r.bool();
          break;
        }
        case 24: {
          until = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { after, archived, until };
  },
  decode(bytes: Uint8Array): ScanRequest {
    return ScanRequest.read(new ByteReader(bytes));
  },
};


export type ScanResponse = {
  readonly revisions: readonly ScannedRevision[];
  readonly currentRevision: number;
  readonly compactedRevision: number;
  readonly archivedFrom: number;
  readonly thinnedRevision: number;
  readonly hasArchive: boolean;
  readonly lineageId: string;
};

export const ScanResponse = {
  write(m: Init<ScanResponse>, w: ByteWriter): void {
    if (m.revisions !== undefined) {
      for (const item of m.revisions) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ScannedRevision.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.currentRevision !== undefined && m.currentRevision !== 0) {
      w.uint32(16);
      w.int64(m.currentRevision);
    }
    if (m.compactedRevision !== undefined && m.compactedRevision !== 0) {
      w.uint32(24);
      w.int64(m.compactedRevision);
    }
    if (m.archivedFrom !== undefined && m.archivedFrom !== 0) {
      w.uint32(32);
      w.int64(m.archivedFrom);
    }
    if (m.thinnedRevision !== undefined && m.thinnedRevision !== 0) {
      w.uint32(40);
      w.int64(m.thinnedRevision);
    }
    if (m.hasArchive === true) {
      w.uint32(48);
      w.bool(m.hasArchive);
    }
    if (m.lineageId !== undefined && m.lineageId !== "") {
      w.uint32(58);
      w.string(m.lineageId);
    }
  },
  encode(message: Init<ScanResponse>): Uint8Array {
    const w = new ByteWriter();
    ScanResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ScanResponse {
    let revisions: ScannedRevision[] = [];
    let currentRevision: number = 0;
    let compactedRevision: number = 0;
    let archivedFrom: number = 0;
    let thinnedRevision: number = 0;
    let hasArchive: boolean = false;
    let lineageId: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          revisions.push(ScannedRevision.read(r.nested()));
          break;
        }
        case 16: {
          currentRevision = r.int64();
          break;
        }
        case 24: {
          compactedRevision = r.int64();
          break;
        }
        case 32: {
          archivedFrom = r.int64();
          break;
        }
        case 40: {
          thinnedRevision = r.int64();
          break;
        }
        case 48: {
          hasArchive = r.bool();
          break;
        }
        case 58: {
          lineageId = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { revisions, currentRevision, compactedRevision, archivedFrom, thinnedRevision, hasArchive, lineageId };
  },
  decode(bytes: Uint8Array): ScanResponse {
    return ScanResponse.read(new ByteReader(bytes));
  },
};


export type ScannedRevision = {
  readonly revision: number;
  readonly cause: Uint8Array;
  readonly keys: readonly ScannedKey[];
};

export const ScannedRevision = {
  write(m: Init<ScannedRevision>, w: ByteWriter): void {
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(8);
      w.int64(m.revision);
    }
    if (m.cause !== undefined && m.cause.length > 0) {
      w.uint32(18);
      w.bytes(m.cause);
    }
    if (m.keys !== undefined) {
      for (const item of m.keys) {
        w.uint32(26);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ScannedKey.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<ScannedRevision>): Uint8Array {
    const w = new ByteWriter();
    ScannedRevision.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ScannedRevision {
    let revision: number = 0;
    let cause: Uint8Array = emptyBytes;
    let keys: ScannedKey[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          revision = r.int64();
          break;
        }
        case 18: {
          cause = r.bytes();
          break;
        }
        case 26: {
          keys.push(ScannedKey.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { revision, cause, keys };
  },
  decode(bytes: Uint8Array): ScannedRevision {
    return ScannedRevision.read(new ByteReader(bytes));
  },
};


export type ScannedKey = {
  readonly key: Uint8Array;
  readonly version: number;
};

export const ScannedKey = {
  write(m: Init<ScannedKey>, w: ByteWriter): void {
    if (m.key !== undefined && m.key.length > 0) {
      w.uint32(10);
      w.bytes(m.key);
    }
    if (m.version !== undefined && m.version !== 0) {
      w.uint32(16);
      w.int64(m.version);
    }
  },
  encode(message: Init<ScannedKey>): Uint8Array {
    const w = new ByteWriter();
    ScannedKey.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ScannedKey {
    let keyValue: Uint8Array = emptyBytes;
    let version: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          keyValue = r.bytes();
          break;
        }
        case 16: {
          version = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { key: keyValue, version };
  },
  decode(bytes: Uint8Array): ScannedKey {
    return ScannedKey.read(new ByteReader(bytes));
  },
};


export type PastRangeRequest = {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly revision: number;
  readonly limit: number;
  readonly keysOnly: boolean;
};

export const PastRangeRequest = {
  write(m: Init<PastRangeRequest>, w: ByteWriter): void {
    if (m.key !== undefined && m.key.length > 0) {
      w.uint32(10);
      w.bytes(m.key);
    }
    if (m.rangeEnd !== undefined && m.rangeEnd.length > 0) {
      w.uint32(18);
      w.bytes(m.rangeEnd);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(24);
      w.int64(m.revision);
    }
    if (m.limit !== undefined && m.limit !== 0) {
      w.uint32(32);
      w.int64(m.limit);
    }
    if (m.keysOnly === true) {
      w.uint32(40);
      w.bool(m.keysOnly);
    }
  },
  encode(message: Init<PastRangeRequest>): Uint8Array {
    const w = new ByteWriter();
    PastRangeRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PastRangeRequest {
    let keyValue: Uint8Array = emptyBytes;
    let rangeEnd: Uint8Array = emptyBytes;
    let revision: number = 0;
    let limit: number = 0;
    let keysOnly: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          keyValue = r.bytes();
          break;
        }
        case 18: {
          rangeEnd = r.bytes();
          break;
        }
        case 24: {
          revision = r.int64();
          break;
        }
        case 32: {
          limit = r.int64();
          break;
        }
        case 40: {
          keysOnly = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { key: keyValue, rangeEnd, revision, limit, keysOnly };
  },
  decode(bytes: Uint8Array): PastRangeRequest {
    return PastRangeRequest.read(new ByteReader(bytes));
  },
};


export type PastRangeResponse = {
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  readonly thinnedKeys: readonly Uint8Array[];
};

export const PastRangeResponse = {
  write(m: Init<PastRangeResponse>, w: ByteWriter): void {
    if (m.kvs !== undefined) {
      for (const item of m.kvs) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        KeyValue.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.more === true) {
      w.uint32(16);
      w.bool(m.more);
    }
    if (m.thinnedKeys !== undefined) {
      for (const item of m.thinnedKeys) {
        w.uint32(26);
        w.bytes(item);
      }
    }
  },
  encode(message: Init<PastRangeResponse>): Uint8Array {
    const w = new ByteWriter();
    PastRangeResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PastRangeResponse {
    let kvs: KeyValue[] = [];
    let more: boolean = false;
    let thinnedKeys: Uint8Array[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          kvs.push(KeyValue.read(r.nested()));
          break;
        }
        case 16: {
          more = r.bool();
          break;
        }
        case 26: {
          thinnedKeys.push(r.bytes());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { kvs, more, thinnedKeys };
  },
  decode(bytes: Uint8Array): PastRangeResponse {
    return PastRangeResponse.read(new ByteReader(bytes));
  },
};


export type HistoryStatusRequest = {

};

export const HistoryStatusRequest = {
  write(_m: Init<HistoryStatusRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<HistoryStatusRequest>): Uint8Array {
    const w = new ByteWriter();
    HistoryStatusRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): HistoryStatusRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): HistoryStatusRequest {
    return HistoryStatusRequest.read(new ByteReader(bytes));
  },
};


export type HistoryStatusResponse = {
  readonly hasArchive: boolean;
  readonly archivedFrom: number;
  readonly oldestTimeMs: number;
  readonly archivedRevision: number;
  readonly thinnedRevision: number;
  readonly bytes: number;
  readonly bytesMax: number;
  readonly retentionMs: number;
  readonly secretRetentionMs: number;
  readonly isCutBySize: boolean;
  readonly warnings: readonly string[];
  readonly jumps: readonly RevisionSpan[];
  readonly lineageId: string;
};

export const HistoryStatusResponse = {
  write(m: Init<HistoryStatusResponse>, w: ByteWriter): void {
    if (m.hasArchive === true) {
      w.uint32(8);
      w.bool(m.hasArchive);
    }
    if (m.archivedFrom !== undefined && m.archivedFrom !== 0) {
      w.uint32(16);
      w.int64(m.archivedFrom);
    }
    if (m.oldestTimeMs !== undefined && m.oldestTimeMs !== 0) {
      w.uint32(24);
      w.int64(m.oldestTimeMs);
    }
    if (m.archivedRevision !== undefined && m.archivedRevision !== 0) {
      w.uint32(32);
      w.int64(m.archivedRevision);
    }
    if (m.thinnedRevision !== undefined && m.thinnedRevision !== 0) {
      w.uint32(40);
      w.int64(m.thinnedRevision);
    }
    if (m.bytes !== undefined && m.bytes !== 0) {
      w.uint32(48);
      w.int64(m.bytes);
    }
    if (m.bytesMax !== undefined && m.bytesMax !== 0) {
      w.uint32(56);
      w.int64(m.bytesMax);
    }
    if (m.retentionMs !== undefined && m.retentionMs !== 0) {
      w.uint32(64);
      w.int64(m.retentionMs);
    }
    if (m.secretRetentionMs !== undefined && m.secretRetentionMs !== 0) {
      w.uint32(72);
      w.int64(m.secretRetentionMs);
    }
    if (m.isCutBySize === true) {
      w.uint32(80);
      w.bool(m.isCutBySize);
    }
    if (m.warnings !== undefined) {
      for (const item of m.warnings) {
        w.uint32(90);
        w.string(item);
      }
    }
    if (m.jumps !== undefined) {
      for (const item of m.jumps) {
        w.uint32(98);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        RevisionSpan.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.lineageId !== undefined && m.lineageId !== "") {
      w.uint32(106);
      w.string(m.lineageId);
    }
  },
  encode(message: Init<HistoryStatusResponse>): Uint8Array {
    const w = new ByteWriter();
    HistoryStatusResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): HistoryStatusResponse {
    let hasArchive: boolean = false;
    let archivedFrom: number = 0;
    let oldestTimeMs: number = 0;
    let archivedRevision: number = 0;
    let thinnedRevision: number = 0;
    let bytes: number = 0;
    let bytesMax: number = 0;
    let retentionMs: number = 0;
    let secretRetentionMs: number = 0;
    let isCutBySize: boolean = false;
    let warnings: string[] = [];
    let jumps: RevisionSpan[] = [];
    let lineageId: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          hasArchive = r.bool();
          break;
        }
        case 16: {
          archivedFrom = r.int64();
          break;
        }
        case 24: {
          oldestTimeMs = r.int64();
          break;
        }
        case 32: {
          archivedRevision = r.int64();
          break;
        }
        case 40: {
          thinnedRevision = r.int64();
          break;
        }
        case 48: {
          bytes = r.int64();
          break;
        }
        case 56: {
          bytesMax = r.int64();
          break;
        }
        case 64: {
          retentionMs = r.int64();
          break;
        }
        case 72: {
          secretRetentionMs = r.int64();
          break;
        }
        case 80: {
          isCutBySize = r.bool();
          break;
        }
        case 90: {
          warnings.push(r.string());
          break;
        }
        case 98: {
          jumps.push(RevisionSpan.read(r.nested()));
          break;
        }
        case 106: {
          lineageId = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { hasArchive, archivedFrom, oldestTimeMs, archivedRevision, thinnedRevision, bytes, bytesMax, retentionMs, secretRetentionMs, isCutBySize, warnings, jumps, lineageId };
  },
  decode(bytes: Uint8Array): HistoryStatusResponse {
    return HistoryStatusResponse.read(new ByteReader(bytes));
  },
};


export type RevisionSpan = {
  readonly after: number;
  readonly last: number;
};

export const RevisionSpan = {
  write(m: Init<RevisionSpan>, w: ByteWriter): void {
    if (m.after !== undefined && m.after !== 0) {
      w.uint32(8);
      w.int64(m.after);
    }
    if (m.last !== undefined && m.last !== 0) {
      w.uint32(16);
      w.int64(m.last);
    }
  },
  encode(message: Init<RevisionSpan>): Uint8Array {
    const w = new ByteWriter();
    RevisionSpan.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RevisionSpan {
    let after: number = 0;
    let last: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          after = r.int64();
          break;
        }
        case 16: {
          last = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { after, last };
  },
  decode(bytes: Uint8Array): RevisionSpan {
    return RevisionSpan.read(new ByteReader(bytes));
  },
};


export type ErasureRequest = {
  readonly revision: number;
};

export const ErasureRequest = {
  write(m: Init<ErasureRequest>, w: ByteWriter): void {
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(8);
      w.int64(m.revision);
    }
  },
  encode(message: Init<ErasureRequest>): Uint8Array {
    const w = new ByteWriter();
    ErasureRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ErasureRequest {
    let revision: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          revision = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { revision };
  },
  decode(bytes: Uint8Array): ErasureRequest {
    return ErasureRequest.read(new ByteReader(bytes));
  },
};


export type ErasureResponse = {
  readonly pending: readonly PendingErasure[];
  readonly hasLeader: boolean;
};

export const ErasureResponse = {
  write(m: Init<ErasureResponse>, w: ByteWriter): void {
    if (m.pending !== undefined) {
      for (const item of m.pending) {
        w.uint32(10);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        PendingErasure.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.hasLeader === true) {
      w.uint32(16);
      w.bool(m.hasLeader);
    }
  },
  encode(message: Init<ErasureResponse>): Uint8Array {
    const w = new ByteWriter();
    ErasureResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ErasureResponse {
    let pending: PendingErasure[] = [];
    let hasLeader: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          pending.push(PendingErasure.read(r.nested()));
          break;
        }
        case 16: {
          hasLeader = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { pending, hasLeader };
  },
  decode(bytes: Uint8Array): ErasureResponse {
    return ErasureResponse.read(new ByteReader(bytes));
  },
};


export type PendingErasure = {
  readonly place: string;
  readonly reason: string;
  readonly isStuck: boolean;
};

export const PendingErasure = {
  write(m: Init<PendingErasure>, w: ByteWriter): void {
    if (m.place !== undefined && m.place !== "") {
      w.uint32(10);
      w.string(m.place);
    }
    if (m.reason !== undefined && m.reason !== "") {
      w.uint32(18);
      w.string(m.reason);
    }
    if (m.isStuck === true) {
      w.uint32(24);
      w.bool(m.isStuck);
    }
  },
  encode(message: Init<PendingErasure>): Uint8Array {
    const w = new ByteWriter();
    PendingErasure.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): PendingErasure {
    let place: string = "";
    let reason: string = "";
    let isStuck: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          place = r.string();
          break;
        }
        case 18: {
          reason = r.string();
          break;
        }
        case 24: {
          isStuck = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { place, reason, isStuck };
  },
  decode(bytes: Uint8Array): PendingErasure {
    return PendingErasure.read(new ByteReader(bytes));
  },
};


export type ListRepairsRequest = {

};

export const ListRepairsRequest = {
  write(_m: Init<ListRepairsRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<ListRepairsRequest>): Uint8Array {
    const w = new ByteWriter();
    ListRepairsRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListRepairsRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): ListRepairsRequest {
    return ListRepairsRequest.read(new ByteReader(bytes));
  },
};


export type ListRepairsResponse = {
  readonly name: string;
  readonly repairs: readonly Repair[];
};

export const ListRepairsResponse = {
  write(m: Init<ListRepairsResponse>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
    if (m.repairs !== undefined) {
      for (const item of m.repairs) {
        w.uint32(18);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Repair.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<ListRepairsResponse>): Uint8Array {
    const w = new ByteWriter();
    ListRepairsResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ListRepairsResponse {
    let name: string = "";
    let repairs: Repair[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        case 18: {
          repairs.push(Repair.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, repairs };
  },
  decode(bytes: Uint8Array): ListRepairsResponse {
    return ListRepairsResponse.read(new ByteReader(bytes));
  },
};


export type Repair = {
  readonly kind: string;
  readonly cause: string;
  readonly atMs: number;
};

export const Repair = {
  write(m: Init<Repair>, w: ByteWriter): void {
    if (m.kind !== undefined && m.kind !== "") {
      w.uint32(10);
      w.string(m.kind);
    }
    if (m.cause !== undefined && m.cause !== "") {
      w.uint32(18);
      w.string(m.cause);
    }
    if (m.atMs !== undefined && m.atMs !== 0) {
      w.uint32(24);
      w.int64(m.atMs);
    }
  },
  encode(message: Init<Repair>): Uint8Array {
    const w = new ByteWriter();
    Repair.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Repair {
    let kind: string = "";
    let cause: string = "";
    let atMs: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          kind = r.string();
          break;
        }
        case 18: {
          cause = r.string();
          break;
        }
        case 24: {
          atMs = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { kind, cause, atMs };
  },
  decode(bytes: Uint8Array): Repair {
    return Repair.read(new ByteReader(bytes));
  },
};


export type RejoinRequest = {
  readonly clusterId: bigint;
  readonly lostId: bigint;
  readonly id: bigint;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
};

export const RejoinRequest = {
  write(m: Init<RejoinRequest>, w: ByteWriter): void {
    if (m.clusterId !== undefined && m.clusterId !== 0n) {
      w.uint32(8);
      w.bigint64(m.clusterId);
    }
    if (m.lostId !== undefined && m.lostId !== 0n) {
      w.uint32(16);
      w.bigint64(m.lostId);
    }
    if (m.id !== undefined && m.id !== 0n) {
      w.uint32(24);
      w.bigint64(m.id);
    }
    if (m.peerUrls !== undefined) {
      for (const item of m.peerUrls) {
        w.uint32(34);
        w.string(item);
      }
    }
    if (m.isLearner === true) {
      w.uint32(40);
      w.bool(m.isLearner);
    }
  },
  encode(message: Init<RejoinRequest>): Uint8Array {
    const w = new ByteWriter();
    RejoinRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RejoinRequest {
    let clusterId: bigint = 0n;
    let lostId: bigint = 0n;
    let id: bigint = 0n;
    let peerUrls: string[] = [];
    let isLearner: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          clusterId = r.biguint64();
          break;
        }
        case 16: {
          lostId = r.biguint64();
          break;
        }
        case 24: {
          id = r.biguint64();
          break;
        }
        case 34: {
          peerUrls.push(r.string());
          break;
        }
        case 40: {
          isLearner = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterId, lostId, id, peerUrls, isLearner };
  },
  decode(bytes: Uint8Array): RejoinRequest {
    return RejoinRequest.read(new ByteReader(bytes));
  },
};


export type RejoinResponse = {

};

export const RejoinResponse = {
  write(_m: Init<RejoinResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<RejoinResponse>): Uint8Array {
    const w = new ByteWriter();
    RejoinResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): RejoinResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): RejoinResponse {
    return RejoinResponse.read(new ByteReader(bytes));
  },
};


export type IdentifyRequest = {

};

export const IdentifyRequest = {
  write(_m: Init<IdentifyRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<IdentifyRequest>): Uint8Array {
    const w = new ByteWriter();
    IdentifyRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): IdentifyRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): IdentifyRequest {
    return IdentifyRequest.read(new ByteReader(bytes));
  },
};


export type IdentifyResponse = {
  readonly id: bigint;
  readonly token: string;
};

export const IdentifyResponse = {
  write(m: Init<IdentifyResponse>, w: ByteWriter): void {
    if (m.id !== undefined && m.id !== 0n) {
      w.uint32(8);
      w.bigint64(m.id);
    }
    if (m.token !== undefined && m.token !== "") {
      w.uint32(18);
      w.string(m.token);
    }
  },
  encode(message: Init<IdentifyResponse>): Uint8Array {
    const w = new ByteWriter();
    IdentifyResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): IdentifyResponse {
    let id: bigint = 0n;
    let token: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          id = r.biguint64();
          break;
        }
        case 18: {
          token = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { id, token };
  },
  decode(bytes: Uint8Array): IdentifyResponse {
    return IdentifyResponse.read(new ByteReader(bytes));
  },
};


export type SendSnapshotRequest = {
  readonly clusterId: bigint;
  readonly to: bigint;
};

export const SendSnapshotRequest = {
  write(m: Init<SendSnapshotRequest>, w: ByteWriter): void {
    if (m.clusterId !== undefined && m.clusterId !== 0n) {
      w.uint32(8);
      w.bigint64(m.clusterId);
    }
    if (m.to !== undefined && m.to !== 0n) {
      w.uint32(16);
      w.bigint64(m.to);
    }
  },
  encode(message: Init<SendSnapshotRequest>): Uint8Array {
    const w = new ByteWriter();
    SendSnapshotRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SendSnapshotRequest {
    let clusterId: bigint = 0n;
    let to: bigint = 0n;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          clusterId = r.biguint64();
          break;
        }
        case 16: {
          to = r.biguint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterId, to };
  },
  decode(bytes: Uint8Array): SendSnapshotRequest {
    return SendSnapshotRequest.read(new ByteReader(bytes));
  },
};


export type SendSnapshotResponse = {

};

export const SendSnapshotResponse = {
  write(_m: Init<SendSnapshotResponse>, _w: ByteWriter): void {

  },
  encode(message: Init<SendSnapshotResponse>): Uint8Array {
    const w = new ByteWriter();
    SendSnapshotResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SendSnapshotResponse {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): SendSnapshotResponse {
    return SendSnapshotResponse.read(new ByteReader(bytes));
  },
};


export type ReadValueRequest = {
  readonly clusterId: bigint;
  readonly key: Uint8Array;
  readonly modRevision: number;
};

export const ReadValueRequest = {
  write(m: Init<ReadValueRequest>, w: ByteWriter): void {
    if (m.clusterId !== undefined && m.clusterId !== 0n) {
      w.uint32(8);
      w.bigint64(m.clusterId);
    }
    if (m.key !== undefined && m.key.length > 0) {
      w.uint32(18);
      w.bytes(m.key);
    }
    if (m.modRevision !== undefined && m.modRevision !== 0) {
      w.uint32(24);
      w.int64(m.modRevision);
    }
  },
  encode(message: Init<ReadValueRequest>): Uint8Array {
    const w = new ByteWriter();
    ReadValueRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReadValueRequest {
    let clusterId: bigint = 0n;
    let keyValue: Uint8Array = emptyBytes;
    let modRevision: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          clusterId = r.biguint64();
          break;
        }
        case 18: {
          keyValue = r.bytes();
          break;
        }
        case 24: {
          modRevision = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterId, key: keyValue, modRevision };
  },
  decode(bytes: Uint8Array): ReadValueRequest {
    return ReadValueRequest.read(new ByteReader(bytes));
  },
};


export type ReadValueResponse = {
  readonly value: Uint8Array;
};

export const ReadValueResponse = {
  write(m: Init<ReadValueResponse>, w: ByteWriter): void {
    if (m.value !== undefined && m.value.length > 0) {
      w.uint32(10);
      w.bytes(m.value);
    }
  },
  encode(message: Init<ReadValueResponse>): Uint8Array {
    const w = new ByteWriter();
    ReadValueResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReadValueResponse {
    let value: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          value = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { value };
  },
  decode(bytes: Uint8Array): ReadValueResponse {
    return ReadValueResponse.read(new ByteReader(bytes));
  },
};


export type ReadEntryRequest = {
  readonly clusterId: bigint;
  readonly index: number;
  readonly anchorIndex: number;
  readonly anchorTerm: number;
};

export const ReadEntryRequest = {
  write(m: Init<ReadEntryRequest>, w: ByteWriter): void {
    if (m.clusterId !== undefined && m.clusterId !== 0n) {
      w.uint32(8);
      w.bigint64(m.clusterId);
    }
    if (m.index !== undefined && m.index !== 0) {
      w.uint32(16);
      w.int64(m.index);
    }
    if (m.anchorIndex !== undefined && m.anchorIndex !== 0) {
      w.uint32(24);
      w.int64(m.anchorIndex);
    }
    if (m.anchorTerm !== undefined && m.anchorTerm !== 0) {
      w.uint32(32);
      w.int64(m.anchorTerm);
    }
  },
  encode(message: Init<ReadEntryRequest>): Uint8Array {
    const w = new ByteWriter();
    ReadEntryRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReadEntryRequest {
    let clusterId: bigint = 0n;
    let index: number = 0;
    let anchorIndex: number = 0;
    let anchorTerm: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          clusterId = r.biguint64();
          break;
        }
        case 16: {
          index = r.uint64();
          break;
        }
        case 24: {
          anchorIndex = r.uint64();
          break;
        }
        case 32: {
          anchorTerm = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterId, index, anchorIndex, anchorTerm };
  },
  decode(bytes: Uint8Array): ReadEntryRequest {
    return ReadEntryRequest.read(new ByteReader(bytes));
  },
};


export type ReadEntryResponse = {
  readonly term: number;
  readonly kind: number;
  readonly data: Uint8Array;
};

export const ReadEntryResponse = {
  write(m: Init<ReadEntryResponse>, w: ByteWriter): void {
    if (m.term !== undefined && m.term !== 0) {
      w.uint32(8);
      w.int64(m.term);
    }
    if (m.kind !== undefined && m.kind !== 0) {
      w.uint32(16);
      w.uint32(m.kind);
    }
    if (m.data !== undefined && m.data.length > 0) {
      w.uint32(26);
      w.bytes(m.data);
    }
  },
  encode(message: Init<ReadEntryResponse>): Uint8Array {
    const w = new ByteWriter();
    ReadEntryResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReadEntryResponse {
    let term: number = 0;
    let kind: number = 0;
    let data: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          term = r.uint64();
          break;
        }
        case 16: {
          kind = r.uint32();
          break;
        }
        case 26: {
          data = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { term, kind, data };
  },
  decode(bytes: Uint8Array): ReadEntryResponse {
    return ReadEntryResponse.read(new ByteReader(bytes));
  },
};


export type AddReplicaRequest = {
  readonly peerUrls: readonly string[];
};

export const AddReplicaRequest = {
  write(m: Init<AddReplicaRequest>, w: ByteWriter): void {
    if (m.peerUrls !== undefined) {
      for (const item of m.peerUrls) {
        w.uint32(10);
        w.string(item);
      }
    }
  },
  encode(message: Init<AddReplicaRequest>): Uint8Array {
    const w = new ByteWriter();
    AddReplicaRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AddReplicaRequest {
    let peerUrls: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          peerUrls.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { peerUrls };
  },
  decode(bytes: Uint8Array): AddReplicaRequest {
    return AddReplicaRequest.read(new ByteReader(bytes));
  },
};


export type AddReplicaResponse = {
  readonly member: Member | undefined;
  readonly members: readonly Member[];
};

export const AddReplicaResponse = {
  write(m: Init<AddReplicaResponse>, w: ByteWriter): void {
    if (m.member !== undefined) {
      w.uint32(10);
      if (m.member instanceof Uint8Array) w.bytes(m.member);
      else {
        const start = w.open();
        Member.write(m.member, w);
        w.close(start);
      };
    }
    if (m.members !== undefined) {
      for (const item of m.members) {
        w.uint32(18);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        Member.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<AddReplicaResponse>): Uint8Array {
    const w = new ByteWriter();
    AddReplicaResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AddReplicaResponse {
    let member: Member | undefined = undefined;
    let members: Member[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          member = Member.read(r.nested());
          break;
        }
        case 18: {
          members.push(Member.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { member, members };
  },
  decode(bytes: Uint8Array): AddReplicaResponse {
    return AddReplicaResponse.read(new ByteReader(bytes));
  },
};


export type ReplicaStatusRequest = {

};

export const ReplicaStatusRequest = {
  write(_m: Init<ReplicaStatusRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<ReplicaStatusRequest>): Uint8Array {
    const w = new ByteWriter();
    ReplicaStatusRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReplicaStatusRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): ReplicaStatusRequest {
    return ReplicaStatusRequest.read(new ByteReader(bytes));
  },
};


export type ReplicaStatus = {
  readonly header: ResponseHeader | undefined;
  readonly isReplica: boolean;
  readonly hasCaughtUp: boolean;
  readonly lagMs: number;
  readonly dataFormat: number;
};

export const ReplicaStatus = {
  write(m: Init<ReplicaStatus>, w: ByteWriter): void {
    if (m.header !== undefined) {
      w.uint32(10);
      if (m.header instanceof Uint8Array) w.bytes(m.header);
      else {
        const start = w.open();
        ResponseHeader.write(m.header, w);
        w.close(start);
      };
    }
    if (m.isReplica === true) {
      w.uint32(16);
      w.bool(m.isReplica);
    }
    if (m.hasCaughtUp === true) {
      w.uint32(24);
      w.bool(m.hasCaughtUp);
    }
    if (m.lagMs !== undefined && m.lagMs !== 0) {
      w.uint32(32);
      w.int64(m.lagMs);
    }
    if (m.dataFormat !== undefined && m.dataFormat !== 0) {
      w.uint32(40);
      w.uint32(m.dataFormat);
    }
  },
  encode(message: Init<ReplicaStatus>): Uint8Array {
    const w = new ByteWriter();
    ReplicaStatus.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReplicaStatus {
    let header: ResponseHeader | undefined = undefined;
    let isReplica: boolean = false;
    let hasCaughtUp: boolean = false;
    let lagMs: number = 0;
    let dataFormat: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          header = ResponseHeader.read(r.nested());
          break;
        }
        case 16: {
          isReplica = r.bool();
          break;
        }
        case 24: {
          hasCaughtUp = r.bool();
          break;
        }
        case 32: {
          lagMs = r.uint64();
          break;
        }
        case 40: {
          dataFormat = r.uint32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { header, isReplica, hasCaughtUp, lagMs, dataFormat };
  },
  decode(bytes: Uint8Array): ReplicaStatus {
    return ReplicaStatus.read(new ByteReader(bytes));
  },
};


export type OpenSessionRequest = {

};

export const OpenSessionRequest = {
  write(_m: Init<OpenSessionRequest>, _w: ByteWriter): void {

  },
  encode(message: Init<OpenSessionRequest>): Uint8Array {
    const w = new ByteWriter();
    OpenSessionRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): OpenSessionRequest {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): OpenSessionRequest {
    return OpenSessionRequest.read(new ByteReader(bytes));
  },
};


export type OpenSessionResponse = {
  readonly session: number;
};

export const OpenSessionResponse = {
  write(m: Init<OpenSessionResponse>, w: ByteWriter): void {
    if (m.session !== undefined && m.session !== 0) {
      w.uint32(8);
      w.int64(m.session);
    }
  },
  encode(message: Init<OpenSessionResponse>): Uint8Array {
    const w = new ByteWriter();
    OpenSessionResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): OpenSessionResponse {
    let session: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          session = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { session };
  },
  decode(bytes: Uint8Array): OpenSessionResponse {
    return OpenSessionResponse.read(new ByteReader(bytes));
  },
};


export type SessionTxnRequest = {
  readonly session: number;
  readonly sequence: number;
  readonly lowestOpen: number;
  readonly txn: TxnRequest | undefined;
};

export const SessionTxnRequest = {
  write(m: Init<SessionTxnRequest>, w: ByteWriter): void {
    if (m.session !== undefined && m.session !== 0) {
      w.uint32(8);
      w.int64(m.session);
    }
    if (m.sequence !== undefined && m.sequence !== 0) {
      w.uint32(16);
      w.int64(m.sequence);
    }
    if (m.lowestOpen !== undefined && m.lowestOpen !== 0) {
      w.uint32(24);
      w.int64(m.lowestOpen);
    }
    if (m.txn !== undefined) {
      w.uint32(34);
      if (m.txn instanceof Uint8Array) w.bytes(m.txn);
      else {
        const start = w.open();
        TxnRequest.write(m.txn, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<SessionTxnRequest>): Uint8Array {
    const w = new ByteWriter();
    SessionTxnRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SessionTxnRequest {
    let session: number = 0;
    let sequence: number = 0;
    let lowestOpen: number = 0;
    let txn: TxnRequest | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          session = r.uint64();
          break;
        }
        case 16: {
          sequence = r.uint64();
          break;
        }
        case 24: {
          lowestOpen = r.uint64();
          break;
        }
        case 34: {
          txn = TxnRequest.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { session, sequence, lowestOpen, txn };
  },
  decode(bytes: Uint8Array): SessionTxnRequest {
    return SessionTxnRequest.read(new ByteReader(bytes));
  },
};


export type SessionTxnResponse = {
  readonly txn: TxnResponse | undefined;
  readonly failure: TxnFailure | undefined;
  readonly forgotten: boolean | undefined;
};

export const SessionTxnResponse = {
  write(m: Init<SessionTxnResponse>, w: ByteWriter): void {
    if (m.txn !== undefined) {
      w.uint32(10);
      if (m.txn instanceof Uint8Array) w.bytes(m.txn);
      else {
        const start = w.open();
        TxnResponse.write(m.txn, w);
        w.close(start);
      };
    }
    if (m.failure !== undefined) {
      w.uint32(18);
      if (m.failure instanceof Uint8Array) w.bytes(m.failure);
      else {
        const start = w.open();
        TxnFailure.write(m.failure, w);
        w.close(start);
      };
    }
    if (m.forgotten !== undefined) {
      w.uint32(24);
      w.bool(m.forgotten);
    }
  },
  encode(message: Init<SessionTxnResponse>): Uint8Array {
    const w = new ByteWriter();
    SessionTxnResponse.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SessionTxnResponse {
    let txn: TxnResponse | undefined = undefined;
    let failure: TxnFailure | undefined = undefined;
    let forgotten: boolean | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          txn = TxnResponse.read(r.nested());
          failure = undefined;
          forgotten = undefined;
          break;
        }
        case 18: {
          failure = TxnFailure.read(r.nested());
          txn = undefined;
          forgotten = undefined;
          break;
        }
        case 24: {
          forgotten = r.bool();
          txn = undefined;
          failure = undefined;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { txn, failure, forgotten };
  },
  decode(bytes: Uint8Array): SessionTxnResponse {
    return SessionTxnResponse.read(new ByteReader(bytes));
  },
};


export type TxnFailure = {
  readonly code: number;
  readonly text: string;
};

export const TxnFailure = {
  write(m: Init<TxnFailure>, w: ByteWriter): void {
    if (m.code !== undefined && m.code !== 0) {
      w.uint32(8);
      w.uint32(m.code);
    }
    if (m.text !== undefined && m.text !== "") {
      w.uint32(18);
      w.string(m.text);
    }
  },
  encode(message: Init<TxnFailure>): Uint8Array {
    const w = new ByteWriter();
    TxnFailure.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): TxnFailure {
    let code: number = 0;
    let text: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          code = r.uint32();
          break;
        }
        case 18: {
          text = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { code, text };
  },
  decode(bytes: Uint8Array): TxnFailure {
    return TxnFailure.read(new ByteReader(bytes));
  },
};


export type Proposal = {
  readonly clusterTimeMs: number;
  readonly cause: Uint8Array;
  readonly actor: Actor | undefined;
  readonly sessionWrite: SessionWrite | undefined;
  readonly offer: SessionOffer | undefined;
  readonly withheld: number | undefined;
  readonly openSession: SessionOwner | undefined;
  readonly put: PutRequest | undefined;
  readonly deleteRange: DeleteRangeRequest | undefined;
  readonly txn: TxnRequest | undefined;
  readonly compaction: CompactionRequest | undefined;
  readonly leaseGrant: LeaseGrantRequest | undefined;
  readonly leaseRevoke: LeaseRevokeRequest | undefined;
  readonly leaseRenew: LeaseRenew | undefined;
  readonly leaseExpire: LeaseExpire | undefined;
  readonly alarm: AlarmRequest | undefined;
  readonly timeMark: TimeMark | undefined;
  readonly auth: AuthChange | undefined;
  readonly downgrade: DowngradeChange | undefined;
  readonly lineage: Lineage | undefined;
};

export const Proposal = {
  write(m: Init<Proposal>, w: ByteWriter): void {
    if (m.clusterTimeMs !== undefined && m.clusterTimeMs !== 0) {
      w.uint32(16);
      w.int64(m.clusterTimeMs);
    }
    if (m.cause !== undefined && m.cause.length > 0) {
      w.uint32(26);
      w.bytes(m.cause);
    }
    if (m.actor !== undefined) {
      w.uint32(34);
      if (m.actor instanceof Uint8Array) w.bytes(m.actor);
      else {
        const start = w.open();
        Actor.write(m.actor, w);
        w.close(start);
      };
    }
    if (m.sessionWrite !== undefined) {
      w.uint32(42);
      if (m.sessionWrite instanceof Uint8Array) w.bytes(m.sessionWrite);
      else {
        const start = w.open();
        SessionWrite.write(m.sessionWrite, w);
        w.close(start);
      };
    }
    if (m.offer !== undefined) {
      w.uint32(50);
      if (m.offer instanceof Uint8Array) w.bytes(m.offer);
      else {
        const start = w.open();
        SessionOffer.write(m.offer, w);
        w.close(start);
      };
    }
    if (m.withheld !== undefined) {
      w.uint32(56);
      w.int32(m.withheld);
    }
    if (m.openSession !== undefined) {
      w.uint32(66);
      if (m.openSession instanceof Uint8Array) w.bytes(m.openSession);
      else {
        const start = w.open();
        SessionOwner.write(m.openSession, w);
        w.close(start);
      };
    }
    if (m.put !== undefined) {
      w.uint32(82);
      if (m.put instanceof Uint8Array) w.bytes(m.put);
      else {
        const start = w.open();
        PutRequest.write(m.put, w);
        w.close(start);
      };
    }
    if (m.deleteRange !== undefined) {
      w.uint32(90);
      if (m.deleteRange instanceof Uint8Array) w.bytes(m.deleteRange);
      else {
        const start = w.open();
        DeleteRangeRequest.write(m.deleteRange, w);
        w.close(start);
      };
    }
    if (m.txn !== undefined) {
      w.uint32(98);
      if (m.txn instanceof Uint8Array) w.bytes(m.txn);
      else {
        const start = w.open();
        TxnRequest.write(m.txn, w);
        w.close(start);
      };
    }
    if (m.compaction !== undefined) {
      w.uint32(106);
      if (m.compaction instanceof Uint8Array) w.bytes(m.compaction);
      else {
        const start = w.open();
        CompactionRequest.write(m.compaction, w);
        w.close(start);
      };
    }
    if (m.leaseGrant !== undefined) {
      w.uint32(114);
      if (m.leaseGrant instanceof Uint8Array) w.bytes(m.leaseGrant);
      else {
        const start = w.open();
        LeaseGrantRequest.write(m.leaseGrant, w);
        w.close(start);
      };
    }
    if (m.leaseRevoke !== undefined) {
      w.uint32(122);
      if (m.leaseRevoke instanceof Uint8Array) w.bytes(m.leaseRevoke);
      else {
        const start = w.open();
        LeaseRevokeRequest.write(m.leaseRevoke, w);
        w.close(start);
      };
    }
    if (m.leaseRenew !== undefined) {
      w.uint32(130);
      if (m.leaseRenew instanceof Uint8Array) w.bytes(m.leaseRenew);
      else {
        const start = w.open();
        LeaseRenew.write(m.leaseRenew, w);
        w.close(start);
      };
    }
    if (m.leaseExpire !== undefined) {
      w.uint32(138);
      if (m.leaseExpire instanceof Uint8Array) w.bytes(m.leaseExpire);
      else {
        const start = w.open();
        LeaseExpire.write(m.leaseExpire, w);
        w.close(start);
      };
    }
    if (m.alarm !== undefined) {
      w.uint32(146);
      if (m.alarm instanceof Uint8Array) w.bytes(m.alarm);
      else {
        const start = w.open();
        AlarmRequest.write(m.alarm, w);
        w.close(start);
      };
    }
    if (m.timeMark !== undefined) {
      w.uint32(154);
      if (m.timeMark instanceof Uint8Array) w.bytes(m.timeMark);
      else {
        const start = w.open();
        TimeMark.write(m.timeMark, w);
        w.close(start);
      };
    }
    if (m.auth !== undefined) {
      w.uint32(162);
      if (m.auth instanceof Uint8Array) w.bytes(m.auth);
      else {
        const start = w.open();
        AuthChange.write(m.auth, w);
        w.close(start);
      };
    }
    if (m.downgrade !== undefined) {
      w.uint32(170);
      if (m.downgrade instanceof Uint8Array) w.bytes(m.downgrade);
      else {
        const start = w.open();
        DowngradeChange.write(m.downgrade, w);
        w.close(start);
      };
    }
    if (m.lineage !== undefined) {
      w.uint32(178);
      if (m.lineage instanceof Uint8Array) w.bytes(m.lineage);
      else {
        const start = w.open();
        Lineage.write(m.lineage, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<Proposal>): Uint8Array {
    const w = new ByteWriter();
    Proposal.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Proposal {
    let clusterTimeMs: number = 0;
    let cause: Uint8Array = emptyBytes;
    let actor: Actor | undefined = undefined;
    let sessionWrite: SessionWrite | undefined = undefined;
    let offer: SessionOffer | undefined = undefined;
    let withheld: number | undefined = undefined;
    let openSession: SessionOwner | undefined = undefined;
    let put: PutRequest | undefined = undefined;
    let deleteRange: DeleteRangeRequest | undefined = undefined;
    let txn: TxnRequest | undefined = undefined;
    let compaction: CompactionRequest | undefined = undefined;
    let leaseGrant: LeaseGrantRequest | undefined = undefined;
    let leaseRevoke: LeaseRevokeRequest | undefined = undefined;
    let leaseRenew: LeaseRenew | undefined = undefined;
    let leaseExpire: LeaseExpire | undefined = undefined;
    let alarm: AlarmRequest | undefined = undefined;
    let timeMark: TimeMark | undefined = undefined;
    let auth: AuthChange | undefined = undefined;
    let downgrade: DowngradeChange | undefined = undefined;
    let lineage: Lineage | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 16: {
          clusterTimeMs = r.int64();
          break;
        }
        case 26: {
          cause = r.bytes();
          break;
        }
        case 34: {
          actor = Actor.read(r.nested());
          break;
        }
        case 42: {
          sessionWrite = SessionWrite.read(r.nested());
          break;
        }
        case 50: {
          offer = SessionOffer.read(r.nested());
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 56: {
          withheld = r.int32();
          offer = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 66: {
          openSession = SessionOwner.read(r.nested());
          offer = undefined;
          withheld = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 82: {
          put = PutRequest.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 90: {
          deleteRange = DeleteRangeRequest.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 98: {
          txn = TxnRequest.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 106: {
          compaction = CompactionRequest.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 114: {
          leaseGrant = LeaseGrantRequest.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 122: {
          leaseRevoke = LeaseRevokeRequest.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 130: {
          leaseRenew = LeaseRenew.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 138: {
          leaseExpire = LeaseExpire.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 146: {
          alarm = AlarmRequest.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 154: {
          timeMark = TimeMark.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          auth = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 162: {
          auth = AuthChange.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          downgrade = undefined;
          lineage = undefined;
          break;
        }
        case 170: {
          downgrade = DowngradeChange.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          lineage = undefined;
          break;
        }
        case 178: {
          lineage = Lineage.read(r.nested());
          offer = undefined;
          withheld = undefined;
          openSession = undefined;
          put = undefined;
          deleteRange = undefined;
          txn = undefined;
          compaction = undefined;
          leaseGrant = undefined;
          leaseRevoke = undefined;
          leaseRenew = undefined;
          leaseExpire = undefined;
          alarm = undefined;
          timeMark = undefined;
          auth = undefined;
          downgrade = undefined;
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { clusterTimeMs, cause, actor, sessionWrite, offer, withheld, openSession, put, deleteRange, txn, compaction, leaseGrant, leaseRevoke, leaseRenew, leaseExpire, alarm, timeMark, auth, downgrade, lineage };
  },
  decode(bytes: Uint8Array): Proposal {
    return Proposal.read(new ByteReader(bytes));
  },
};


export type SessionOwner = {
  readonly id: number;
  readonly user: string;
};

export const SessionOwner = {
  write(m: Init<SessionOwner>, w: ByteWriter): void {
    if (m.id !== undefined && m.id !== 0) {
      w.uint32(8);
      w.int64(m.id);
    }
    if (m.user !== undefined && m.user !== "") {
      w.uint32(18);
      w.string(m.user);
    }
  },
  encode(message: Init<SessionOwner>): Uint8Array {
    const w = new ByteWriter();
    SessionOwner.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SessionOwner {
    let id: number = 0;
    let user: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          id = r.uint64();
          break;
        }
        case 18: {
          user = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { id, user };
  },
  decode(bytes: Uint8Array): SessionOwner {
    return SessionOwner.read(new ByteReader(bytes));
  },
};


export type SessionWrite = {
  readonly session: number;
  readonly sequence: number;
  readonly lowestOpen: number;
  readonly user: string;
};

export const SessionWrite = {
  write(m: Init<SessionWrite>, w: ByteWriter): void {
    if (m.session !== undefined && m.session !== 0) {
      w.uint32(8);
      w.int64(m.session);
    }
    if (m.sequence !== undefined && m.sequence !== 0) {
      w.uint32(16);
      w.int64(m.sequence);
    }
    if (m.lowestOpen !== undefined && m.lowestOpen !== 0) {
      w.uint32(24);
      w.int64(m.lowestOpen);
    }
    if (m.user !== undefined && m.user !== "") {
      w.uint32(34);
      w.string(m.user);
    }
  },
  encode(message: Init<SessionWrite>): Uint8Array {
    const w = new ByteWriter();
    SessionWrite.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SessionWrite {
    let session: number = 0;
    let sequence: number = 0;
    let lowestOpen: number = 0;
    let user: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          session = r.uint64();
          break;
        }
        case 16: {
          sequence = r.uint64();
          break;
        }
        case 24: {
          lowestOpen = r.uint64();
          break;
        }
        case 34: {
          user = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { session, sequence, lowestOpen, user };
  },
  decode(bytes: Uint8Array): SessionWrite {
    return SessionWrite.read(new ByteReader(bytes));
  },
};


export type SessionOffer = {
  readonly write: SessionWrite | undefined;
  readonly proposal: Uint8Array;
};

export const SessionOffer = {
  write(m: Init<SessionOffer>, w: ByteWriter): void {
    if (m.write !== undefined) {
      w.uint32(10);
      if (m.write instanceof Uint8Array) w.bytes(m.write);
      else {
        const start = w.open();
        SessionWrite.write(m.write, w);
        w.close(start);
      };
    }
    if (m.proposal !== undefined && m.proposal.length > 0) {
      w.uint32(18);
      w.bytes(m.proposal);
    }
  },
  encode(message: Init<SessionOffer>): Uint8Array {
    const w = new ByteWriter();
    SessionOffer.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SessionOffer {
    let write: SessionWrite | undefined = undefined;
    let proposal: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          write = SessionWrite.read(r.nested());
          break;
        }
        case 18: {
          proposal = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { write, proposal };
  },
  decode(bytes: Uint8Array): SessionOffer {
    return SessionOffer.read(new ByteReader(bytes));
  },
};


export const WithheldReason = {
  LEADER_BEHIND: 0,
  DUPLICATE: 1,
  FORGOTTEN: 2,
} as const;


export type SessionRow = {
  readonly id: number;
  readonly user: string;
  readonly openedMs: number;
  readonly lowestOpen: number;
  readonly outcomes: readonly TxnOutcome[];
};

export const SessionRow = {
  write(m: Init<SessionRow>, w: ByteWriter): void {
    if (m.id !== undefined && m.id !== 0) {
      w.uint32(8);
      w.int64(m.id);
    }
    if (m.user !== undefined && m.user !== "") {
      w.uint32(18);
      w.string(m.user);
    }
    if (m.openedMs !== undefined && m.openedMs !== 0) {
      w.uint32(24);
      w.int64(m.openedMs);
    }
    if (m.lowestOpen !== undefined && m.lowestOpen !== 0) {
      w.uint32(32);
      w.int64(m.lowestOpen);
    }
    if (m.outcomes !== undefined) {
      for (const item of m.outcomes) {
        w.uint32(42);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        TxnOutcome.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<SessionRow>): Uint8Array {
    const w = new ByteWriter();
    SessionRow.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SessionRow {
    let id: number = 0;
    let user: string = "";
    let openedMs: number = 0;
    let lowestOpen: number = 0;
    let outcomes: TxnOutcome[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          id = r.uint64();
          break;
        }
        case 18: {
          user = r.string();
          break;
        }
        case 24: {
          openedMs = r.int64();
          break;
        }
        case 32: {
          lowestOpen = r.uint64();
          break;
        }
        case 42: {
          outcomes.push(TxnOutcome.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { id, user, openedMs, lowestOpen, outcomes };
  },
  decode(bytes: Uint8Array): SessionRow {
    return SessionRow.read(new ByteReader(bytes));
  },
};


export type TxnOutcome = {
  readonly sequence: number;
  readonly revision: number;
  readonly results: readonly number[];
  readonly failure: TxnFailure | undefined;
};

export const TxnOutcome = {
  write(m: Init<TxnOutcome>, w: ByteWriter): void {
    if (m.sequence !== undefined && m.sequence !== 0) {
      w.uint32(8);
      w.int64(m.sequence);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(16);
      w.int64(m.revision);
    }
    if (m.results !== undefined && m.results.length > 0) {
      w.uint32(26);
      const packed = w.open();
      for (const item of m.results) w.int64(item);
      w.close(packed);
    }
    if (m.failure !== undefined) {
      w.uint32(34);
      if (m.failure instanceof Uint8Array) w.bytes(m.failure);
      else {
        const start = w.open();
        TxnFailure.write(m.failure, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<TxnOutcome>): Uint8Array {
    const w = new ByteWriter();
    TxnOutcome.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): TxnOutcome {
    let sequence: number = 0;
    let revision: number = 0;
    let results: number[] = [];
    let failure: TxnFailure | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          sequence = r.uint64();
          break;
        }
        case 16: {
          revision = r.int64();
          break;
        }
        case 24: {
          results.push(r.uint64());
          break;
        }
        case 26: {
          const packed = r.nested();
          while (!packed.done) results.push(packed.uint64());
          break;
        }
        case 34: {
          failure = TxnFailure.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { sequence, revision, results, failure };
  },
  decode(bytes: Uint8Array): TxnOutcome {
    return TxnOutcome.read(new ByteReader(bytes));
  },
};


export type Lineage = {
  readonly id: string;
  readonly ancestors: readonly string[];
  readonly parentRevision: number;
  readonly firstRevision: number;
  readonly timelineEnds: readonly TimelineEnd[];
  readonly awaitsFirstRevision: boolean;
};

export const Lineage = {
  write(m: Init<Lineage>, w: ByteWriter): void {
    if (m.id !== undefined && m.id !== "") {
      w.uint32(10);
      w.string(m.id);
    }
    if (m.ancestors !== undefined) {
      for (const item of m.ancestors) {
        w.uint32(18);
        w.string(item);
      }
    }
    if (m.parentRevision !== undefined && m.parentRevision !== 0) {
      w.uint32(24);
      w.int64(m.parentRevision);
    }
    if (m.firstRevision !== undefined && m.firstRevision !== 0) {
      w.uint32(32);
      w.int64(m.firstRevision);
    }
    if (m.timelineEnds !== undefined) {
      for (const item of m.timelineEnds) {
        w.uint32(42);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        TimelineEnd.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.awaitsFirstRevision === true) {
      w.uint32(48);
      w.bool(m.awaitsFirstRevision);
    }
  },
  encode(message: Init<Lineage>): Uint8Array {
    const w = new ByteWriter();
    Lineage.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Lineage {
    let id: string = "";
    let ancestors: string[] = [];
    let parentRevision: number = 0;
    let firstRevision: number = 0;
    let timelineEnds: TimelineEnd[] = [];
    let awaitsFirstRevision: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          id = r.string();
          break;
        }
        case 18: {
          ancestors.push(r.string());
          break;
        }
        case 24: {
          parentRevision = r.int64();
          break;
        }
        case 32: {
          firstRevision = r.int64();
          break;
        }
        case 42: {
          timelineEnds.push(TimelineEnd.read(r.nested()));
          break;
        }
        case 48: {
          awaitsFirstRevision = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { id, ancestors, parentRevision, firstRevision, timelineEnds, awaitsFirstRevision };
  },
  decode(bytes: Uint8Array): Lineage {
    return Lineage.read(new ByteReader(bytes));
  },
};


export type TimelineEnd = {
  readonly timeline: string;
  readonly revision: number;
};

export const TimelineEnd = {
  write(m: Init<TimelineEnd>, w: ByteWriter): void {
    if (m.timeline !== undefined && m.timeline !== "") {
      w.uint32(10);
      w.string(m.timeline);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(16);
      w.int64(m.revision);
    }
  },
  encode(message: Init<TimelineEnd>): Uint8Array {
    const w = new ByteWriter();
    TimelineEnd.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): TimelineEnd {
    let timeline: string = "";
    let revision: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          timeline = r.string();
          break;
        }
        case 16: {
          revision = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { timeline, revision };
  },
  decode(bytes: Uint8Array): TimelineEnd {
    return TimelineEnd.read(new ByteReader(bytes));
  },
};


export type SnapshotOrigin = {
  readonly lineage: Lineage | undefined;
  readonly revision: number;
  readonly keysHash: number;
};

export const SnapshotOrigin = {
  write(m: Init<SnapshotOrigin>, w: ByteWriter): void {
    if (m.lineage !== undefined) {
      w.uint32(10);
      if (m.lineage instanceof Uint8Array) w.bytes(m.lineage);
      else {
        const start = w.open();
        Lineage.write(m.lineage, w);
        w.close(start);
      };
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(16);
      w.int64(m.revision);
    }
    if (m.keysHash !== undefined && m.keysHash !== 0) {
      w.uint32(24);
      w.uint32(m.keysHash);
    }
  },
  encode(message: Init<SnapshotOrigin>): Uint8Array {
    const w = new ByteWriter();
    SnapshotOrigin.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SnapshotOrigin {
    let lineage: Lineage | undefined = undefined;
    let revision: number = 0;
    let keysHash: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          lineage = Lineage.read(r.nested());
          break;
        }
        case 16: {
          revision = r.int64();
          break;
        }
        case 24: {
          keysHash = r.uint32();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { lineage, revision, keysHash };
  },
  decode(bytes: Uint8Array): SnapshotOrigin {
    return SnapshotOrigin.read(new ByteReader(bytes));
  },
};


export type Actor = {
  readonly user: string;
  readonly revision: number;
};

export const Actor = {
  write(m: Init<Actor>, w: ByteWriter): void {
    if (m.user !== undefined && m.user !== "") {
      w.uint32(10);
      w.string(m.user);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(16);
      w.int64(m.revision);
    }
  },
  encode(message: Init<Actor>): Uint8Array {
    const w = new ByteWriter();
    Actor.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): Actor {
    let user: string = "";
    let revision: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          user = r.string();
          break;
        }
        case 16: {
          revision = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { user, revision };
  },
  decode(bytes: Uint8Array): Actor {
    return Actor.read(new ByteReader(bytes));
  },
};


export type AuthChange = {
  readonly enable: AuthSwitch | undefined;
  readonly disable: AuthSwitch | undefined;
  readonly login: AuthLogin | undefined;
  readonly userAdd: AuthUser | undefined;
  readonly userDelete: AuthUserDeleteRequest | undefined;
  readonly userPassword: AuthUser | undefined;
  readonly userGrant: AuthUserGrantRoleRequest | undefined;
  readonly userRevoke: AuthUserRevokeRoleRequest | undefined;
  readonly roleAdd: AuthRoleAddRequest | undefined;
  readonly roleDelete: AuthRoleDeleteRequest | undefined;
  readonly roleGrant: AuthRoleGrantPermissionRequest | undefined;
  readonly roleRevoke: AuthRoleRevokePermissionRequest | undefined;
};

export const AuthChange = {
  write(m: Init<AuthChange>, w: ByteWriter): void {
    if (m.enable !== undefined) {
      w.uint32(10);
      if (m.enable instanceof Uint8Array) w.bytes(m.enable);
      else {
        const start = w.open();
        AuthSwitch.write(m.enable, w);
        w.close(start);
      };
    }
    if (m.disable !== undefined) {
      w.uint32(18);
      if (m.disable instanceof Uint8Array) w.bytes(m.disable);
      else {
        const start = w.open();
        AuthSwitch.write(m.disable, w);
        w.close(start);
      };
    }
    if (m.login !== undefined) {
      w.uint32(26);
      if (m.login instanceof Uint8Array) w.bytes(m.login);
      else {
        const start = w.open();
        AuthLogin.write(m.login, w);
        w.close(start);
      };
    }
    if (m.userAdd !== undefined) {
      w.uint32(34);
      if (m.userAdd instanceof Uint8Array) w.bytes(m.userAdd);
      else {
        const start = w.open();
        AuthUser.write(m.userAdd, w);
        w.close(start);
      };
    }
    if (m.userDelete !== undefined) {
      w.uint32(42);
      if (m.userDelete instanceof Uint8Array) w.bytes(m.userDelete);
      else {
        const start = w.open();
        AuthUserDeleteRequest.write(m.userDelete, w);
        w.close(start);
      };
    }
    if (m.userPassword !== undefined) {
      w.uint32(50);
      if (m.userPassword instanceof Uint8Array) w.bytes(m.userPassword);
      else {
        const start = w.open();
        AuthUser.write(m.userPassword, w);
        w.close(start);
      };
    }
    if (m.userGrant !== undefined) {
      w.uint32(58);
      if (m.userGrant instanceof Uint8Array) w.bytes(m.userGrant);
      else {
        const start = w.open();
        AuthUserGrantRoleRequest.write(m.userGrant, w);
        w.close(start);
      };
    }
    if (m.userRevoke !== undefined) {
      w.uint32(66);
      if (m.userRevoke instanceof Uint8Array) w.bytes(m.userRevoke);
      else {
        const start = w.open();
        AuthUserRevokeRoleRequest.write(m.userRevoke, w);
        w.close(start);
      };
    }
    if (m.roleAdd !== undefined) {
      w.uint32(74);
      if (m.roleAdd instanceof Uint8Array) w.bytes(m.roleAdd);
      else {
        const start = w.open();
        AuthRoleAddRequest.write(m.roleAdd, w);
        w.close(start);
      };
    }
    if (m.roleDelete !== undefined) {
      w.uint32(82);
      if (m.roleDelete instanceof Uint8Array) w.bytes(m.roleDelete);
      else {
        const start = w.open();
        AuthRoleDeleteRequest.write(m.roleDelete, w);
        w.close(start);
      };
    }
    if (m.roleGrant !== undefined) {
      w.uint32(90);
      if (m.roleGrant instanceof Uint8Array) w.bytes(m.roleGrant);
      else {
        const start = w.open();
        AuthRoleGrantPermissionRequest.write(m.roleGrant, w);
        w.close(start);
      };
    }
    if (m.roleRevoke !== undefined) {
      w.uint32(98);
      if (m.roleRevoke instanceof Uint8Array) w.bytes(m.roleRevoke);
      else {
        const start = w.open();
        AuthRoleRevokePermissionRequest.write(m.roleRevoke, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<AuthChange>): Uint8Array {
    const w = new ByteWriter();
    AuthChange.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AuthChange {
    let enable: AuthSwitch | undefined = undefined;
    let disable: AuthSwitch | undefined = undefined;
    let login: AuthLogin | undefined = undefined;
    let userAdd: AuthUser | undefined = undefined;
    let userDelete: AuthUserDeleteRequest | undefined = undefined;
    let userPassword: AuthUser | undefined = undefined;
    let userGrant: AuthUserGrantRoleRequest | undefined = undefined;
    let userRevoke: AuthUserRevokeRoleRequest | undefined = undefined;
    let roleAdd: AuthRoleAddRequest | undefined = undefined;
    let roleDelete: AuthRoleDeleteRequest | undefined = undefined;
    let roleGrant: AuthRoleGrantPermissionRequest | undefined = undefined;
    let roleRevoke: AuthRoleRevokePermissionRequest | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          enable = AuthSwitch.read(r.nested());
          break;
        }
        case 18: {
          disable = AuthSwitch.read(r.nested());
          break;
        }
        case 26: {
          login = AuthLogin.read(r.nested());
          break;
        }
        case 34: {
          userAdd = AuthUser.read(r.nested());
          break;
        }
        case 42: {
          userDelete = AuthUserDeleteRequest.read(r.nested());
          break;
        }
        case 50: {
          userPassword = AuthUser.read(r.nested());
          break;
        }
        case 58: {
          userGrant = AuthUserGrantRoleRequest.read(r.nested());
          break;
        }
        case 66: {
          userRevoke = AuthUserRevokeRoleRequest.read(r.nested());
          break;
        }
        case 74: {
          roleAdd = AuthRoleAddRequest.read(r.nested());
          break;
        }
        case 82: {
          roleDelete = AuthRoleDeleteRequest.read(r.nested());
          break;
        }
        case 90: {
          roleGrant = AuthRoleGrantPermissionRequest.read(r.nested());
          break;
        }
        case 98: {
          roleRevoke = AuthRoleRevokePermissionRequest.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { enable, disable, login, userAdd, userDelete, userPassword, userGrant, userRevoke, roleAdd, roleDelete, roleGrant, roleRevoke };
  },
  decode(bytes: Uint8Array): AuthChange {
    return AuthChange.read(new ByteReader(bytes));
  },
};


export type AuthSwitch = {

};

export const AuthSwitch = {
  write(_m: Init<AuthSwitch>, _w: ByteWriter): void {

  },
  encode(message: Init<AuthSwitch>): Uint8Array {
    const w = new ByteWriter();
    AuthSwitch.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AuthSwitch {

    while (!r.done) {
      const key = r.tag();
      switch (key) {

        default:
          r.skip(key);
      }
    }
    return {  };
  },
  decode(bytes: Uint8Array): AuthSwitch {
    return AuthSwitch.read(new ByteReader(bytes));
  },
};


export type AuthLogin = {
  readonly user: string;
  readonly token: string;
  readonly revision: number;
};

export const AuthLogin = {
  write(m: Init<AuthLogin>, w: ByteWriter): void {
    if (m.user !== undefined && m.user !== "") {
      w.uint32(10);
      w.string(m.user);
    }
    if (m.token !== undefined && m.token !== "") {
      w.uint32(18);
      w.string(m.token);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(24);
      w.int64(m.revision);
    }
  },
  encode(message: Init<AuthLogin>): Uint8Array {
    const w = new ByteWriter();
    AuthLogin.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AuthLogin {
    let user: string = "";
    let token: string = "";
    let revision: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          user = r.string();
          break;
        }
        case 18: {
          token = r.string();
          break;
        }
        case 24: {
          revision = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { user, token, revision };
  },
  decode(bytes: Uint8Array): AuthLogin {
    return AuthLogin.read(new ByteReader(bytes));
  },
};


export type DowngradeChange = {
  readonly targetVersion: string;
};

export const DowngradeChange = {
  write(m: Init<DowngradeChange>, w: ByteWriter): void {
    if (m.targetVersion !== undefined && m.targetVersion !== "") {
      w.uint32(10);
      w.string(m.targetVersion);
    }
  },
  encode(message: Init<DowngradeChange>): Uint8Array {
    const w = new ByteWriter();
    DowngradeChange.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DowngradeChange {
    let targetVersion: string = "";
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          targetVersion = r.string();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { targetVersion };
  },
  decode(bytes: Uint8Array): DowngradeChange {
    return DowngradeChange.read(new ByteReader(bytes));
  },
};


export type AuthMeta = {
  readonly enabled: boolean;
  readonly revision: number;
};

export const AuthMeta = {
  write(m: Init<AuthMeta>, w: ByteWriter): void {
    if (m.enabled === true) {
      w.uint32(8);
      w.bool(m.enabled);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(16);
      w.int64(m.revision);
    }
  },
  encode(message: Init<AuthMeta>): Uint8Array {
    const w = new ByteWriter();
    AuthMeta.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AuthMeta {
    let enabled: boolean = false;
    let revision: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          enabled = r.bool();
          break;
        }
        case 16: {
          revision = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { enabled, revision };
  },
  decode(bytes: Uint8Array): AuthMeta {
    return AuthMeta.read(new ByteReader(bytes));
  },
};


export type AuthUser = {
  readonly name: string;
  readonly password: Uint8Array;
  readonly roles: readonly string[];
  readonly noPassword: boolean;
};

export const AuthUser = {
  write(m: Init<AuthUser>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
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
    if (m.noPassword === true) {
      w.uint32(32);
      w.bool(m.noPassword);
    }
  },
  encode(message: Init<AuthUser>): Uint8Array {
    const w = new ByteWriter();
    AuthUser.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AuthUser {
    let name: string = "";
    let password: Uint8Array = emptyBytes;
    let roles: string[] = [];
    let noPassword: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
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
        case 32: {
          noPassword = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, password, roles, noPassword };
  },
  decode(bytes: Uint8Array): AuthUser {
    return AuthUser.read(new ByteReader(bytes));
  },
};


export type AuthRole = {
  readonly name: string;
  readonly permissions: readonly Permission[];
};

export const AuthRole = {
  write(m: Init<AuthRole>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
    if (m.permissions !== undefined) {
      for (const item of m.permissions) {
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
  encode(message: Init<AuthRole>): Uint8Array {
    const w = new ByteWriter();
    AuthRole.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): AuthRole {
    let name: string = "";
    let permissions: Permission[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        case 18: {
          permissions.push(Permission.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, permissions };
  },
  decode(bytes: Uint8Array): AuthRole {
    return AuthRole.read(new ByteReader(bytes));
  },
};


export type SettingRow = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
};

export const SettingRow = {
  write(m: Init<SettingRow>, w: ByteWriter): void {
    if (m.key !== undefined && m.key.length > 0) {
      w.uint32(10);
      w.bytes(m.key);
    }
    if (m.value !== undefined && m.value.length > 0) {
      w.uint32(18);
      w.bytes(m.value);
    }
  },
  encode(message: Init<SettingRow>): Uint8Array {
    const w = new ByteWriter();
    SettingRow.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): SettingRow {
    let keyValue: Uint8Array = emptyBytes;
    let value: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          keyValue = r.bytes();
          break;
        }
        case 18: {
          value = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { key: keyValue, value };
  },
  decode(bytes: Uint8Array): SettingRow {
    return SettingRow.read(new ByteReader(bytes));
  },
};


export type LeaseRenew = {
  readonly ids: readonly bigint[];
};

export const LeaseRenew = {
  write(m: Init<LeaseRenew>, w: ByteWriter): void {
    if (m.ids !== undefined && m.ids.length > 0) {
      w.uint32(10);
      const packed = w.open();
      for (const item of m.ids) w.bigint64(item);
      w.close(packed);
    }
  },
  encode(message: Init<LeaseRenew>): Uint8Array {
    const w = new ByteWriter();
    LeaseRenew.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): LeaseRenew {
    let ids: bigint[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          ids.push(r.bigint64());
          break;
        }
        case 10: {
          const packed = r.nested();
          while (!packed.done) ids.push(packed.bigint64());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { ids };
  },
  decode(bytes: Uint8Array): LeaseRenew {
    return LeaseRenew.read(new ByteReader(bytes));
  },
};


export type LeaseExpire = {
  readonly id: bigint;
};

export const LeaseExpire = {
  write(m: Init<LeaseExpire>, w: ByteWriter): void {
    if (m.id !== undefined && m.id !== 0n) {
      w.uint32(8);
      w.bigint64(m.id);
    }
  },
  encode(message: Init<LeaseExpire>): Uint8Array {
    const w = new ByteWriter();
    LeaseExpire.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): LeaseExpire {
    let id: bigint = 0n;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          id = r.bigint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { id };
  },
  decode(bytes: Uint8Array): LeaseExpire {
    return LeaseExpire.read(new ByteReader(bytes));
  },
};


export type TimeMark = {
  readonly comparesContents: boolean;
};

export const TimeMark = {
  write(m: Init<TimeMark>, w: ByteWriter): void {
    if (m.comparesContents === true) {
      w.uint32(8);
      w.bool(m.comparesContents);
    }
  },
  encode(message: Init<TimeMark>): Uint8Array {
    const w = new ByteWriter();
    TimeMark.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): TimeMark {
    let comparesContents: boolean = false;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          comparesContents = r.bool();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { comparesContents };
  },
  decode(bytes: Uint8Array): TimeMark {
    return TimeMark.read(new ByteReader(bytes));
  },
};


export type ResourceMark = {
  readonly resource: string;
  readonly revision: number;
};

export const ResourceMark = {
  write(m: Init<ResourceMark>, w: ByteWriter): void {
    if (m.resource !== undefined && m.resource !== "") {
      w.uint32(10);
      w.string(m.resource);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(16);
      w.int64(m.revision);
    }
  },
  encode(message: Init<ResourceMark>): Uint8Array {
    const w = new ByteWriter();
    ResourceMark.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ResourceMark {
    let resource: string = "";
    let revision: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          resource = r.string();
          break;
        }
        case 16: {
          revision = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { resource, revision };
  },
  decode(bytes: Uint8Array): ResourceMark {
    return ResourceMark.read(new ByteReader(bytes));
  },
};


export type LeaseRow = {
  readonly id: bigint;
  readonly ttlSeconds: number;
  readonly deadlineMs: number;
};

export const LeaseRow = {
  write(m: Init<LeaseRow>, w: ByteWriter): void {
    if (m.id !== undefined && m.id !== 0n) {
      w.uint32(8);
      w.bigint64(m.id);
    }
    if (m.ttlSeconds !== undefined && m.ttlSeconds !== 0) {
      w.uint32(16);
      w.int64(m.ttlSeconds);
    }
    if (m.deadlineMs !== undefined && m.deadlineMs !== 0) {
      w.uint32(24);
      w.int64(m.deadlineMs);
    }
  },
  encode(message: Init<LeaseRow>): Uint8Array {
    const w = new ByteWriter();
    LeaseRow.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): LeaseRow {
    let id: bigint = 0n;
    let ttlSeconds: number = 0;
    let deadlineMs: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          id = r.bigint64();
          break;
        }
        case 16: {
          ttlSeconds = r.int64();
          break;
        }
        case 24: {
          deadlineMs = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { id, ttlSeconds, deadlineMs };
  },
  decode(bytes: Uint8Array): LeaseRow {
    return LeaseRow.read(new ByteReader(bytes));
  },
};


export type MetaRow = {
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  readonly revision: number;
  readonly compactedRevision: number;
  readonly stateHash: number;
  readonly clusterTimeMs: number;
  readonly sweptRevision: number;
  readonly liveBytes: number;
};

export const MetaRow = {
  write(m: Init<MetaRow>, w: ByteWriter): void {
    if (m.appliedIndex !== undefined && m.appliedIndex !== 0) {
      w.uint32(8);
      w.int64(m.appliedIndex);
    }
    if (m.appliedTerm !== undefined && m.appliedTerm !== 0) {
      w.uint32(16);
      w.int64(m.appliedTerm);
    }
    if (m.revision !== undefined && m.revision !== 0) {
      w.uint32(24);
      w.int64(m.revision);
    }
    if (m.compactedRevision !== undefined && m.compactedRevision !== 0) {
      w.uint32(32);
      w.int64(m.compactedRevision);
    }
    if (m.stateHash !== undefined && m.stateHash !== 0) {
      w.uint32(40);
      w.uint32(m.stateHash);
    }
    if (m.clusterTimeMs !== undefined && m.clusterTimeMs !== 0) {
      w.uint32(48);
      w.int64(m.clusterTimeMs);
    }
    if (m.sweptRevision !== undefined && m.sweptRevision !== 0) {
      w.uint32(56);
      w.int64(m.sweptRevision);
    }
    if (m.liveBytes !== undefined && m.liveBytes !== 0) {
      w.uint32(64);
      w.int64(m.liveBytes);
    }
  },
  encode(message: Init<MetaRow>): Uint8Array {
    const w = new ByteWriter();
    MetaRow.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): MetaRow {
    let appliedIndex: number = 0;
    let appliedTerm: number = 0;
    let revision: number = 0;
    let compactedRevision: number = 0;
    let stateHash: number = 0;
    let clusterTimeMs: number = 0;
    let sweptRevision: number = 0;
    let liveBytes: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          appliedIndex = r.uint64();
          break;
        }
        case 16: {
          appliedTerm = r.uint64();
          break;
        }
        case 24: {
          revision = r.uint64();
          break;
        }
        case 32: {
          compactedRevision = r.int64();
          break;
        }
        case 40: {
          stateHash = r.uint32();
          break;
        }
        case 48: {
          clusterTimeMs = r.int64();
          break;
        }
        case 56: {
          sweptRevision = r.uint64();
          break;
        }
        case 64: {
          liveBytes = r.int64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { appliedIndex, appliedTerm, revision, compactedRevision, stateHash, clusterTimeMs, sweptRevision, liveBytes };
  },
  decode(bytes: Uint8Array): MetaRow {
    return MetaRow.read(new ByteReader(bytes));
  },
};


export type DumpPart = {
  readonly head: DumpHead | undefined;
  readonly current: readonly Uint8Array[];
  readonly events: Uint8Array;
  readonly end: DumpEnd | undefined;
};

export const DumpPart = {
  write(m: Init<DumpPart>, w: ByteWriter): void {
    if (m.head !== undefined) {
      w.uint32(10);
      if (m.head instanceof Uint8Array) w.bytes(m.head);
      else {
        const start = w.open();
        DumpHead.write(m.head, w);
        w.close(start);
      };
    }
    if (m.current !== undefined) {
      for (const item of m.current) {
        w.uint32(18);
        w.bytes(item);
      }
    }
    if (m.events !== undefined && m.events.length > 0) {
      w.uint32(26);
      w.bytes(m.events);
    }
    if (m.end !== undefined) {
      w.uint32(34);
      if (m.end instanceof Uint8Array) w.bytes(m.end);
      else {
        const start = w.open();
        DumpEnd.write(m.end, w);
        w.close(start);
      };
    }
  },
  encode(message: Init<DumpPart>): Uint8Array {
    const w = new ByteWriter();
    DumpPart.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DumpPart {
    let head: DumpHead | undefined = undefined;
    let current: Uint8Array[] = [];
    let events: Uint8Array = emptyBytes;
    let end: DumpEnd | undefined = undefined;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          head = DumpHead.read(r.nested());
          break;
        }
        case 18: {
          current.push(r.bytes());
          break;
        }
        case 26: {
          events = r.bytes();
          break;
        }
        case 34: {
          end = DumpEnd.read(r.nested());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { head, current, events, end };
  },
  decode(bytes: Uint8Array): DumpPart {
    return DumpPart.read(new ByteReader(bytes));
  },
};


export type CopyRequest = {
  readonly version: number;
  readonly files: readonly string[];
  readonly offeredFiles: readonly string[];
};

export const CopyRequest = {
  write(m: Init<CopyRequest>, w: ByteWriter): void {
    if (m.version !== undefined && m.version !== 0) {
      w.uint32(8);
      w.uint32(m.version);
    }
    if (m.files !== undefined) {
      for (const item of m.files) {
        w.uint32(18);
        w.string(item);
      }
    }
    if (m.offeredFiles !== undefined) {
      for (const item of m.offeredFiles) {
        w.uint32(26);
        w.string(item);
      }
    }
  },
  encode(message: Init<CopyRequest>): Uint8Array {
    const w = new ByteWriter();
    CopyRequest.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): CopyRequest {
    let version: number = 0;
    let files: string[] = [];
    let offeredFiles: string[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          version = r.uint32();
          break;
        }
        case 18: {
          files.push(r.string());
          break;
        }
        case 26: {
          offeredFiles.push(r.string());
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { version, files, offeredFiles };
  },
  decode(bytes: Uint8Array): CopyRequest {
    return CopyRequest.read(new ByteReader(bytes));
  },
};


export type ReusedFile = {
  readonly name: string;
  readonly row: Uint8Array;
  readonly sha256: Uint8Array;
};

export const ReusedFile = {
  write(m: Init<ReusedFile>, w: ByteWriter): void {
    if (m.name !== undefined && m.name !== "") {
      w.uint32(10);
      w.string(m.name);
    }
    if (m.row !== undefined && m.row.length > 0) {
      w.uint32(18);
      w.bytes(m.row);
    }
    if (m.sha256 !== undefined && m.sha256.length > 0) {
      w.uint32(26);
      w.bytes(m.sha256);
    }
  },
  encode(message: Init<ReusedFile>): Uint8Array {
    const w = new ByteWriter();
    ReusedFile.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): ReusedFile {
    let name: string = "";
    let row: Uint8Array = emptyBytes;
    let sha256: Uint8Array = emptyBytes;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 10: {
          name = r.string();
          break;
        }
        case 18: {
          row = r.bytes();
          break;
        }
        case 26: {
          sha256 = r.bytes();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { name, row, sha256 };
  },
  decode(bytes: Uint8Array): ReusedFile {
    return ReusedFile.read(new ByteReader(bytes));
  },
};


export type DumpHead = {
  readonly formatVersion: number;
  readonly meta: MetaRow | undefined;
  readonly leases: readonly LeaseRow[];
  readonly heads: readonly ResourceMark[];
  readonly alarms: readonly AlarmMember[];
  readonly settings: readonly SettingRow[];
};

export const DumpHead = {
  write(m: Init<DumpHead>, w: ByteWriter): void {
    if (m.formatVersion !== undefined && m.formatVersion !== 0) {
      w.uint32(8);
      w.uint32(m.formatVersion);
    }
    if (m.meta !== undefined) {
      w.uint32(18);
      if (m.meta instanceof Uint8Array) w.bytes(m.meta);
      else {
        const start = w.open();
        MetaRow.write(m.meta, w);
        w.close(start);
      };
    }
    if (m.leases !== undefined) {
      for (const item of m.leases) {
        w.uint32(26);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        LeaseRow.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.heads !== undefined) {
      for (const item of m.heads) {
        w.uint32(34);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        ResourceMark.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.alarms !== undefined) {
      for (const item of m.alarms) {
        w.uint32(42);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        AlarmMember.write(item, w);
        w.close(start);
      };
      }
    }
    if (m.settings !== undefined) {
      for (const item of m.settings) {
        w.uint32(50);
        if (item instanceof Uint8Array) w.bytes(item);
      else {
        const start = w.open();
        SettingRow.write(item, w);
        w.close(start);
      };
      }
    }
  },
  encode(message: Init<DumpHead>): Uint8Array {
    const w = new ByteWriter();
    DumpHead.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DumpHead {
    let formatVersion: number = 0;
    let meta: MetaRow | undefined = undefined;
    let leases: LeaseRow[] = [];
    let heads: ResourceMark[] = [];
    let alarms: AlarmMember[] = [];
    let settings: SettingRow[] = [];
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          formatVersion = r.uint32();
          break;
        }
        case 18: {
          meta = MetaRow.read(r.nested());
          break;
        }
        case 26: {
          leases.push(LeaseRow.read(r.nested()));
          break;
        }
        case 34: {
          heads.push(ResourceMark.read(r.nested()));
          break;
        }
        case 42: {
          alarms.push(AlarmMember.read(r.nested()));
          break;
        }
        case 50: {
          settings.push(SettingRow.read(r.nested()));
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { formatVersion, meta, leases, heads, alarms, settings };
  },
  decode(bytes: Uint8Array): DumpHead {
    return DumpHead.read(new ByteReader(bytes));
  },
};


export type DumpEnd = {
  readonly currentCount: number;
  readonly revisionCount: number;
};

export const DumpEnd = {
  write(m: Init<DumpEnd>, w: ByteWriter): void {
    if (m.currentCount !== undefined && m.currentCount !== 0) {
      w.uint32(8);
      w.int64(m.currentCount);
    }
    if (m.revisionCount !== undefined && m.revisionCount !== 0) {
      w.uint32(16);
      w.int64(m.revisionCount);
    }
  },
  encode(message: Init<DumpEnd>): Uint8Array {
    const w = new ByteWriter();
    DumpEnd.write(message, w);
    return w.finish();
  },
  read(r: ByteReader): DumpEnd {
    let currentCount: number = 0;
    let revisionCount: number = 0;
    while (!r.done) {
      const key = r.tag();
      switch (key) {
        case 8: {
          currentCount = r.uint64();
          break;
        }
        case 16: {
          revisionCount = r.uint64();
          break;
        }
        default:
          r.skip(key);
      }
    }
    return { currentCount, revisionCount };
  },
  decode(bytes: Uint8Array): DumpEnd {
    return DumpEnd.read(new ByteReader(bytes));
  },
};


export const ArchiveTransfer = {
  List: {
    path: "/keelson.store.v1.ArchiveTransfer/List",
    requestStream: false,
    responseStream: false,
    encodeRequest: SegmentListRequest.encode,
    decodeRequest: SegmentListRequest.decode,
    encodeResponse: SegmentList.encode,
    decodeResponse: SegmentList.decode,
  } satisfies RpcMethod<SegmentListRequest, SegmentList> as RpcMethod<SegmentListRequest, SegmentList>,
  Read: {
    path: "/keelson.store.v1.ArchiveTransfer/Read",
    requestStream: false,
    responseStream: false,
    encodeRequest: SegmentReadRequest.encode,
    decodeRequest: SegmentReadRequest.decode,
    encodeResponse: SegmentBytes.encode,
    decodeResponse: SegmentBytes.decode,
  } satisfies RpcMethod<SegmentReadRequest, SegmentBytes> as RpcMethod<SegmentReadRequest, SegmentBytes>,
};


export const Backup = {
  ReadLog: {
    path: "/keelson.store.v1.Backup/ReadLog",
    requestStream: false,
    responseStream: false,
    encodeRequest: ReadLogRequest.encode,
    decodeRequest: ReadLogRequest.decode,
    encodeResponse: ReadLogResponse.encode,
    decodeResponse: ReadLogResponse.decode,
  } satisfies RpcMethod<ReadLogRequest, ReadLogResponse> as RpcMethod<ReadLogRequest, ReadLogResponse>,
  ReadAuth: {
    path: "/keelson.store.v1.Backup/ReadAuth",
    requestStream: false,
    responseStream: false,
    encodeRequest: ReadAuthRequest.encode,
    decodeRequest: ReadAuthRequest.decode,
    encodeResponse: AuthDump.encode,
    decodeResponse: AuthDump.decode,
  } satisfies RpcMethod<ReadAuthRequest, AuthDump> as RpcMethod<ReadAuthRequest, AuthDump>,
};


export const History = {
  Revisions: {
    path: "/keelson.store.v1.History/Revisions",
    requestStream: false,
    responseStream: false,
    encodeRequest: RevisionsRequest.encode,
    decodeRequest: RevisionsRequest.decode,
    encodeResponse: RevisionsResponse.encode,
    decodeResponse: RevisionsResponse.decode,
  } satisfies RpcMethod<RevisionsRequest, RevisionsResponse> as RpcMethod<RevisionsRequest, RevisionsResponse>,
  Scan: {
    path: "/keelson.store.v1.History/Scan",
    requestStream: false,
    responseStream: false,
    encodeRequest: ScanRequest.encode,
    decodeRequest: ScanRequest.decode,
    encodeResponse: ScanResponse.encode,
    decodeResponse: ScanResponse.decode,
  } satisfies RpcMethod<ScanRequest, ScanResponse> as RpcMethod<ScanRequest, ScanResponse>,
  Range: {
    path: "/keelson.store.v1.History/Range",
    requestStream: false,
    responseStream: false,
    encodeRequest: PastRangeRequest.encode,
    decodeRequest: PastRangeRequest.decode,
    encodeResponse: PastRangeResponse.encode,
    decodeResponse: PastRangeResponse.decode,
  } satisfies RpcMethod<PastRangeRequest, PastRangeResponse> as RpcMethod<PastRangeRequest, PastRangeResponse>,
  Status: {
    path: "/keelson.store.v1.History/Status",
    requestStream: false,
    responseStream: false,
    encodeRequest: HistoryStatusRequest.encode,
    decodeRequest: HistoryStatusRequest.decode,
    encodeResponse: HistoryStatusResponse.encode,
    decodeResponse: HistoryStatusResponse.decode,
  } satisfies RpcMethod<HistoryStatusRequest, HistoryStatusResponse> as RpcMethod<HistoryStatusRequest, HistoryStatusResponse>,
  Erasure: {
    path: "/keelson.store.v1.History/Erasure",
    requestStream: false,
    responseStream: false,
    encodeRequest: ErasureRequest.encode,
    decodeRequest: ErasureRequest.decode,
    encodeResponse: ErasureResponse.encode,
    decodeResponse: ErasureResponse.decode,
  } satisfies RpcMethod<ErasureRequest, ErasureResponse> as RpcMethod<ErasureRequest, ErasureResponse>,
};


export const Repairs = {
  List: {
    path: "/keelson.store.v1.Repairs/List",
    requestStream: false,
    responseStream: false,
    encodeRequest: ListRepairsRequest.encode,
    decodeRequest: ListRepairsRequest.decode,
    encodeResponse: ListRepairsResponse.encode,
    decodeResponse: ListRepairsResponse.decode,
  } satisfies RpcMethod<ListRepairsRequest, ListRepairsResponse> as RpcMethod<ListRepairsRequest, ListRepairsResponse>,
};


export const PeerRepair = {
  Rejoin: {
    path: "/keelson.store.v1.PeerRepair/Rejoin",
    requestStream: false,
    responseStream: false,
    encodeRequest: RejoinRequest.encode,
    decodeRequest: RejoinRequest.decode,
    encodeResponse: RejoinResponse.encode,
    decodeResponse: RejoinResponse.decode,
  } satisfies RpcMethod<RejoinRequest, RejoinResponse> as RpcMethod<RejoinRequest, RejoinResponse>,
  Identify: {
    path: "/keelson.store.v1.PeerRepair/Identify",
    requestStream: false,
    responseStream: false,
    encodeRequest: IdentifyRequest.encode,
    decodeRequest: IdentifyRequest.decode,
    encodeResponse: IdentifyResponse.encode,
    decodeResponse: IdentifyResponse.decode,
  } satisfies RpcMethod<IdentifyRequest, IdentifyResponse> as RpcMethod<IdentifyRequest, IdentifyResponse>,
  SendSnapshot: {
    path: "/keelson.store.v1.PeerRepair/SendSnapshot",
    requestStream: false,
    responseStream: false,
    encodeRequest: SendSnapshotRequest.encode,
    decodeRequest: SendSnapshotRequest.decode,
    encodeResponse: SendSnapshotResponse.encode,
    decodeResponse: SendSnapshotResponse.decode,
  } satisfies RpcMethod<SendSnapshotRequest, SendSnapshotResponse> as RpcMethod<SendSnapshotRequest, SendSnapshotResponse>,
  ReadValue: {
    path: "/keelson.store.v1.PeerRepair/ReadValue",
    requestStream: false,
    responseStream: false,
    encodeRequest: ReadValueRequest.encode,
    decodeRequest: ReadValueRequest.decode,
    encodeResponse: ReadValueResponse.encode,
    decodeResponse: ReadValueResponse.decode,
  } satisfies RpcMethod<ReadValueRequest, ReadValueResponse> as RpcMethod<ReadValueRequest, ReadValueResponse>,
  ReadEntry: {
    path: "/keelson.store.v1.PeerRepair/ReadEntry",
    requestStream: false,
    responseStream: false,
    encodeRequest: ReadEntryRequest.encode,
    decodeRequest: ReadEntryRequest.decode,
    encodeResponse: ReadEntryResponse.encode,
    decodeResponse: ReadEntryResponse.decode,
  } satisfies RpcMethod<ReadEntryRequest, ReadEntryResponse> as RpcMethod<ReadEntryRequest, ReadEntryResponse>,
};


export const Replicas = {
  Add: {
    path: "/keelson.store.v1.Replicas/Add",
    requestStream: false,
    responseStream: false,
    encodeRequest: AddReplicaRequest.encode,
    decodeRequest: AddReplicaRequest.decode,
    encodeResponse: AddReplicaResponse.encode,
    decodeResponse: AddReplicaResponse.decode,
  } satisfies RpcMethod<AddReplicaRequest, AddReplicaResponse> as RpcMethod<AddReplicaRequest, AddReplicaResponse>,
  Status: {
    path: "/keelson.store.v1.Replicas/Status",
    requestStream: false,
    responseStream: false,
    encodeRequest: ReplicaStatusRequest.encode,
    decodeRequest: ReplicaStatusRequest.decode,
    encodeResponse: ReplicaStatus.encode,
    decodeResponse: ReplicaStatus.decode,
  } satisfies RpcMethod<ReplicaStatusRequest, ReplicaStatus> as RpcMethod<ReplicaStatusRequest, ReplicaStatus>,
};


export const Sessions = {
  Open: {
    path: "/keelson.store.v1.Sessions/Open",
    requestStream: false,
    responseStream: false,
    encodeRequest: OpenSessionRequest.encode,
    decodeRequest: OpenSessionRequest.decode,
    encodeResponse: OpenSessionResponse.encode,
    decodeResponse: OpenSessionResponse.decode,
  } satisfies RpcMethod<OpenSessionRequest, OpenSessionResponse> as RpcMethod<OpenSessionRequest, OpenSessionResponse>,
  Txn: {
    path: "/keelson.store.v1.Sessions/Txn",
    requestStream: false,
    responseStream: false,
    encodeRequest: SessionTxnRequest.encode,
    decodeRequest: SessionTxnRequest.decode,
    encodeResponse: SessionTxnResponse.encode,
    decodeResponse: SessionTxnResponse.decode,
  } satisfies RpcMethod<SessionTxnRequest, SessionTxnResponse> as RpcMethod<SessionTxnRequest, SessionTxnResponse>,
};
