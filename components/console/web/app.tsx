import { useEffect, type ReactNode } from 'react';
import { Route, Switch } from 'wouter';
import { useLanguage, useText } from './i18n/language.js';
import { ObjectPage } from './object/object-page.js';
import { AccountPage } from './pages/account.js';
import { ApprovalsPage } from './pages/approvals.js';
import { GroupPage } from './pages/group.js';
import { ListPage } from './pages/list.js';
import { OverviewPage } from './pages/overview.js';
import { Shell } from './pages/shell.js';
import { SignInPage, Splash } from './pages/sign-in.js';
import { loadSession, SessionContext, useSessionState } from './state/session.js';
import { ErrorBoundary } from './ui/error-boundary.js';
import { Empty, Loading, ProblemNotice } from './ui/states.js';

export function App(): ReactNode {
  const state = useSessionState();
  const language = useLanguage();
  useEffect(() => void loadSession(), []);
  useEffect(() => {
    document.documentElement.lang = language;
  }, [language]);
  switch (state.kind) {
    case 'loading':
      return (
        <Splash>
          {state.problem === undefined ? <Loading /> : <ProblemNotice problem={state.problem} isRetried />}
        </Splash>
      );
    case 'signedOut':
      return <SignInPage problem={state.problem} />;
    case 'signedIn':
      return (
        <SessionContext value={state.info}>
          <Shell>
            <ErrorBoundary>
              <Pages />
            </ErrorBoundary>
          </Shell>
        </SessionContext>
      );
  }
}

function Pages(): ReactNode {
  const t = useText();
  return (
    <Switch>
      <Route path="/" component={OverviewPage} />
      <Route path="/approvals" component={ApprovalsPage} />
      <Route path="/account" component={AccountPage} />
      <Route path="/moves/:site">{({ site }) => <GroupPage key={site} from={site} />}</Route>
      <Route path="/lists/:group/:plural">
        {({ group, plural }) => <ListPage key={group + plural} group={group} plural={plural} />}
      </Route>
      <Route path="/objects/:group/:plural/:namespace/:name/:tab?">
        {({ tab, ...address }) => (
          <ObjectPage key={Object.values(address).join('/')} {...address} tab={tab} />
        )}
      </Route>
      <Route>
        <Empty title={t.noSuchPage} />
      </Route>
    </Switch>
  );
}
