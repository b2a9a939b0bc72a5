/** The readable plan and the log of a Terraform run (O10.12). */
import { useEffect, useMemo, useRef, type ReactNode } from 'react';
import type { Tone } from '../../../../api/core/view/model.js';
import type { LogLine, PlanTextState } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useLive } from '../state/live.js';
import { Card } from '../ui/layout.js';
import { Empty, WhenReady } from '../ui/states.js';
import { useWindowed } from '../ui/windowed.js';
import { useObject } from './context.js';

/** As in the style sheet. */
const LINE_HEIGHT = 20;
/** An approver searches a plan with the browser, which finds only rendered lines. */
const MAX_WHOLE_LINES = 2000;

interface Line {
  text: string;
  style?: Tone | 'heading' | undefined;
}

const PLAN_STYLES: readonly (readonly [RegExp, Line['style']])[] = [
  [/^ {2}# |^Plan: /, 'heading'],
  [/^ *(-|-\/\+|\+\/-) |# forces replacement$/, 'failure'],
  [/^ *\+ /, 'success'],
  [/^ *~ /, 'warning'],
];

function Lines({
  label,
  lines,
  followsEnd = false,
}: {
  label: string;
  lines: readonly Line[];
  followsEnd?: boolean;
}): ReactNode {
  const { setScroller, visible, before, after, scrollTo } = useWindowed(lines, LINE_HEIGHT, MAX_WHOLE_LINES);
  const isAtEnd = useRef(followsEnd);
  const shown = useRef(0);
  useEffect(() => {
    if (isAtEnd.current && shown.current !== lines.length) scrollTo(lines.length - 1);
  });
  return (
    <div
      className="scroll lines"
      ref={setScroller}
      tabIndex={0}
      role="group"
      aria-label={label}
      onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) => {
        shown.current = lines.length;
        isAtEnd.current = followsEnd && scrollHeight - scrollTop - clientHeight < 2 * LINE_HEIGHT;
      }}
    >
      <div style={{ paddingTop: before, paddingBottom: after }}>
        {visible.map(([{ text, style }, index]) => (
          <div key={index} className={style}>
            {text}
          </div>
        ))}
      </div>
    </div>
  );
}

function ReadAs({ identity }: { identity: string | undefined }): ReactNode {
  const t = useText();
  return identity !== undefined && <p className="footnote">{t.readAs(identity)}</p>;
}

export function PlanPanel(): ReactNode {
  return (
    <Card>
      <WhenReady live={useLive({ ...useObject().address, type: 'plan' })}>
        {(state) => <PlanText {...state} />}
      </WhenReady>
    </Card>
  );
}

function PlanText({ plan, identity }: PlanTextState): ReactNode {
  const t = useText();
  const lines = useMemo(
    () =>
      (plan?.text ?? '')
        .split('\n')
        .map((text) => ({ text, style: PLAN_STYLES.find(([pattern]) => pattern.test(text))?.[1] })),
    [plan],
  );
  if (plan === undefined) return <Empty>{t.noPlanText}</Empty>;
  return (
    <>
      <Lines label={t.planText} lines={lines} />
      <p className="footnote">
        {t.planDigest} <code>{plan.digest.slice(0, 12)}</code> {identity !== undefined && t.readAs(identity)}
      </p>
    </>
  );
}

const LOG_STYLES = { info: undefined, warning: 'warning', error: 'failure' } as const;

const toLogLines = (lines: readonly LogLine[]): Line[] =>
  lines.flatMap(({ operation, level, text }, index): Line[] => [
    ...(operation === lines[index - 1]?.operation
      ? []
      : [{ text: `${operation}:`, style: 'heading' as const }]),
    { text, style: LOG_STYLES[level] },
  ]);

export function LogPanel(): ReactNode {
  const t = useText();
  return (
    <Card>
      <WhenReady live={useLive({ ...useObject().address, type: 'log' })}>
        {({ lines, identity }) => (
          <>
            {lines.length === 0 ? (
              <Empty>{t.noLog}</Empty>
            ) : (
              <Lines label={t.log} lines={toLogLines(lines)} followsEnd />
            )}
            <ReadAs identity={identity} />
          </>
        )}
      </WhenReady>
    </Card>
  );
}
