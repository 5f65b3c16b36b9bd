// Follows the EndpointSlices of a copy, and notes when a Service that had a ready endpoint has none.
import { changed, type EndpointSlice, keyOf, resources, type Service } from "@keelson/api";
import { outageMsMin, passingStatesMax } from "../limits.ts";
import type { Copy } from "./copy.ts";
import type { State } from "./object-log.ts";

/** `longestMs` is undefined if the Service has no endpoint now. */
export type Gap = { readonly service: Service; readonly longestMs: number | undefined };

/** `during` has the first states in which a Service had just lost its last endpoint. It is empty unless one recovered. */
export type Gaps = { readonly gaps: readonly Gap[]; readonly during: readonly State[] };

const index = "service name";

function serviceOf({ metadata }: EndpointSlice): string {
  return `${metadata.namespace ?? ""}/${metadata.labels?.["kubernetes.io/service-name"] ?? ""}`;
}

/** Returns a function that gives the gaps so far. Endpoints on lost nodes do not count, whatever their slices say. */
export function followEndpoints({ clock, informers, log }: Copy, lostNodes: ReadonlySet<string>): () => Gaps {
  const slices = informers.of(resources.endpointslices, { indexes: { [index]: (slice) => [serviceOf(slice)] } });
  const services = informers.of(resources.services);
  const isServed = (key: string, without: ReadonlySet<string>): boolean => {
    const needsPort = (services.get(key)?.spec?.ports ?? []).length > 0;
    return slices
      .by(index, key)
      .filter(({ ports }) => !needsPort || (ports ?? []).length > 0)
      .some(({ endpoints }) =>
        endpoints?.some((one) => one.conditions?.ready !== false && !without.has(one.nodeName ?? "")),
      );
  };
  const served = services
    .list()
    .map(keyOf)
    .filter((key) => isServed(key, new Set()));
  const followed = new Map(served.map((key) => [key, { sinceMs: undefined as number | undefined, longestMs: 0 }]));
  const during: State[] = [];
  let isKeepingState = false;
  // The state is taken a little later, so that Services which lose their endpoints together share one.
  const keepState = (): void => {
    if (isKeepingState || during.length >= passingStatesMax) return;
    isKeepingState = true;
    clock.after(outageMsMin, () => {
      isKeepingState = false;
      during.push(log.state());
    });
  };
  slices.onChange((change) => {
    const key = serviceOf(changed(change));
    const gap = followed.get(key);
    if (gap === undefined) return;
    if (!isServed(key, lostNodes)) {
      if (gap.sinceMs === undefined) keepState();
      gap.sinceMs ??= clock.monoMs();
    } else if (gap.sinceMs !== undefined) {
      gap.longestMs = Math.max(gap.longestMs, clock.monoMs() - gap.sinceMs);
      gap.sinceMs = undefined;
    }
  });
  return () => {
    const gaps = [...followed].flatMap(([key, { sinceMs, longestMs }]) => {
      const service = services.get(key);
      if (service === undefined || (sinceMs === undefined && longestMs < outageMsMin)) return [];
      return [{ service, longestMs: sinceMs === undefined ? longestMs : undefined }];
    });
    return { gaps, during: gaps.some(({ longestMs }) => longestMs !== undefined) ? during : [] };
  };
}
