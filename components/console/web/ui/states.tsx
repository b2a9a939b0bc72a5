/** The loading, empty and error states, which look the same everywhere. */
import type { ReactNode } from 'react';
import type { Tone } from '../../../../api/core/view/model.js';
import type { Problem } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import type { Live } from '../state/live.js';
import { StatusIcon } from './status.js';

export function Loading(): ReactNode {
  return (
    <div className="skeleton" role="status" aria-label={useText().loading}>
      <i />
      <i />
      <i />
    </div>
  );
}

export const Empty = ({ title, children }: { title?: string; children?: ReactNode }): ReactNode => (
  <div className="empty">
    {title !== undefined && <strong>{title}</strong>}
    {children !== undefined && <p>{children}</p>}
  </div>
);

export const Notice = ({ tone, children }: { tone: Tone; children: ReactNode }): ReactNode => (
  <div className={`notice ${tone}`} role={tone === 'failure' ? 'alert' : 'status'}>
    <StatusIcon tone={tone} />
    <div>{children}</div>
  </div>
);

export function ProblemNotice({
  problem,
  isRetried = false,
}: {
  problem: Problem;
  isRetried?: boolean;
}): ReactNode {
  const t = useText();
  return (
    <Notice tone="failure">
      {t.problem(problem)} {isRetried && t.retrying}
    </Notice>
  );
}

/** Renders its children with the state of a topic, once there is one. */
export function WhenReady<State>({
  live,
  children,
}: {
  live: Live<State>;
  children: (state: State) => ReactNode;
}): ReactNode {
  if (live.status === 'refused') return <ProblemNotice problem={live.problem} />;
  return live.status === 'ready' ? children(live.state) : <Loading />;
}
