// Flux and Argo CD: how each is started and made to sync, and how a manifest asks each for the same thing.
import { join } from "node:path";
import { conditionOf, fieldAt, isTerminating, jsonEqual, type JsonObject, textAt } from "@keelson/api";
import { type Manifest, manifest, namespaceWith } from "@keelson/plan/testing";
import { eventually } from "../e2e/local-cluster.ts";
import { type Environment, stepMsMax } from "./environment.ts";
import { chartsUrl, gitUrl } from "./sources.ts";

/** A GitOps controller with one application, `root`, which deploys the git repository. */
export type Tool = {
  /** It is also the flag of `keelson plan`. */
  readonly name: "flux" | "argocd";
  readonly start: (environment: Environment) => Promise<void>;
  /** Resolves when all applications have acted on the commit, with whether `root` succeeded. */
  readonly sync: (environment: Environment, commit: string) => Promise<boolean>;
  /** The annotations that keep an object from being pruned. */
  readonly keep: JsonObject;
  /** The annotations with which an object is deleted and created again if it cannot be updated. */
  readonly force: JsonObject;
  /** Returns the application that installs the chart into the namespace `chart`. */
  readonly release: (version: string, values: JsonObject) => Manifest;
};

const interval = "1h";

const flux: Tool = {
  name: "flux",
  start: async (environment) => {
    const sourceRef = { kind: "GitRepository", name: "root" };
    await environment.apply(
      namespaceWith(
        "flux-system",
        manifest("source.toolkit.fluxcd.io/v1 GitRepository", "root", {
          spec: { interval, url: gitUrl, ref: { branch: "main" } },
        }),
        manifest("source.toolkit.fluxcd.io/v1 HelmRepository", "charts", { spec: { interval, url: chartsUrl } }),
        manifest("kustomize.toolkit.fluxcd.io/v1 Kustomization", "root", {
          spec: { interval, sourceRef, prune: true },
        }),
      ),
    );
    const flags = ["--metrics-addr=0", "--health-addr=127.0.0.1:0"];
    const storage = "127.0.0.1:27451";
    environment.start("source-controller", [
      ...flags,
      `--storage-path=${environment.directory}`,
      `--storage-addr=${storage}`,
      `--storage-adv-addr=${storage}`,
    ]);
    environment.start("kustomize-controller", [...flags, "--no-remote-bases"]);
    environment.start("helm-controller", flags);
  },
  sync: async (environment, commit) => {
    await environment.kubectl(
      "annotate",
      "--overwrite",
      "-n=flux-system",
      "gitrepository/root",
      `reconcile.fluxcd.io/requestedAt=${commit}`,
    );
    const readiness = (one: JsonObject | undefined): string => textAt(conditionOf(one, "Ready"), "status");
    const readRoot = async () => (await environment.list("kustomize.toolkit.fluxcd.io/v1/kustomizations"))[0];
    const isReleased = (one: JsonObject): boolean =>
      readiness(one) === "True" &&
      !isTerminating(one) &&
      textAt(one, "status", "observedGeneration") === textAt(one, "metadata", "generation");
    const isDone = async (): Promise<boolean> => {
      const root = await readRoot();
      if (!textAt(root, "status", "lastAttemptedRevision").endsWith(commit) || readiness(root) === "Unknown")
        return false;
      return (await environment.list("helm.toolkit.fluxcd.io/v2/helmreleases")).every(isReleased);
    };
    await eventually("Flux to sync", isDone, stepMsMax);
    return readiness(await readRoot()) === "True";
  },
  keep: { "kustomize.toolkit.fluxcd.io/prune": "disabled" },
  force: { "kustomize.toolkit.fluxcd.io/force": "enabled" },
  release: (version, values) =>
    manifest("helm.toolkit.fluxcd.io/v2 HelmRelease", "shop", {
      metadata: { namespace: "flux-system" },
      spec: {
        interval,
        releaseName: "shop",
        targetNamespace: "chart",
        install: { createNamespace: true },
        chart: { spec: { chart: "shop", version, sourceRef: { kind: "HelmRepository", name: "charts" } } },
        values,
      },
    }),
};

