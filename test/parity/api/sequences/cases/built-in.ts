// What operators do with built-in kinds beyond writing them: lists in pages, events, bindings, evictions and reviews.
import { stringAt } from "@keelson/api";
import { changed, configMap, pod } from "../objects.ts";
import type { Sequence } from "../session.ts";

export const builtIn: Readonly<Record<string, Sequence>> = {
  "list-pages": async (s) => {
    const path = s.path("v1", "configmaps");
    for (const name of ["c", "a", "b"]) await s.prepare("POST", path, changed(configMap, { "metadata.name": name }));
    const page = async (name: string, query: string): Promise<string> => {
      const list = await s.prepare("GET", `${path}?${query}`);
      const token = stringAt(list, "metadata", "continue");
      s.record(name, changed(list, { "metadata.continue": token !== "", "metadata.resourceVersion": undefined }));
      return token;
    };
    const token = await page("first", "limit=2");
    await s.prepare("DELETE", `${path}/c`);
    await page("rest, as it was", `limit=2&continue=${token}`);
    await page("exactly one page", "limit=2");
    await page("selected", "limit=1&fieldSelector=metadata.name!%3Da");
    await s.step("unknown field", "GET", `${path}?fieldSelector=data.x%3D1`);
    await s.step("malformed labels", "GET", `${path}?labelSelector=a%3D%3D%3Db`);
  },

  "events-of-both-groups": async (s) => {
    const [core, events] = [s.path("v1", "events"), s.path("events.k8s.io/v1", "events")];
    const regarding = { apiVersion: "v1", kind: "Pod", name: "a", namespace: s.namespace };
    const common = { kind: "Event", reason: "Done", type: "Normal" };
    const first = { ...common, apiVersion: "v1", metadata: { name: "a.1" }, involvedObject: regarding, message: "one" };
    await s.prepare("POST", core, { ...first, count: 1, source: { component: "test" } });
    await s.step("counted", "strategic", `${core}/a.1`, { count: 2, lastTimestamp: "2020-01-01T00:00:00Z" });
    await s.step("in the other group", "GET", `${events}/a.1`);
    const eventTime = "2020-01-01T00:00:00.000001Z";
    const reporter = { reportingController: "a.example/b", reportingInstance: "one", action: "Act" };
    await s.prepare("POST", events, {
      ...common,
      ...reporter,
      apiVersion: "events.k8s.io/v1",
      metadata: { name: "a.2" },
      regarding,
      eventTime,
    });
    await s.step("series", "strategic", `${events}/a.2`, { series: { count: 2, lastObservedTime: eventTime } });
    await s.step("in the core group", "GET", `${core}/a.2`);
    await s.step("missing", "strategic", `${core}/a.3`, { count: 2 });
  },

  "pod-subresources": async (s) => {
    const a = `${s.path("v1", "pods")}/a`;
    await s.prepare("POST", s.path("v1", "pods"), pod);
    const binding = { apiVersion: "v1", kind: "Binding", metadata: { name: "a" }, target: { name: "node" } };
    await s.step("bind", "POST", `${a}/binding`, binding);
    await s.step("bind again", "POST", `${a}/binding`, binding);
    await s.step("running", "strategic", `${a}/status`, {
      status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
    });
    await s.step("image", "strategic", a, { spec: { containers: [{ name: "main", image: "other" }] } });
    await s.prepare("POST", s.path("policy/v1", "poddisruptionbudgets"), {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata: { name: "a" },
      spec: { selector: {}, minAvailable: 1 },
    });
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: "a" } };
    await s.step("budget not observed", "POST", `${a}/eviction`, eviction);
    await s.prepare("merge", `${a}/status`, { status: { phase: "Succeeded" } });
    await s.step("finished", "POST", `${a}/eviction`, eviction);
    await s.step("gone", "GET", a);
  },

  "reviews-of-access": async (s) => {
    await s.step("unknown token", "POST", "/apis/authentication.k8s.io/v1/tokenreviews", {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenReview",
      spec: { token: "unknown" },
    });
    const rbac = "rbac.authorization.k8s.io";
    const rules = [{ apiGroups: [""], resources: ["pods"], verbs: ["get"] }];
    const head = { apiVersion: `${rbac}/v1`, metadata: { name: "a" } };
    await s.prepare("POST", s.path(`${rbac}/v1`, "roles"), { ...head, kind: "Role", rules });
    const bound = { roleRef: { apiGroup: rbac, kind: "Role", name: "a" }, subjects: [{ kind: "User", name: "ada" }] };
    await s.prepare("POST", s.path(`${rbac}/v1`, "rolebindings"), { ...head, kind: "RoleBinding", ...bound });
    const path = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
    const review = (verb: string): object => ({
      apiVersion: "authorization.k8s.io/v1",
      kind: "SubjectAccessReview",
      spec: { user: "ada", resourceAttributes: { namespace: s.namespace, resource: "pods", verb } },
    });
    await s.until(({ body }) => JSON.stringify(body).includes('"allowed":true'), "POST", path, review("get"));
    await s.step("allowed", "POST", path, review("get"));
    await s.step("not allowed", "POST", path, review("list"));
  },
};
