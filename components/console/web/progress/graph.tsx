import { useEffect, useRef, type ReactNode } from 'react';
import type { ViewStep } from '../../../../api/core/view/model.js';
import { formatSpan, toMs } from '../../../../api/plan/report/page/format.js';
import {
  computeLayers,
  describeEdge,
  listDirectEdges,
  measureGraph,
  placeAcross,
  type Point,
} from '../../../../api/plan/report/page/graph-layout.js';
import { useText } from '../i18n/language.js';
import { describeState, StatusIcon } from '../ui/status.js';
import { needsAttention } from './tree.js';

const NODE = { width: 168, height: 52 };
const PITCH = { x: 204, y: 64 };

interface Props {
  steps: readonly ViewStep[];
  selectedId: string | undefined;
  onSelect: (id: string) => void;
}

export function Graph({ steps, selectedId, onSelect }: Props): ReactNode {
  const t = useText();
  const places = placeAcross(computeLayers(steps), PITCH);
  const placeOf = (id: string): Point => places.get(id) ?? { x: 0, y: 0 };
  const size = measureGraph(places, NODE);
  const edges = listDirectEdges(steps).map(([from, to]) =>
    describeEdge(placeOf(from), placeOf(to), 'across', NODE),
  );
  const scroller = useRef<HTMLDivElement>(null);
  const activeX = placeOf(steps.find(needsAttention)?.id ?? '').x;
  useEffect(() => {
    const box = scroller.current;
    box?.scrollTo({ left: activeX + NODE.width / 2 - box.clientWidth / 2 });
  }, [activeX]);
  return (
    <div className="scroll graph" ref={scroller}>
      <div style={size}>
        <svg {...size} aria-hidden>
          <path d={edges.join('')} />
        </svg>
        {steps.map(({ id, name, tone, phase, start, end }) => (
          <button
            key={id}
            type="button"
            className={`node ${tone}`}
            style={{ ...NODE, left: placeOf(id).x, top: placeOf(id).y }}
            title={name}
            aria-pressed={id === selectedId}
            onClick={() => onSelect(id)}
          >
            <StatusIcon tone={tone} />
            <b>{name}</b>
            <small>
              {phase === ''
                ? t.stageNumber(Number(id) + 1)
                : [t.phase(describeState({ tone, phase })), formatSpan(toMs(end) - toMs(start))]
                    .filter(Boolean)
                    .join(' · ')}
            </small>
          </button>
        ))}
      </div>
    </div>
  );
}
