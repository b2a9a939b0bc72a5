import { useEffect, useMemo, useRef, type ReactNode } from 'react';
import { formatSpan, toMs } from '../../../../api/plan/report/page/format.js';
import { chooseTicks } from '../../../../api/plan/report/page/ticks.js';
import { useText } from '../i18n/language.js';
import { useObject } from '../object/context.js';
import { useNow } from '../state/clock.js';
import { Card } from '../ui/layout.js';
import { describeState, StatusIcon } from '../ui/status.js';
import { formatElapsed } from '../ui/time.js';
import { useWindowed } from '../ui/windowed.js';
import { chooseScale, endOfStep, isUnderWay, toPercent, type Scale } from './scale.js';
import { listTreeRows, needsAttention, withAncestors, type TreeRow } from './tree.js';

/** As in the style sheet. */
const ROW_HEIGHT = 32;
const MAX_WHOLE_ROWS = 80;

interface Props {
  toggled: ReadonlyMap<string, boolean>;
  selectedId: string | undefined;
  onToggle: (id: string, isOpen: boolean) => void;
  onSelect: (id: string) => void;
}

export function Timeline(props: Props): ReactNode {
  const t = useText();
  const { steps, criticalPath, clock } = useObject().view;
  const rows = useMemo(
    () => listTreeRows(steps, props.toggled, props.selectedId),
    [steps, props.toggled, props.selectedId],
  );
  const scale = chooseScale(steps, useNow(steps.some(isUnderWay) ? 1000 : undefined), clock?.deadline);
  const critical = useMemo(() => withAncestors(steps, criticalPath ?? []), [steps, criticalPath]);
  const { setScroller, visible, before, after, scrollTo } = useWindowed(rows, ROW_HEIGHT, MAX_WHOLE_ROWS);
  useScrollOnce(props.selectedId ?? 'start', () => {
    const index = rows.findIndex(({ step }) => step.id === props.selectedId);
    scrollTo(
      index >= 0
        ? index
        : Math.max(
            0,
            rows.findLastIndex(({ step }) => needsAttention(step)),
          ),
    );
  });
  const legend = (
    <span className="urls">
      {critical.size > 0 && <span className="legend critical">{t.criticalPath}</span>}
      {scale?.deadline !== undefined && <span className="legend deadline">RTO</span>}
    </span>
  );
  return (
    <Card title={t.timeline} aside={legend}>
      {scale !== undefined && <Axis scale={scale} />}
      <div className="scroll timeline" ref={setScroller}>
        <ul style={{ paddingTop: before, paddingBottom: after }}>
          {visible.map(([row]) => (
            <StepRow
              key={row.step.id}
              {...props}
              {...row}
              scale={scale}
              isCritical={row.isOpen !== true && critical.has(row.step.id)}
            />
          ))}
        </ul>
      </div>
    </Card>
  );
}

/** Scrolls when the key changes, but not on updates, which would fight the user for the scroll bar. */
function useScrollOnce(key: string, scroll: () => void): void {
  const latest = useRef(scroll);
  useEffect(() => {
    latest.current = scroll;
  });
  useEffect(() => {
    const frame = requestAnimationFrame(() => latest.current());
    return () => cancelAnimationFrame(frame);
  }, [key]);
}

const Axis = ({ scale }: { scale: Scale }): ReactNode => (
  <div className="axis" aria-hidden>
    <span className="track">
      {chooseTicks(scale.end - scale.start).map((offset) => (
        <span key={offset} style={{ left: toPercent(scale, offset) }}>
          {formatSpan(offset)}
        </span>
      ))}
    </span>
  </div>
);

function StepRow({
  step,
  depth,
  isOpen,
  scale,
  isCritical,
  selectedId,
  onToggle,
  onSelect,
}: Props & TreeRow & { scale: Scale | undefined; isCritical: boolean }): ReactNode {
  const t = useText();
  const start = toMs(step.start);
  const length = endOfStep(step, scale?.now ?? NaN) - start;
  return (
    <li
      className={`${step.tone}${isOpen === undefined ? '' : ' parent'}`}
      aria-current={step.id === selectedId || undefined}
    >
      <span className="label" style={{ paddingLeft: `calc(${depth} * var(--indent))` }}>
        {isOpen !== undefined && (
          <button
            type="button"
            className="toggle"
            aria-expanded={isOpen}
            aria-label={t.expand(step.name)}
            onClick={() => onToggle(step.id, !isOpen)}
          />
        )}
        <button type="button" className="step" title={step.name} onClick={() => onSelect(step.id)}>
          <StatusIcon tone={step.tone} label={t.phase(describeState(step))} />
          <span>{step.name}</span>
          {step.retries > 0 && <small>{t.retries(step.retries)}</small>}
        </button>
      </span>
      <span className="track">
        {scale === undefined || Number.isNaN(start) ? (
          <small>{t.phase(describeState(step))}</small>
        ) : (
          <i
            className={`bar${isCritical ? ' critical' : ''}${isUnderWay(step) ? ' under-way' : ''}`}
            style={{ left: toPercent(scale, start - scale.start), width: toPercent(scale, length || 0) }}
            {...(isCritical && { role: 'img', 'aria-label': t.criticalPath })}
          />
        )}
        {scale?.deadline !== undefined && (
          <i className="deadline" style={{ left: toPercent(scale, scale.deadline - scale.start) }} />
        )}
      </span>
      <span className="length">{isUnderWay(step) ? formatElapsed(length) : formatSpan(length)}</span>
    </li>
  );
}
