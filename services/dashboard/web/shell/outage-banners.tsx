// The banners that say why views are not current: the dashboard, the cluster or the recorder does not answer.
import type { ReactNode } from "react";
import { Notice } from "../components/states.tsx";
import { useConnectionStatus, useOperation } from "../connection/use-operation.ts";
import { capitalized, timeOfDay } from "../format.ts";
import { Link } from "./place.tsx";

export function OutageBanners(): ReactNode {
  const { cluster, recorder } = useOperation("outages", {}).result ?? {};
  if (useConnectionStatus() === "lost")
    return (
      <Notice tone="failed" icon="offline" isBanner>
        <span>
          <strong>The connection to the dashboard is lost.</strong> What you see may be out of date. Retrying…
        </span>
      </Notice>
    );
  return (
    <>
      {cluster && (
        <Notice tone="failed" icon="offline" isBanner>
          <span>
            <strong>The state of the cluster is not known</strong> since {timeOfDay(cluster.sinceMs)}.{" "}
            {capitalized(cluster.message)}. <Link to="/control-plane">See the control plane</Link>
          </span>
        </Notice>
      )}
      {recorder && (
        <Notice tone="pending" icon="offline" isBanner>
          <span>
            <strong>The recording has a gap</strong> since {timeOfDay(recorder.sinceMs)}: {recorder.message}. Later
            changes are not known.
          </span>
        </Notice>
      )}
    </>
  );
}
