// LimitRanges: default requests and limits, and rejection of pods outside the range.
import assert from "node:assert/strict";
import type { V1LimitRange, V1Pod } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";

const path = "/api/v1/namespaces/{namespace}/limitranges/range";

type Amounts = Readonly<Record<string, string>>;

const sized = (cpu: string, memory: string, storage: string): Amounts => ({
  cpu,
  memory,
  "ephemeral-storage": storage,
});

function start(context: TestContext, name: string, requests: Amounts = {}, limits: Amounts = {}): Promise<V1Pod> {
  return context.pod({ containers: [agnhost(context, ["pause"], { resources: { requests, limits } })] }, { name });
}

async function isForbidden(context: TestContext, name: string, requests: Amounts): Promise<void> {
  await assert.rejects(
    start(context, name, requests, requests),
    (error) => error instanceof ApiError && error.status === 403,
  );
}

export const tests: Tests = {
  "LimitRange should create a LimitRange with defaults and ensure pod has those defaults applied.": async (context) => {
    const defaultRequest = sized("100m", "200Mi", "200Gi");
    const defaults = sized("500m", "500Mi", "500Gi");
    const limit = {
      type: "Container",
      min: sized("50m", "100Mi", "100Gi"),
      max: sized("500m", "500Mi", "500Gi"),
      default: defaults,
      defaultRequest,
    };
    await context.create("limitranges", { metadata: { name: "range" }, spec: { limits: [limit] } });
    const { spec } = await context.read<V1LimitRange>(path);
    assert.deepEqual(spec?.limits, [limit]);

    const plain = await start(context, "plain");
    assert.deepEqual(plain.spec?.containers[0]?.resources, { requests: defaultRequest, limits: defaults });
    // The pod's own values are kept, and missing ones are defaulted.
    const partial = await start(context, "partial", sized("300m", "300Mi", "300Gi"), { cpu: "300m" });
    assert.deepEqual(partial.spec?.containers[0]?.resources, {
      requests: sized("300m", "300Mi", "300Gi"),
      limits: { ...defaults, cpu: "300m" },
    });
    await isForbidden(context, "small", sized("10m", "50Mi", "50Gi"));
    await isForbidden(context, "large", sized("600m", "600Mi", "600Gi"));

    await replace<V1LimitRange>(context, path, (old) => ({
      ...old,
      spec: { limits: [{ ...limit, min: sized("9m", "49Mi", "49Gi") }] },
    }));
    await start(context, "small", sized("10m", "50Mi", "50Gi"));
    await isForbidden(context, "large", sized("600m", "600Mi", "600Gi"));
    await context.remove(path);
    await context.eventually("the range to be gone", () => isGone(context, path));
    await start(context, "large", sized("600m", "600Mi", "600Gi"));
  },
};
