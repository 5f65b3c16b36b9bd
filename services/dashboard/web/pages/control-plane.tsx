// The control plane as it is now: the store's Raft members, the other leaders, the history and the certificates.
import type { ReactNode } from "react";
import type { ControlPlane } from "../../src/views/control-plane.ts";
import { ClusterProblems } from "../components/cluster-problems.tsx";
import { Page } from "../components/controls.tsx";
import { Badge, Facts, Section, SimpleTable } from "../components/labels.tsx";
import { Loaded, Notice, useIsOutdated } from "../components/states.tsx";
import { useOperation } from "../connection/use-operation.ts";
import { bytes, capitalized, duration, number, timeOfDay } from "../format.ts";
import { useScope } from "../shell/place.tsx";

type Member = ControlPlane["members"][number];
type Archive = NonNullable<NonNullable<ControlPlane["retention"]>["archive"]>;

export function ControlPlanePage(): ReactNode {
  const { at } = useScope();
  const history = useOperation("clock", { at: undefined, namespace: "" });
  // What the history and the Leases say is current only with a quorum.
  const clock = history.failure === undefined ? history.result : undefined;
  const nowMs = clock?.nowMs ?? Date.now();
  return (
    <Page title="Control plane">
      {at !== undefined && <Notice tone="none">This page always shows the present.</Notice>}
      <ClusterProblems />
      <Loaded from={useOperation("controlPlane", {})}>
        {({ members, leaders, certificates, apiServers, server, retention }) => (
          <>
            {retention?.warnings.map((warning) => (
              <Notice key={warning} tone="pending">
                {capitalized(warning)}
              </Notice>
            ))}
            <div className="section-heading">
              <h2>Store</h2>
              <Quorum members={members} />
            </div>
            <ul className="members" aria-label="Store members">
              {members.map((member) => (
                <MemberCard key={member.id} member={member} />
              ))}
            </ul>
            <div className="columns">
              <Section title="Elected leaders">
                {history.failure !== undefined || leaders.length === 0 ? (
                  <p className="muted">Not known</p>
                ) : (
                  <SimpleTable
                    columns={["Component", "Leader", "For", "Changes"]}
                    rows={leaders.map(({ component, holder, sinceMs, transitions }) => [
                      component,
                      holder.replace(/(_\w{8})[\w-]+$/, "$1") || "none",
                      duration(nowMs - sinceMs),
                      transitions,
                    ])}
                  />
                )}
              </Section>
              <Section title="API and history">
                <Facts
                  entries={[
                    ["Answering API server", server],
                    ["API addresses", apiServers.join(", ")],
                    [
                      "History since",
                      clock && `${timeOfDay(clock.oldest.atMs)} (${duration(nowMs - clock.oldest.atMs)})`,
                    ],
                    ["Kept revisions", clock && `${number(clock.oldest.revision)} to ${number(clock.viewed.revision)}`],
                    ["Archive", retention?.archive && archiveText(retention.archive)],
                  ]}
                />
              </Section>
            </div>
            <Section title="Certificates of that API server">
              <SimpleTable
                columns={["Purpose", "Expires", "Remaining"]}
                rows={certificates.map(({ purpose, notBeforeMs, notAfterMs }) => [
                  purpose,
                  new Date(notAfterMs).toLocaleDateString(undefined, { dateStyle: "medium" }),
                  <Badge
                    key="remaining"
                    health={
                      notAfterMs < nowMs
                        ? "failed"
                        : notAfterMs - nowMs < (notAfterMs - notBeforeMs) / 10
                          ? "pending"
                          : "ok"
                    }
                  >
                    {notAfterMs < nowMs ? "expired" : duration(notAfterMs - nowMs)}
                  </Badge>,
                ])}
              />
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Quorum({ members }: { readonly members: readonly Member[] }): ReactNode {
  const voters = members.filter(({ role }) => role !== "learner");
  const reachable = voters.filter(({ role }) => role !== "unreachable").length;
  const spare = reachable - (Math.floor(voters.length / 2) + 1);
  if (useIsOutdated()) return <Badge health="pending">Not known</Badge>;
  if (members.length === 0) return <Badge health="failed">No member answers</Badge>;
  if (spare < 0)
    return (
      <Badge health="failed">
        No quorum: {reachable} of {voters.length} members answer
      </Badge>
    );
  if (!members.some(({ role }) => role === "leader")) return <Badge health="pending">Electing a leader</Badge>;
  return (
    <Badge health={reachable < voters.length ? "pending" : "ok"}>
      {reachable} of {voters.length} members answer; {spare === 0 ? "none" : spare} may fail
    </Badge>
  );
}

const roleHealth = { leader: "ok", follower: "done", learner: "pending", unreachable: "failed" } as const;

function MemberCard({ member: { name, id, role, status, clientUrls } }: { readonly member: Member }): ReactNode {
  return (
    <li className="card member" data-role={role}>
      <div className="section-heading">
        <h3>{name || id}</h3>
        <Badge health={roleHealth[role]}>{capitalized(role)}</Badge>
      </div>
      <Facts
        entries={[
          ["Address", clientUrls.map((url) => url.replace(/^\w+:\/\//, "")).join(", ")],
          ["Term", status?.term ?? "–"],
          ["Revision", status ? number(status.revision) : "–"],
          ["Entries behind", status ? number(status.lag) : "–"],
          ["Database", status ? bytes(status.dbBytes) : "–"],
        ]}
      />
      {status?.errors.map((error) => (
        <Notice key={error} tone="failed">
          {error}
        </Notice>
      ))}
    </li>
  );
}

function archiveText({ bytes: size, bytesMax, retentionMs }: Archive): string {
  const kept = retentionMs === 0 ? "keeps all" : `keeps ${duration(retentionMs)}`;
  return `${bytes(size)}${bytesMax === 0 ? "" : ` of ${bytes(bytesMax)}`}, ${kept}`;
}
