import { useState, type ReactNode } from 'react';
import type { ViewStep } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { OperationButtons } from '../operations/buttons.js';
import { Card, Facts } from '../ui/layout.js';
import { Status } from '../ui/status.js';
import { LongText } from '../ui/text.js';
import { Time } from '../ui/time.js';
import { Graph } from './graph.js';
import { Timeline } from './timeline.js';

/** The graph of the top-level steps, the timeline of all steps, and the details of the selected one. */
export function Progress(): ReactNode {
  const t = useText();
  const { steps } = useObject().view;
  const [selectedId, setSelectedId] = useState<string>();
  const [toggled, setToggled] = useState<ReadonlyMap<string, boolean>>(new Map());
  const toggle = (id: string, isOpen: boolean): void => setToggled(new Map(toggled).set(id, isOpen));
  const selected = steps.find(({ id }) => id === selectedId);
  const select = (id: string): void => setSelectedId(id === selectedId ? undefined : id);
  return (
    <>
      <Card title={t.stages}>
        <Graph
          steps={steps.filter(({ parent }) => parent === undefined)}
          selectedId={selectedId}
          onSelect={(id) => {
            select(id);
            toggle(id, true);
          }}
        />
      </Card>
      {/* The stages of a plan have no phase, and nothing to put on a timeline. */}
      {steps.some(({ phase }) => phase !== '') && (
        <Timeline toggled={toggled} selectedId={selectedId} onToggle={toggle} onSelect={select} />
      )}
      {selected !== undefined && <StepDetails step={selected} onClose={() => setSelectedId(undefined)} />}
    </>
  );
}

function StepDetails({ step, onClose }: { step: ViewStep; onClose: () => void }): ReactNode {
  const t = useText();
  const { operations } = useObject().view;
  return (
    <div className="step-details">
      <Card
        title={step.name}
        aside={
          <button type="button" className="quiet" onClick={onClose}>
            {t.close}
          </button>
        }
      >
        <Facts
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
            [t.effect, step.effect],
          ]}
        />
        <div className="padded fields">
          {step.message !== undefined && (
            <p>
              <LongText text={step.message} />
            </p>
          )}
          <OperationButtons operations={operations.filter((operation) => operation.step === step.id)} />
        </div>
      </Card>
    </div>
  );
}
