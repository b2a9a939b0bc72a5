/** The readable plan and the log of a Terraform run (O10.12). */
import { useMemo, type ReactNode } from 'react';
import type { LogLine, PlanTextState } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useLive } from '../state/live.js';
import { Card } from '../ui/layout.js';
import { Lines, type Line } from '../ui/lines.js';
import { Empty, WhenReady } from '../ui/states.js';
import { useObject } from './context.js';

const PLAN_STYLES: readonly (readonly [RegExp, Line['style']])[] = [
  [/^ {2}# |^Plan: /, 'heading'],
  [/^ *(-|-\/\+|\+\/-) |# forces replacement$/, 'failure'],
  [/^ *\+ /, 'success'],
  [/^ *~ /, 'warning'],
];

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
