// Adds what device plug-ins ask for to a container's CRI config. What the pod or the kubelet has set takes precedence.
import type { Init } from "@keelson/base";
import type { criv1, deviceplugin } from "@keelson/wire/external";

type Config = Init<criv1.ContainerConfig>;
type Responses = readonly deviceplugin.ContainerAllocateResponse[];

export function withDevices(config: Config, responses: Responses): Config {
  if (responses.length === 0) return config;
  const envs = responses.flatMap((one) => Object.entries(one.envs).map(([key, value]) => ({ key, value })));
  const mounts = responses.flatMap((one) =>
    one.mounts.map(({ readOnly, ...paths }) => ({ ...paths, readonly: readOnly })),
  );
  return {
    ...config,
    envs: merged(config.envs, envs, "key"),
    mounts: merged(config.mounts, mounts, "containerPath"),
    devices: merged(
      config.devices,
      responses.flatMap((one) => one.devices),
      "containerPath",
    ),
    CDIDevices: merged(
      config.CDIDevices,
      responses.flatMap((one) => one.cdiDevices),
      "name",
    ),
    annotations: Object.fromEntries([...responses, config].flatMap((one) => Object.entries(one.annotations ?? {}))),
  };
}

/** `own`, and each item of `added` whose `field` has a new value. */
function merged<T extends object>(own: readonly T[] = [], added: readonly NoInfer<T>[], field: string): readonly T[] {
  const valueOf = (item: T): unknown => (item as Readonly<Record<string, unknown>>)[field];
  const all = [...own];
  for (const item of added) if (!all.some((other) => valueOf(other) === valueOf(item))) all.push(item);
  return all;
}
