import { useState, type ReactNode } from 'react';
import type { ViewStep } from '../../../../api/core/view/model.js';
import type { JobLogState } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { useLive } from '../state/live.js';
import { Card } from '../ui/layout.js';
import { Lines } from '../ui/lines.js';
import { Empty, WhenReady } from '../ui/states.js';

export const hasJobLog = ({ level, type, start }: ViewStep): boolean =>
  level === 'action' && type === 'Job' && start !== undefined;

export function JobLog({ step }: { step: ViewStep }): ReactNode {
  const t = useText();
  const live = useLive({ ...useObject().address, type: 'job-log', step: step.id });
  return (
    <Card title={t.logOf(step.name)}>
      <WhenReady live={live}>{(state) => <Log state={state} />}</WhenReady>
    </Card>
  );
}

function Log({ state }: { state: JobLogState }): ReactNode {
  const t = useText();
  // The lines of a pod that is gone are its only trace, so they stay.
  const [read, setRead] = useState<JobLogState>();
  if (state.source !== undefined && state !== read) setRead(state);
  const { source, lines } = read ?? state;
  const gaps = [...new Set([...state.gaps, ...(read?.gaps ?? [])])].map((gap) =>
    gap === 'NoPod' && read !== undefined ? 'PodGone' : gap,
  );
  return (
    <>
      {lines.length > 0 && <Lines label={t.log} lines={lines.map((text) => ({ text }))} followsEnd />}
      {lines.length + gaps.length === 0 && <Empty>{t.emptyLog}</Empty>}
      {gaps.length > 0 && (
        <p className="padded">
          {gaps
            .map((gap) => (gap === 'Unreadable' ? `${t.logGaps[gap]} ${state.cause}` : t.logGaps[gap]))
            .join(' ')}
        </p>
      )}
      {source !== undefined && (
        <p className="footnote">
          <code>{`kubectl logs -n ${source.namespace} ${source.pod} -c ${source.container}`}</code>
        </p>
      )}
    </>
  );
}
