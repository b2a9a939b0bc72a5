/** The lower half of an object's page. Each tab has its own address, and reads its data only while it is open. */
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { consolePath } from '../../../../api/core/console-path.js';
import { useText } from '../i18n/language.js';
import { Progress } from '../progress/progress.js';
import { useSelectedStep } from '../progress/selection.js';
import { useSession } from '../state/session.js';
import { Card } from '../ui/layout.js';
import { useObject } from './context.js';
import { ShownBelow } from './decisions.js';
import { Durations } from './durations.js';
import { AuditTrail, Events, ViewTablePanel } from './records.js';
import { RelatedList, ReportFiles, ReportOfRun } from './related.js';
import { Runbook } from './runbook.js';
import { LogPanel, PlanPanel } from './terraform.js';
import { useCurrentLinkInView } from '../ui/current-link.js';

interface Tab {
  id: string;
  title: string;
  count?: number;
  content: ReactNode;
  /** The messages that it shows. */
  messages?: (string | undefined)[];
}

/** For a kind, the kinds that refer to it, and the printer column that has the reference. */
const RELATED: Readonly<Record<string, readonly { id: string; kind: string; column: string }[]>> = {
  DRPlan: [
    { id: 'runs', kind: 'DRPlanExecution', column: 'Plan' },
    { id: 'triggers', kind: 'DRTrigger', column: 'Plan' },
    { id: 'reports', kind: 'DRReport', column: 'Plan' },
  ],
  Workspace: [{ id: 'runs', kind: 'TerraformRun', column: 'Workspace' }],
};

function useTabs(): Tab[] {
  const t = useText();
  const { kinds } = useSession();
  const { view, kind, address } = useObject();
  const [selectedId] = useSelectedStep();
  const own = kind.isTaskFlow ? '' : kind.kind;
  const findKind = (wanted: string) =>
    kinds.find((each) => each.kind === wanted && each.group === kind.group);
  const reports = own === 'DRPlanExecution' ? findKind('DRReport') : undefined;
  const hasRunbook = own === 'DRPlan' || own === 'DRApplication';
  const tabs: (Tab | false | undefined)[] = [
    view.steps.length > 0 && {
      id: 'progress',
      title: hasRunbook ? t.runbook : t.progress,
      content: (
        <>
          {hasRunbook ? <Runbook /> : <Progress />}
          <Durations />
        </>
      ),
      messages: view.steps.flatMap(({ id, parent, level, message, facts = [] }) =>
        hasRunbook
          ? facts.map(({ value }) => value)
          : (level === 'attempt' ? parent : id) === selectedId
            ? message
            : [],
      ),
    },
    own === 'DRReport' && {
      id: 'report',
      title: t.report,
      content: (
        <Card>
          <ReportFiles name={address.name} />
        </Card>
      ),
    },
    own === 'TerraformRun' && { id: 'plan', title: t.planText, content: <PlanPanel /> },
    ...(view.tables ?? [])
      .filter(({ id }) => id !== 'sites')
      .map((table) => ({
        id: table.id,
        title: t.term(table.title),
        count: table.rows.length,
        content: <ViewTablePanel table={table} />,
        messages: table.rows.flatMap(({ cells }) => cells),
      })),
    own === 'TerraformRun' && { id: 'log', title: t.log, content: <LogPanel /> },
    ...(RELATED[own] ?? []).map(({ id, column, kind: name }) => {
      const related = findKind(name);
      return (
        related && {
          id,
          title: t.kindTitle(name),
          content: <RelatedList key={id} kind={related} column={column} />,
        }
      );
    }),
    (view.audit.length > 0 || own === 'DRPlanExecution') && {
      id: 'audit',
      title: t.audit,
      count: view.audit.length,
      content: <AuditTrail />,
    },
    { id: 'events', title: t.events, content: <Events /> },
    reports && { id: 'report', title: t.report, content: <ReportOfRun kind={reports} /> },
  ];
  return tabs.filter((tab) => tab !== false && tab !== undefined);
}

/** @param props.children the upper half of the page */
export function Tabs({
  selected,
  children,
}: {
  selected: string | undefined;
  children: ReactNode;
}): ReactNode {
  const t = useText();
  const { address, view } = useObject();
  const tabs = useTabs();
  // An approver comes to read the plan, and an application's runbook is for paper.
  const wanted = selected ?? (view.waits.length > 0 ? 'plan' : 'moves');
  const current = tabs.find(({ id }) => id === wanted) ?? tabs[0]!;
  const nav = useCurrentLinkInView(current.id);
  return (
    <>
      <ShownBelow value={current.messages ?? []}>{children}</ShownBelow>
      <nav className="tabs" aria-label={t.tabs} ref={nav}>
        {tabs.map(({ id, title, count = 0 }) => (
          <Link
            key={id}
            href={consolePath(address, id)}
            replace
            aria-current={id === current.id ? 'page' : undefined}
          >
            {title} {count > 0 && <span className="count">{count}</span>}
          </Link>
        ))}
      </nav>
      {current.content}
    </>
  );
}
