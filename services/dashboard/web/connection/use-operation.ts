// Runs an operation for as long as a component shows its result.
import { useCallback, useEffect, useRef, useState, useSyncExternalStore } from "react";
import { type Failure, isRefusal } from "../../src/protocol.ts";
import {
  connection,
  type Handle,
  type InputOf,
  type OperationName,
  type ParametersOf,
  type ResultOf,
  type Status,
} from "./connection.ts";

export type Loading<Result> = {
  readonly result: Result | undefined;
  /** Set until the next result. Beside a result, it means that this is no longer current. */
  readonly failure: Failure | undefined;
  /** The result is that of earlier parameters. It stays, so that the page does not flicker. */
  readonly isStale: boolean;
};

type Received<Result> = { readonly key: string; readonly result?: Result | undefined; readonly failure?: Failure };

/** Nothing runs while `parameters` is undefined. `merge` combines a result with the earlier ones of the same parameters. */
export function useOperation<Name extends OperationName>(
  operation: Name,
  parameters: ParametersOf<Name> | undefined,
  merge?: (earlier: ResultOf<Name>, next: ResultOf<Name>) => ResultOf<Name>,
): Loading<ResultOf<Name>> & { readonly send: (input: InputOf<Name>) => void } {
  const key = JSON.stringify(parameters) ?? "";
  const [received, setReceived] = useState<Received<ResultOf<Name>>>({ key });
  const handle = useRef<Handle<InputOf<Name>>>(undefined);
  const lastInput = useRef<InputOf<Name>>(undefined);
  useEffect(() => {
    if (key === "") return undefined;
    const started = connection.start(operation, JSON.parse(key) as ParametersOf<Name>, {
      onResult: (next) =>
        setReceived(({ key: lastKey, result }) => ({
          key,
          result: merge === undefined || result === undefined || lastKey !== key ? next : merge(result, next),
        })),
      onFailure: (failure) =>
        setReceived((last) => ({
          key,
          failure,
          result: last.key === key && !isRefusal(failure) ? last.result : undefined,
        })),
    });
    if (lastInput.current !== undefined) started.send(lastInput.current);
    handle.current = started;
    return started.cancel;
  }, [operation, key, merge]);
  const send = useCallback((input: InputOf<Name>) => {
    lastInput.current = input;
    handle.current?.send(input);
  }, []);
  const isStale = received.key !== key;
  return { result: received.result, failure: isStale ? undefined : received.failure, isStale, send };
}

export function useConnectionStatus(): Status {
  return useSyncExternalStore(connection.observe, () => connection.status);
}

/** True while every view on the page is current. */
export function useIsCurrent(): boolean {
  return useSyncExternalStore(connection.observe, () => connection.isCurrent);
}

/** The value once it has stopped changing. */
export function useDebounced<T>(value: T, delayMs: number): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [value, delayMs]);
  return settled;
}
