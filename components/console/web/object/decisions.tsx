/** What the user should look at first: the decisions that the object waits for, and its problems. */
import { useState, type ReactNode } from 'react';
import type { ViewProblem, ViewWait } from '../../../../api/core/view/model.js';
import { toMs } from '../../../../api/plan/report/page/format.js';
import type { ObjectState, OfferedOperation } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { OperationButtons } from '../operations/buttons.js';
import { useNow } from '../state/clock.js';
import { Notice } from '../ui/states.js';
import { StatusIcon } from '../ui/status.js';
import { LongText } from '../ui/text.js';
import { formatElapsed, Time } from '../ui/time.js';
import { useObject } from './context.js';

const FIRST_ITEMS = 3;
/** These stop a run. They are no answer to what it waits for. */
const STOPPING = new Set(['pause', 'cancel', 'interrupt', 'kill']);

/** Splits the operations into those that answer a wait and those of the whole object. A step shows the rest. */
export function placeOperations({ operations, waits }: ObjectState): {
  answersTo: (wait: ViewWait) => OfferedOperation[];
  general: OfferedOperation[];
} {
  const answersTo = (wait: ViewWait): OfferedOperation[] =>
    operations.filter(({ id, step }) => step === wait.step && (step !== undefined || !STOPPING.has(id)));
  const answers = new Set(waits.flatMap(answersTo));
  return {
    answersTo,
    general: operations.filter((operation) => operation.step === undefined && !answers.has(operation)),
  };
}

const belongsTo = ({ step }: ViewProblem, wait: ViewWait): boolean =>
  wait.step !== undefined && `${step}/`.startsWith(`${wait.step}/`);

function FirstItems<T>({
  items,
  render,
}: {
  items: readonly T[];
  render: (item: T, index: number) => ReactNode;
}): ReactNode {
  const t = useText();
  const [isWhole, setWhole] = useState(false);
  return (
    <>
      {(isWhole ? items : items.slice(0, FIRST_ITEMS)).map(render)}
      {items.length > FIRST_ITEMS && (
        <p>
          <button type="button" className="link" onClick={() => setWhole(!isWhole)}>
            {isWhole ? t.showLess : t.more(items.length - FIRST_ITEMS)}
          </button>
        </p>
      )}
    </>
  );
}

export const Decisions = (): ReactNode => (
  <FirstItems
    items={useObject().view.waits}
    render={(wait, index) => <Decision key={`${wait.step ?? index}${wait.kind}`} wait={wait} />}
  />
);

function Decision({ wait }: { wait: ViewWait }): ReactNode {
  const t = useText();
  const { view } = useObject();
  return (
    <section className="decision waiting" aria-label={t.decisionNeeded}>
      <div>
        <h2>
          <StatusIcon tone="waiting" /> {t.decisionNeeded}
          {wait.since !== undefined && <WaitingTime since={wait.since} />}
          {wait.until !== undefined && (
            <small>
              {t.until} <Time at={wait.until} />
            </small>
          )}
        </h2>
        <p className="sentence">
          <LongText text={wait.message} />
        </p>
        <FirstItems
          items={view.problems.filter((problem) => belongsTo(problem, wait))}
          render={(problem, index) => (
            <p key={index} className="cause">
              <ProblemText problem={problem} />
            </p>
          )}
        />
      </div>
      <OperationButtons operations={placeOperations(view).answersTo(wait)} hasPrimary />
    </section>
  );
}

function WaitingTime({ since }: { since: string }): ReactNode {
  const t = useText();
  return <small>{t.waitingFor(formatElapsed(useNow(1000) - toMs(since)))}</small>;
}

const ProblemText = ({
  problem: { subject, reason, message, since },
}: {
  problem: ViewProblem;
}): ReactNode => (
  <>
    <strong>
      <LongText text={`${subject}:`} />
    </strong>
    {reason !== undefined && <code>{reason}</code>} <LongText text={message} />{' '}
    {since !== undefined && reason === 'Unreachable' && <WaitingTime since={since} />}
  </>
);

export function Problems(): ReactNode {
  const { problems, waits } = useObject().view;
  return (
    <FirstItems
      items={problems.filter((problem) => !waits.some((wait) => belongsTo(problem, wait)))}
      render={(problem, index) => (
        <Notice key={index} tone={problem.tone}>
          <ProblemText problem={problem} />
        </Notice>
      )}
    />
  );
}
