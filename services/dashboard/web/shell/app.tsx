// The frame around every page: navigation, namespace, connection status and the time slider.
import { type ReactNode, use, useEffect, useState } from "react";
import { Route, Switch } from "wouter";
import { ActionProvider } from "../actions/action-provider.tsx";
import { Icon } from "../components/icon.tsx";
import { Empty, ErrorBoundary } from "../components/states.tsx";
import { signInMethod, signOut } from "../connection/credentials.ts";
import { useConnectionStatus, useOperation } from "../connection/use-operation.ts";
import { ObjectPage } from "../object/object-page.tsx";
import { ChangePage, ChangesPage } from "../pages/changes.tsx";
import { ControlPlanePage } from "../pages/control-plane.tsx";
import { IncidentsPage } from "../pages/incidents.tsx";
import { ListPage } from "../pages/list.tsx";
import { LogsPage } from "../pages/logs.tsx";
import { OverviewPage } from "../pages/overview.tsx";
import { TimelinePage } from "../pages/timeline.tsx";
import { Navigation } from "./navigation.tsx";
import { OutageBanners } from "./outage-banners.tsx";
import { Palette, Shortcuts } from "./palette.tsx";
import { SessionContext, useNamespace, useScope, ViewedTimeContext } from "./place.tsx";
import { SignIn } from "./sign-in.tsx";
import { toggleTheme } from "./theme.ts";
import { GapBanners, PastBanner, TimeSlider } from "./time-slider.tsx";
import { useKeys } from "./use-keys.ts";

export function App({ signInProblem }: { readonly signInProblem: string }): ReactNode {
  const status = useConnectionStatus();
  if (status === "signed-out") return <SignIn problem={signInProblem} />;
  return status === "rejected" ? (
    <SignIn problem="The credentials were not accepted, or have expired." />
  ) : (
    <SignedIn />
  );
}

function SignedIn(): ReactNode {
  const { result: session, failure } = useOperation("session", {});
  const isLost = useConnectionStatus() === "lost";
  const trouble = isLost
    ? "The connection to the dashboard is lost."
    : failure && `The cluster does not answer: ${failure.message}.`;
  if (session === undefined)
    return (
      <main className="centered">
        <Empty icon={trouble ? "offline" : "clock"} title={trouble ? "Not connected" : "Connecting…"}>
          {trouble && `${trouble} Retrying…`}
        </Empty>
      </main>
    );
  return (
    <SessionContext value={session}>
      <Frame />
    </SessionContext>
  );
}

function Frame(): ReactNode {
  const scope = useScope();
  const hasHistory = use(SessionContext)?.hasHistory === true;
  const clock = useOperation("clock", hasHistory ? scope : undefined);
  const [dialog, setDialog] = useState<"palette" | "shortcuts">();
  const openPalette = (): void => setDialog("palette");
  useKeys({ "mod+k": openPalette, ":": openPalette, "?": () => setDialog("shortcuts") });
  const ownMs = useOwnTime();
  const clockMs = scope.at === undefined ? clock.result?.nowMs : clock.result?.viewed.atMs;
  // Ages go on counting without a history, and while it does not answer.
  const viewedMs = (scope.at === undefined && clock.failure !== undefined ? undefined : clockMs) ?? ownMs;
  return (
    <ViewedTimeContext value={viewedMs}>
      <ActionProvider>
        <div className="frame" data-past={scope.at !== undefined}>
          <a className="skip" href="#content">
            Skip to content
          </a>
          <Navigation onAllKinds={openPalette} />
          <TopBar onSearch={openPalette} onHelp={() => setDialog("shortcuts")} />
          <main id="content" tabIndex={-1}>
            <OutageBanners />
            {scope.at !== undefined && <PastBanner at={scope.at} clock={clock.result} />}
            {clock.failure === undefined && <GapBanners at={scope.at} clock={clock.result} />}
            <ErrorBoundary>
              <Pages />
            </ErrorBoundary>
          </main>
          {hasHistory && <TimeSlider clock={clock.result} />}
        </div>
        {dialog === "palette" && <Palette onClose={() => setDialog(undefined)} />}
        {dialog === "shortcuts" && <Shortcuts onClose={() => setDialog(undefined)} />}
      </ActionProvider>
    </ViewedTimeContext>
  );
}

function useOwnTime(): number {
  const [nowMs, setNowMs] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNowMs(Date.now()), 2_000);
    return () => clearInterval(timer);
  }, []);
  return nowMs;
}

function Pages(): ReactNode {
  return (
    <Switch>
      <Route path="/" component={OverviewPage} />
      <Route path="/changes" component={ChangesPage} />
      <Route path="/changes/:revision">
        {({ revision }) => <ChangePage key={revision} revision={Number(revision)} />}
      </Route>
      <Route path="/timeline" component={TimelinePage} />
      <Route path="/logs" component={LogsPage} />
      <Route path="/incidents" component={IncidentsPage} />
      <Route path="/control-plane" component={ControlPlanePage} />
      <Route path="/objects/:resource">{({ resource }) => <ListPage key={resource} resource={resource} />}</Route>
      <Route path="/objects/:resource/:namespace/:name/:tab?">
        {({ resource, namespace, name, tab = "" }) => {
          // The router leaves reserved characters encoded, such as the colon in `system:node`.
          const decoded = name.replaceAll(/%[0-7][\dA-F]/gi, decodeURIComponent);
          const target = { resource, namespace: namespace === "-" ? "" : namespace, name: decoded };
          return <ObjectPage key={JSON.stringify(target)} target={target} tab={tab} />;
        }}
      </Route>
      <Route>
        <Empty icon="search" title="There is no such page" />
      </Route>
    </Switch>
  );
}

function TopBar({ onSearch, onHelp }: Record<"onSearch" | "onHelp", () => void>): ReactNode {
  const session = use(SessionContext);
  const [namespace, setNamespace] = useNamespace();
  return (
    <header className="top-bar">
      <label className="field">
        <span>Namespace</span>
        {session?.namespaces === undefined ? (
          <input
            key={namespace}
            aria-label="Namespace"
            defaultValue={namespace}
            onBlur={({ target }) => setNamespace(target.value.trim().toLowerCase())}
            onKeyDown={({ key, currentTarget }) => key === "Enter" && currentTarget.blur()}
          />
        ) : (
          <select
            aria-label="Namespace"
            value={namespace}
            onChange={({ target }) => setNamespace(target.value, { isNewEntry: true })}
          >
            {[...new Set(["", ...session.namespaces, namespace])].map((name) => (
              <option key={name} value={name}>
                {name || "All namespaces"}
              </option>
            ))}
          </select>
        )}
      </label>
      <button type="button" className="search-button" onClick={onSearch}>
        <Icon name="search" /> Go to… <kbd>Ctrl K</kbd>
      </button>
      <span className="identity" title={`${session?.user} on ${session?.server}`}>
        <Icon name="user" /> <span className="ellipsis">{session?.user}</span>
      </span>
      <button type="button" className="quiet" aria-label="Keyboard shortcuts" onClick={onHelp}>
        <Icon name="keyboard" />
      </button>
      <button type="button" className="quiet" aria-label="Switch between light and dark" onClick={toggleTheme}>
        <Icon name="theme" />
      </button>
      {signInMethod !== "key" && (
        <button type="button" onClick={signOut}>
          Sign out
        </button>
      )}
    </header>
  );
}
