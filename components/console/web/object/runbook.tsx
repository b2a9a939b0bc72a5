/** A plan in plain words, for the screen and for paper (O10.15). */
import { useEffect, useState, type ReactNode } from 'react';
import { flushSync } from 'react-dom';
import type { ViewStep } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import { Graph } from '../progress/graph.js';
import { StepFacts } from '../progress/step-facts.js';
import { useSelectedStep } from '../progress/selection.js';
import { readClock } from '../state/clock.js';
import { useSession } from '../state/session.js';
import { Card, Table } from '../ui/layout.js';
import { StatusIcon } from '../ui/status.js';
import { Time } from '../ui/time.js';
import { useObject } from './context.js';

/** A larger plan shows the actions of one stage at a time. */
const MAX_WHOLE_STEPS = 300;

export function Runbook(): ReactNode {
  const t = useText();
  const { steps } = useObject().view;
  const { cluster } = useSession();
  const [selectedId, select] = useSelectedStep();
  const isPrinting = usePrinting();
  useEffect(() => {
    document.getElementById(`step-${selectedId}`)?.scrollIntoView({ block: 'nearest' });
  }, [selectedId]);
  const stages = steps.filter(({ parent }) => parent === undefined);
  const openStage = selectedId?.split('/')[0] ?? stages[0]?.id;
  return (
    <div className="runbook">
      <p className="print-only">
        {t.cluster} {cluster} · <Time at={new Date(readClock()).toISOString()} />
      </p>
      <div className="screen-only">
        <Card
          title={t.stages}
          aside={
            <button type="button" className="link" onClick={() => print()}>
              {t.print}
            </button>
          }
        >
          <Graph steps={stages} selectedId={selectedId} onSelect={select} />
        </Card>
      </div>
      {isPrinting && <ParameterTable />}
      {stages
        .filter(({ id }) => isPrinting || steps.length <= MAX_WHOLE_STEPS || id === openStage)
        .map((stage) => (
          <Stage
            key={stage.id}
            stage={stage}
            steps={steps.filter(({ id }) => id.startsWith(`${stage.id}/`))}
            {...{ selectedId, isPrinting }}
          />
        ))}
    </div>
  );
}

/** The browser lays out its pages as soon as the event's listeners return. */
function usePrinting(): boolean {
  const [isPrinting, setPrinting] = useState(false);
  useEffect(() => {
    const stop = new AbortController();
    addEventListener('beforeprint', () => flushSync(() => setPrinting(true)), stop);
    addEventListener('afterprint', () => setPrinting(false), stop);
    return () => stop.abort();
  }, []);
  return isPrinting;
}

/** On paper, it takes the place of the start form. */
function ParameterTable(): ReactNode {
  const t = useText();
  const input = useObject().view.operations.find(({ id }) => id === 'preview')?.inputs[0];
  const rows = (input?.type === 'params' ? (input.fields ?? []) : []).map((field) => [
    field.name,
    `${t.term(field.type)}, ${field.isRequired ? t.required : t.optional}`,
    field.default ?? field.source,
    field.description,
  ]);
  return (
    rows.length > 0 && (
      <Card title={t.term('Parameters')}>
        <Table
          label={t.term('Parameters')}
          columns={['Name', 'Type', 'Value', 'Description'].map(t.term)}
          rows={rows}
        />
      </Card>
    )
  );
}

interface StageProps {
  stage: ViewStep;
  steps: readonly ViewStep[];
  selectedId: string | undefined;
  isPrinting: boolean;
}

function Stage({ stage, steps, selectedId, isPrinting }: StageProps): ReactNode {
  const t = useText();
  const title = `${Number(stage.id) + 1}. ${stage.name}`;
  return (
    <div id={`step-${stage.id}`} aria-current={stage.id === selectedId || undefined}>
      <Card title={title} aside={<small>{stage.type?.split(', ').map(t.term).join(', ')}</small>}>
        <div className="stage">
          {stage.message !== undefined && <p>{stage.message}</p>}
          <StepFacts step={stage} />
        </div>
        <ul>
          {steps.map((step) => (
            <li
              key={step.id}
              id={`step-${step.id}`}
              className={step.level}
              aria-current={step.id === selectedId || undefined}
            >
              <h3 className="status">
                {step.tone !== 'idle' && <StatusIcon tone={step.tone} label={t.tones[step.tone]} />}
                {step.level === 'workflow' ? `${t.term('Workflow')} ${step.name}` : step.name}
              </h3>
              <div>
                {step.message !== undefined && <p className="capitalized">{step.message}</p>}
                <StepFacts step={step} isFolded={!isPrinting} />
              </div>
            </li>
          ))}
        </ul>
      </Card>
    </div>
  );
}
