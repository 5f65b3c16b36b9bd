// The replicated alarms, and which member raised each. Implements etcd's three alarm actions.
import { assert, emptyBytes } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { Tables } from "@keelson/mvcc";
import { encodeId } from "./lease-store.ts";

const { GET, ACTIVATE, DEACTIVATE } = etcdserverpb.AlarmAction;

export class AlarmStore {
  readonly #tables: Tables;
  #alarms: readonly etcdserverpb.AlarmMember[];

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#alarms = [...tables.alarms.range(emptyBytes, undefined)].map(({ value }) =>
      etcdserverpb.AlarmMember.decode(value),
    );
  }

  get all(): readonly etcdserverpb.AlarmMember[] {
    return this.#alarms;
  }

  /** Runs the action. Returns the matching alarms for GET, and otherwise the alarms it affected. */
  apply(request: etcdserverpb.AlarmRequest): readonly etcdserverpb.AlarmMember[] {
    const { action, memberID, alarm } = request;
    const same = (other: etcdserverpb.AlarmMember): boolean => other.memberID === memberID && other.alarm === alarm;
    if (action === GET)
      return this.#alarms.filter((other) => alarm === etcdserverpb.AlarmType.NONE || other.alarm === alarm);
    const known = this.#alarms.some(same);
    if (alarm === etcdserverpb.AlarmType.NONE || !isKind(alarm)) return [];
    if (action === ACTIVATE) {
      if (!known) this.put({ memberID, alarm });
      return [{ memberID, alarm }];
    }
    if (action !== DEACTIVATE || !known) return [];
    this.#tables.alarms.delete(alarmKey({ memberID, alarm }));
    this.#alarms = this.#alarms.filter((other) => !same(other));
    return [{ memberID, alarm }];
  }

  put(alarm: etcdserverpb.AlarmMember): void {
    assert(isKind(alarm.alarm), "an alarm kind is one byte", { alarm: alarm.alarm });
    this.#tables.alarms.put(alarmKey(alarm), etcdserverpb.AlarmMember.encode(alarm));
    this.#alarms = [...this.#alarms, alarm];
  }
}

/** A client may send any number. One that does not fit a byte is never raised. */
function isKind(alarm: number): boolean {
  return alarm >= 0 && alarm < 256;
}

function alarmKey({ memberID, alarm }: etcdserverpb.AlarmMember): Uint8Array {
  return Uint8Array.of(...encodeId(memberID), alarm);
}
