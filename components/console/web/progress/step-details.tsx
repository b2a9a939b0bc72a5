/** Everything about one step of a run (O10.16). */
import { useEffect, useRef, type ReactNode } from 'react';
import type { ViewStep } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { listStepOperations } from '../object/placement.js';
import { OperationButtons } from '../operations/buttons.js';
import { Card, Facts } from '../ui/layout.js';
import { Status } from '../ui/status.js';
import { LongText } from '../ui/text.js';
import { Time } from '../ui/time.js';
import { StepFacts } from './step-facts.js';

export function StepDetails({ step, onClose }: { step: ViewStep; onClose: () => void }): ReactNode {
  const t = useText();
  const { view } = useObject();
  const panel = useRef<HTMLDivElement>(null);
  useEffect(() => {
    panel.current?.scrollIntoView({ block: 'nearest' });
  }, [step.id]);
  const attempts = view.steps.filter(({ parent, level }) => parent === step.id && level === 'attempt');
  return (
    <div className="step-details" ref={panel}>
      <Card
        title={step.name}
        aside={
          <button type="button" className="quiet" onClick={onClose}>
            {t.close}
          </button>
        }
      >
        <div className="padded fields">
          {step.message !== undefined && (
            <p className="capitalized">
              <LongText text={step.message} />
            </p>
          )}
          <Facts
            isList
            facts={[
              [
                t.term('Status'),
                step.phase === '' ? undefined : <Status key="status" tone={step.tone} phase={step.phase} />,
              ],
              [t.term('reason'), step.reason],
              [t.type, step.type ?? step.level],
              [t.position, step.id],
              [t.started, step.start && <Time key="start" at={step.start} />],
              [t.ended, step.end && <Time key="end" at={step.end} />],
              [t.term('Retries'), step.retries > 0 ? step.retries : undefined],
              [t.effect, step.effect && t.effects(step.effect)],
            ]}
          />
          <StepFacts step={step} />
          {attempts.length > 0 && <Attempts attempts={attempts} latest={step.message} />}
          <OperationButtons operations={listStepOperations(view, step)} preset={{ action: step.id }} />
        </div>
      </Card>
    </div>
  );
}

function Attempts({
  attempts,
  latest,
}: {
  attempts: readonly ViewStep[];
  latest: string | undefined;
}): ReactNode {
  const t = useText();
  return (
    <div>
      <h3>{t.earlierAttempts}</h3>
      <ol className="attempts">
        {attempts.map(({ id, start, reason, message = '' }, index) => (
          <li key={id}>
            {start !== undefined && <Time at={start} />} <code>{reason}</code>{' '}
            {message === (attempts[index + 1]?.message ?? latest) ? (
              t.sameMessage
            ) : (
              <LongText text={message} />
            )}
          </li>
        ))}
      </ol>
    </div>
  );
}
