// The Lease of a scheduler or controller manager that has no standby. A short Lease lets a standby replace a leader that
// hangs. Without one, its renewals are only most of an idle cluster's writes. A process that is restarted does not wait
// for the Lease to expire, because it sees that the holder has exited.
import { render } from "@keelson/components";
import type { ExtraArgs } from "@keelson/lifecycle";
import type { ProcessSpec } from "@keelson/supervisor";

/** The duration is upstream's default. */
const timings = {
  "leader-elect-lease-duration": "15s",
  "leader-elect-renew-deadline": "14s",
  "leader-elect-retry-period": "10s",
};

/** Leaves the process as it is if the user has set one of the timings, because they must fit each other. */
export function withRareRenewals(spec: ProcessSpec, extraArgs: ExtraArgs | undefined): ProcessSpec {
  const isSetByUser = Object.keys(extraArgs?.[spec.kind] ?? {}).some((flag) => Object.hasOwn(timings, flag));
  return isSetByUser ? spec : { ...spec, args: [...spec.args, ...render(timings)] };
}