/** Returns an Application that syncs and prunes by itself. */
export function application(name: string, { namespace, source }: { namespace: string; source: JsonObject }): Manifest {
  return manifest("argoproj.io/v1alpha1 Application", name, {
    metadata: { namespace: "argocd", finalizers: ["resources-finalizer.argocd.argoproj.io"] },
    spec: {
      project: "default",
      source,
      destination: { name: "in-cluster", namespace },
      syncPolicy: { automated: { prune: true }, retry: { limit: 1 }, syncOptions: ["CreateNamespace=true"] },
    },
  });
}

/** Argo CD's controller and repo server, with their Redis. */
export const argoCd: Tool = {
  name: "argocd",
  start: async (environment) => {
    const metadata = { labels: { "app.kubernetes.io/part-of": "argocd" } };
    const anything = {
      sourceRepos: ["*"],
      destinations: [{ server: "*", namespace: "*" }],
      clusterResourceWhitelist: [{ group: "*", kind: "*" }],
    };
    await environment.apply(
      namespaceWith(
        "argocd",
        manifest("v1 ConfigMap", "argocd-cm", { metadata }),
        manifest("v1 Secret", "argocd-secret", { metadata, stringData: { "server.secretkey": "unused" } }),
        manifest("argoproj.io/v1alpha1 AppProject", "default", { spec: anything }),
        application("root", { namespace: "default", source: { repoURL: gitUrl, path: ".", targetRevision: "main" } }),
      ),
    );
    const redis = "--redis=127.0.0.1:6379";
    environment.start("redis-server", ["--bind", "127.0.0.1", "--save", ""]);
    environment.start("argocd", [redis, "--address=127.0.0.1", "--metrics-address=127.0.0.1"], {
      ARGOCD_BINARY_NAME: "argocd-repo-server",
      ARGOCD_GPG_ENABLED: "false",
      ARGOCD_ASK_PASS_SOCK: join(environment.directory, "ask-pass"),
      ARGOCD_PLUGINSOCKFILEPATH: join(environment.directory, "charts"),
    });
    environment.start(
      "argocd",
      [redis, "--namespace=argocd", "--repo-server=127.0.0.1:8081", "--commit-server=127.0.0.1:8086"],
      {
        ARGOCD_BINARY_NAME: "argocd-application-controller",
        ARGOCD_FAKE_IN_CLUSTER: "true",
      },
    );
  },
  sync: async (environment, commit) => {
    await environment.kubectl(
      "annotate",
      "--overwrite",
      "-n=argocd",
      "application/root",
      "argocd.argoproj.io/refresh=normal",
    );
    const readAll = () => environment.list("argoproj.io/v1alpha1/applications");
    const isRoot = (one: JsonObject): boolean => textAt(one, "metadata", "name") === "root";
    const isSynced = (one: JsonObject): boolean => textAt(one, "status", "sync", "status") === "Synced";
    const isDone = (one: JsonObject): boolean => {
      if (one["operation"] !== undefined || isTerminating(one)) return false;
      const result = fieldAt(one, "status", "operationState", "syncResult");
      if (!isRoot(one)) return jsonEqual(fieldAt(result, "source"), fieldAt(one, "spec", "source"));
      return (
        textAt(one, "status", "sync", "revision") === commit && (isSynced(one) || textAt(result, "revision") === commit)
      );
    };
    await eventually("Argo CD to sync", async () => (await readAll()).every(isDone), stepMsMax);
    return (await readAll())
      .filter(isRoot)
      .every((one) => isSynced(one) || textAt(one, "status", "operationState", "phase") === "Succeeded");
  },
  keep: { "argocd.argoproj.io/sync-options": "Prune=false" },
  force: { "argocd.argoproj.io/sync-options": "Force=true,Replace=true" },
  release: (version, values) =>
    application("shop", {
      namespace: "chart",
      source: { repoURL: chartsUrl, chart: "shop", targetRevision: version, helm: { valuesObject: values } },
    }),
};

export const tools: readonly Tool[] = [flux, argoCd];
