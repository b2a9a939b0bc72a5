/** The graph of a run's stages, in layers: a stage comes after every stage that it depends on. */
import type { ViewStep } from '../../../core/view/model.js';
import { formatSpan, toMs } from './format.js';
import { markup, shorten, type Html } from './html.js';
import { computeLayers, describeEdge, listDirectEdges, measureGraph, placeAcross } from './graph-layout.js';
import type { Direction, Point } from './graph-layout.js';

const NODE = { width: 148, height: 42 };
const ACROSS_PITCH = { x: 184, y: 54 };
const DOWN_PITCH = { x: 160, y: 66 };
const CHAIN_PITCH = 165;
/** The nodes that fit next to each other on a page. */
const MAX_COLUMNS = 5;
const MAX_NAME = 18;

/** A short graph runs across a wide page and down a narrow one. The style sheet chooses between them. */
export function renderStageGraph(steps: readonly ViewStep[]): Html {
  const stages = steps.filter(({ level }) => level === 'stage');
  if (stages.length === 0) return markup`<p>The run has no stages.</p>`;
  const layers = computeLayers(stages);
  if (layers.length > MAX_COLUMNS && layers.length === stages.length) return renderChain(layers.flat());
  const down = renderGraph(stages, placeDown(layers), 'down');
  const fitsAcross = layers.length <= MAX_COLUMNS && layers.every((layer) => layer.length <= MAX_COLUMNS);
  return markup`<div class="graph">${fitsAcross && renderGraph(stages, placeAcross(layers, ACROSS_PITCH), 'across')}${down}</div>`;
}

/** A long sequence wraps like text, because a column of it would fill pages. */
function renderChain(stages: readonly ViewStep[]): Html {
  const links = stages.map((stage, index) => {
    const arrow =
      index < stages.length - 1 && describeEdge({ x: 0, y: 0 }, { x: CHAIN_PITCH, y: 0 }, 'across', NODE);
    return markup`<svg width="${CHAIN_PITCH}" height="${NODE.height}">${renderNode(stage, { x: 0, y: 0 })}<path d="${arrow}" /></svg>`;
  });
  return markup`<div class="graph chain" role="img" aria-label="Order of the stages">${links}</div>`;
}

/** A layer that is too wide continues in the next row. */
function placeDown(layers: readonly ViewStep[][]): Map<string, Point> {
  const rows = layers.flatMap((layer) =>
    Array.from({ length: Math.ceil(layer.length / MAX_COLUMNS) }, (_, at) =>
      layer.slice(at * MAX_COLUMNS, (at + 1) * MAX_COLUMNS),
    ),
  );
  const columns = Math.max(...rows.map((row) => row.length));
  return new Map(
    rows.flatMap((nodes, row) =>
      nodes.map(({ id }, column) => [
        id,
        { x: (column + (columns - nodes.length) / 2) * DOWN_PITCH.x, y: row * DOWN_PITCH.y },
      ]),
    ),
  );
}

function renderGraph(
  stages: readonly ViewStep[],
  places: ReadonlyMap<string, Point>,
  direction: Direction,
): Html {
  const placeOf = (id: string): Point => places.get(id) ?? { x: 0, y: 0 };
  const size = measureGraph(places, NODE);
  const [width, height] = [size.width + 2, size.height + 2];
  const edges = listDirectEdges(stages).map(([from, to]) =>
    describeEdge(placeOf(from), placeOf(to), direction, NODE),
  );
  return markup`<svg class="${direction}" width="${width}" height="${height}" viewBox="-1 -1 ${width} ${height}" role="img" aria-label="Order of the stages"><path d="${edges.join('')}" />${stages.map((stage) => renderNode(stage, placeOf(stage.id)))}</svg>`;
}

function renderNode({ name, phase, tone, start, end }: ViewStep, { x, y }: Point): Html {
  const duration = formatSpan(toMs(end) - toMs(start));
  // An inner SVG clips a name whose characters are wider than usual.
  return markup`<svg class="node ${tone}" x="${x}" y="${y}" width="${NODE.width}" height="${NODE.height}"><rect x="0.5" y="0.5" width="${NODE.width - 1}" height="${NODE.height - 1}" rx="5" /><text class="name" x="9" y="17">${shorten(name, MAX_NAME)}</text><text x="9" y="33">${phase}${duration && ` · ${duration}`}</text></svg>`;
}
