import { useState, type ReactNode } from 'react';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { leadsWithProgress, Summary } from '../object/summary.js';
import { Card } from '../ui/layout.js';
import { Graph } from './graph.js';
import { hasJobLog, JobLog } from './job-log.js';
import { useSelectedStep } from './selection.js';
import { StepDetails } from './step-details.js';
import { Timeline } from './timeline.js';

/** The graph of the top-level steps, the timeline of all steps, and the details of the selected one. */
export function Progress(): ReactNode {
  const t = useText();
  const { kind, view } = useObject();
  const { steps } = view;
  const [selectedId, select] = useSelectedStep();
  const [toggled, setToggled] = useState<ReadonlyMap<string, boolean>>(new Map());
  const toggle = (id: string, isOpen: boolean): void => setToggled(new Map(toggled).set(id, isOpen));
  const selected = steps.find(({ id }) => id === selectedId);
  const stages = (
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
  );
  return (
    <>
      {leadsWithProgress(kind, view) ? <Summary>{stages}</Summary> : stages}
      <div className="with-details">
        <Timeline toggled={toggled} selectedId={selectedId} onToggle={toggle} onSelect={select} />
        {selected !== undefined && <StepDetails step={selected} onClose={() => select(undefined)} />}
      </div>
      {selected !== undefined && hasJobLog(selected) && <JobLog key={selected.id} step={selected} />}
    </>
  );
}
