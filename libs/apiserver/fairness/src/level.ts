// Parses a PriorityLevelConfiguration, and divides a server's seats among the levels.
import { childAt, type KubeObject, numberAt, stringAt } from "@keelson/api";

export type Queuing = { readonly queues: number; readonly handSize: number; readonly queueLengthLimit: number };

export type Level = {
  readonly name: string;
  readonly uid: string;
  readonly isExempt: boolean;
  readonly shares: number;
  readonly lendablePercent: number;
  /** Undefined for unlimited borrowing. */
  readonly borrowingLimitPercent: number | undefined;
  /** Undefined if requests without a seat are rejected. */
  readonly queuing: Queuing | undefined;
};

/** One level's concurrency limits on one server. */
export type LevelSeats = {
  readonly nominal: number;
  /** Seats that are never lent. */
  readonly own: number;
  readonly max: number;
};

const defaultShares = 30;
const defaultQueuing: Queuing = { queues: 64, handSize: 8, queueLengthLimit: 50 };

export function levelOf(object: KubeObject): Level {
  const spec = childAt(object, "spec");
  const isExempt = stringAt(spec, "type") === "Exempt";
  const limits = childAt(spec, isExempt ? "exempt" : "limited");
  const response = childAt(limits, "limitResponse");
  const queuing = childAt(response, "queuing");
  return {
    name: object.metadata.name ?? "",
    uid: object.metadata.uid ?? "",
    isExempt,
    shares: numberAt(limits, "nominalConcurrencyShares") ?? (isExempt ? 0 : defaultShares),
    lendablePercent: numberAt(limits, "lendablePercent") ?? 0,
    borrowingLimitPercent: numberAt(limits, "borrowingLimitPercent"),
    queuing:
      stringAt(response, "type") === "Queue"
        ? {
            queues: numberAt(queuing, "queues") ?? defaultQueuing.queues,
            handSize: numberAt(queuing, "handSize") ?? defaultQueuing.handSize,
            queueLengthLimit: numberAt(queuing, "queueLengthLimit") ?? defaultQueuing.queueLengthLimit,
          }
        : undefined,
  };
}

/** Every level has a part of `total` in proportion to its shares, rounded up. */
export function seatsOfLevels(levels: readonly Level[], total: number): ReadonlyMap<string, LevelSeats> {
  const shares = levels.reduce((sum, level) => sum + level.shares, 0);
  return new Map(
    levels.map((level) => {
      const nominal = shares === 0 ? 0 : Math.ceil((total * level.shares) / shares);
      const lendable = Math.round((nominal * level.lendablePercent) / 100);
      const { borrowingLimitPercent: borrowing } = level;
      const max = borrowing === undefined ? total : nominal + Math.round((nominal * borrowing) / 100);
      return [level.name, { nominal, own: nominal - lendable, max: Math.max(1, max) }];
    }),
  );
}
