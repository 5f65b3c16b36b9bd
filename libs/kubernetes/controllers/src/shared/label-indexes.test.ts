// The indexes find what a scan of the namespace finds, for every combination of two labels.
import { type Change, hasLabels, keyOf, type Labels, type Pod } from "@keelson/api";
import { expect, test } from "vitest";
import { tableView } from "../../test/table-view.ts";
import { candidatePods } from "./label-indexes.ts";
import { backendIndexes, servicesOf } from "./service-endpoints.ts";

const choices = (name: string): Labels[] => [{}, { [name]: "" }, { [name]: "x" }];
const labelSets = choices("a").flatMap((a) => choices("b").map((b) => ({ ...a, ...b })));
const metadataIn = (namespace: string) => labelSets.map((labels, i) => ({ namespace, name: `o${i}`, labels }));
const podsIn = (namespace: string) =>
  metadataIn(namespace).map((metadata) => ({ apiVersion: "v1", kind: "Pod", metadata }));
const servicesIn = (namespace: string) =>
  metadataIn(namespace).map((metadata) => ({
    apiVersion: "v1",
    kind: "Service",
    metadata,
    spec: { selector: metadata.labels },
  }));
const [pods, services] = [podsIn("d"), servicesIn("d")];
const view = tableView([...pods, ...services, ...podsIn("e"), ...servicesIn("e")], { indexes: backendIndexes });

test("the candidates have all selected pods, and only pods with one of the labels", () => {
  for (const service of services) {
    const { selector } = service.spec;
    const candidates = candidatePods(view, service, selector);
    const isSelected = ({ metadata }: Pick<Pod, "metadata">) => hasLabels(metadata.labels, selector);
    expect(candidates.filter(isSelected)).toEqual(pods.filter(isSelected));
    expect(candidates).toHaveLength(Object.keys(selector).length === 0 ? 9 : 3);
  }
});

test("a change of a pod concerns the Services that select it before or afterwards, once each", () => {
  const withSelector = services.slice(1);
  for (const one of pods) {
    for (const other of [...pods, undefined]) {
      const expected = withSelector.filter(({ spec }) =>
        [one, other].some((pod) => hasLabels(pod?.metadata.labels, spec.selector)),
      );
      for (const change of [
        { previous: one, object: other },
        { previous: other, object: one },
      ])
        expect(servicesOf(change as Change<Pod>, view).toSorted()).toEqual(expected.map(keyOf));
    }
  }
});
