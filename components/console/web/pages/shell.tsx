/** The frame around every page: navigation, cluster, namespace, user, and the notice about an outage. */
import type { ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import type { ConsoleKind } from '../../protocol.js';
import { OrderNotice } from '../applications/orders.js';
import { selectLanguage, useLanguage, useText } from '../i18n/language.js';
import { useOwnNamespaces } from '../lists/refusal.js';
import { listPath } from '../lists/rows.js';
import { useNow } from '../state/clock.js';
import { useOutage } from '../state/live.js';
import { selectNamespace, useNamespace, useNamespaceInAddress } from '../state/namespace.js';
import { useSession } from '../state/session.js';
import { Notice } from '../ui/states.js';
import { formatElapsed } from '../ui/time.js';
import { useCurrentLinkInView } from '../ui/current-link.js';

const SECTIONS = {
  recovery: ['DRApplication', 'DRPlanExecution', 'DRPlan', 'DRTrigger', 'DRReport'],
  terraform: ['TerraformRun', 'Workspace'],
  clusters: ['DRPlacementControl', 'ManagedClusterMigration'],
} as const;

export const Brand = (): ReactNode => (
  <span className="brand">
    <svg viewBox="0 0 24 24" aria-hidden>
      <path d="M6 7l5 5-5 5M13 7l5 5-5 5" />
    </svg>
    Drover
  </span>
);

export function LanguageButton(): ReactNode {
  const other = useLanguage() === 'en' ? 'zh-CN' : 'en';
  return (
    <button type="button" className="quiet" lang={other} onClick={() => selectLanguage(other)}>
      {useText().otherLanguage}
    </button>
  );
}

export function Shell({ children }: { children: ReactNode }): ReactNode {
  const t = useText();
  const { user, cluster } = useSession();
  useNamespaceInAddress();
  return (
    <div className="shell">
      <a className="skip" href="#content">
        {t.skipToContent}
      </a>
      <nav className="home" aria-label="Drover">
        <Link href="/">
          <Brand />
        </Link>
      </nav>
      <header className="top">
        <span className="cluster" title={cluster}>
          <small>{t.cluster}</small> {cluster}
        </span>
        <NamespaceField />
        <LanguageButton />
        <Link href="/account" className="user" title={user}>
          {user}
        </Link>
      </header>
      <Navigation />
      <main id="content" tabIndex={-1}>
        <OutageNotice />
        <OrderNotice />
        {children}
      </main>
    </div>
  );
}

function Navigation(): ReactNode {
  const t = useText();
  const { kinds } = useSession();
  const [location] = useLocation();
  const nav = useCurrentLinkInView(location);

  const link = (href: string, label: string): ReactNode => (
    <Link
      key={href}
      href={href}
      aria-current={
        `${location.replace(/^\/objects\//, '/lists/')}/`.startsWith(`${href}/`) ? 'page' : undefined
      }
    >
      {label}
    </Link>
  );
  const sections: [keyof typeof t.sections, ConsoleKind[]][] = [
    ...Object.entries(SECTIONS).map(([name, wanted]): [keyof typeof SECTIONS, ConsoleKind[]] => [
      name as keyof typeof SECTIONS,
      wanted.flatMap((each) => kinds.filter(({ kind, isTaskFlow }) => kind === each && !isTaskFlow)),
    ]),
    ['operators', kinds.filter(({ isTaskFlow, isRescue }) => isTaskFlow && !isRescue)],
  ];
  return (
    <nav className="side" aria-label={t.navigation} ref={nav}>
      {link('/', t.overview)}
      {link('/approvals', t.approvals)}
      {sections.flatMap(([name, members]) =>
        members.length === 0
          ? []
          : [
              <p key={name}>{t.sections[name]}</p>,
              ...members.map((kind) => link(listPath(kind), t.kindTitle(kind.kind))),
            ],
      )}
    </nav>
  );
}

/** A text field, because a user may not be allowed to list namespaces. */
function NamespaceField(): ReactNode {
  const t = useText();
  const namespace = useNamespace() ?? '';
  const own = useOwnNamespaces();
  return (
    <>
      <datalist id="namespaces">
        {own.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <input
        key={namespace}
        list="namespaces"
        aria-label={t.namespace}
        placeholder={t.allNamespaces}
        defaultValue={namespace}
        spellCheck={false}
        autoCapitalize="none"
        onBlur={({ target }) => selectNamespace(target.value.trim())}
        onKeyDown={({ key, currentTarget }) => key === 'Enter' && currentTarget.blur()}
      />
    </>
  );
}

function OutageNotice(): ReactNode {
  const t = useText();
  const outage = useOutage();
  const now = useNow(outage && 1000);
  return (
    outage && (
      <div className="outage">
        <Notice tone="warning">
          <strong>{t.stale(formatElapsed(now - outage.since))}</strong> {t.problem(outage.problem)}
        </Notice>
      </div>
    )
  );
}
