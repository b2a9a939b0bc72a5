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

const GAP = { x: 36, y: 12 };

/** The nodes are as wide as the longest name needs, at a generous width for each character. */
function measureNode(steps: readonly ViewStep[]): { width: number; height: number } {
  const longest = Math.max(0, ...steps.map(({ name }) => name.length));
  return { width: Math.min(620, Math.max(188, 48 + 9 * longest)), height: 52 };
}

interface Props {
  steps: readonly ViewStep[];
  selectedId: string | undefined;
  onSelect: (id: string) => void;
}

export function Graph({ steps, selectedId, onSelect }: Props): ReactNode {
  const t = useText();
  const node = measureNode(steps);
  const places = placeAcross(computeLayers(steps), { x: node.width + GAP.x, y: node.height + GAP.y });
  const placeOf = (id: string): Point => places.get(id) ?? { x: 0, y: 0 };
  const size = measureGraph(places, node);
  const edges = listDirectEdges(steps).map(([from, to]) =>
    describeEdge(placeOf(from), placeOf(to), 'across', node),
  );
  const scroller = useRef<HTMLDivElement>(null);
  const activeX = placeOf(steps.find(needsAttention)?.id ?? '').x;
  useEffect(() => {
    const box = scroller.current;
    box?.scrollTo({ left: activeX + node.width / 2 - box.clientWidth / 2 });
  }, [activeX, node.width]);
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
            style={{ ...node, left: placeOf(id).x, top: placeOf(id).y }}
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
