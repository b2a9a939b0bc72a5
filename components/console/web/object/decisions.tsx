/** What the user should look at first: the decisions that the object waits for, and its problems. */
import { createContext, use, useState, type ReactNode } from 'react';
import { Link } from 'wouter';
import { consolePath } from '../../../../api/core/console-path.js';
import type { ViewProblem, ViewWait } from '../../../../api/core/view/model.js';
import { toMs } from '../../../../api/plan/report/page/format.js';
import { useText } from '../i18n/language.js';
import { OperationButtons } from '../operations/buttons.js';
import { useNow } from '../state/clock.js';
import { Notice } from '../ui/states.js';
import { StatusIcon } from '../ui/status.js';
import { LongText, ObjectLink } from '../ui/text.js';
import { formatElapsed, Time } from '../ui/time.js';
import { useObject } from './context.js';
import { belongsTo, listCauses, placeOperations } from './placement.js';

const FIRST_ITEMS = 3;

/** The messages that the open tab shows, which the top of the page then leaves out. */
export const ShownBelow = createContext<readonly (string | undefined)[]>([]);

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
          <LongText text={t.explain(wait.message)} />
        </p>
        <FirstItems
          items={listCauses(view, wait.step)}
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

function ProblemText({
  problem: { subject, step, reason, message, since, link },
}: {
  problem: ViewProblem;
}): ReactNode {
  const t = useText();
  const { address, view } = useObject();
  const isShown = message !== '' && !use(ShownBelow).some((shown) => shown?.startsWith(message));
  const hasStep = view.steps.some(({ id }) => id === step);
  return (
    <>
      <strong>
        <LongText text={isShown ? `${subject}:` : subject} />
      </strong>
      {reason !== undefined && <code>{reason}</code>} {isShown && <LongText text={message} />}{' '}
      {since !== undefined && reason === 'Unreachable' && <WaitingTime since={since} />}{' '}
      {link !== undefined && (
        <>
          · <ObjectLink link={link} from={address} />
        </>
      )}
      {hasStep && (
        <Link
          href={`${consolePath(address, 'progress')}?step=${encodeURIComponent(step ?? '')}`}
          replace
          className="screen-only in-text"
        >
          {t.showStep}
        </Link>
      )}
    </>
  );
}

export function Problems(): ReactNode {
  const { problems, waits, operations } = useObject().view;
  return (
    <FirstItems
      items={problems.filter((problem) => !waits.some((wait) => belongsTo(problem, wait.step)))}
      render={(problem, index) => (
        <Notice key={index} tone={problem.tone}>
          <ProblemText problem={problem} />
          {problem.listing !== undefined && <pre className="command">{problem.listing}</pre>}
          <OperationButtons
            operations={operations.filter(({ step }) => step !== undefined && step === problem.step)}
          />
        </Notice>
      )}
    />
  );
}
