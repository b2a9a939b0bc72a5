/** The graph of a run's stages, in layers: a stage comes after every stage that it depends on. */
import { computeGraphLayers } from '../../api/core/graph.js';
import type { ViewStep } from '../../api/core/view-model.js';
import { formatSpan, toMs } from './format.js';
import { markup, shorten, type Html } from './html.js';

const NODE = { width: 148, height: 42 };
const ACROSS_PITCH = { x: 184, y: 54 };
const DOWN_PITCH = { x: 160, y: 66 };
const CHAIN_PITCH = 165;
/** The nodes that fit next to each other on a page. */
const MAX_COLUMNS = 5;
const MAX_NAME = 18;

type Direction = 'across' | 'down';
interface Point {
  x: number;
  y: number;
}

/** A short graph runs across a wide page and down a narrow one. The style sheet chooses between them. */
export function renderStageGraph(steps: readonly ViewStep[]): Html {
  const stages = steps.filter(({ level }) => level === 'stage');
  if (stages.length === 0) return markup`<p>The run has no stages.</p>`;
  const layers = computeLayers(stages);
  if (layers.length > MAX_COLUMNS && layers.length === stages.length) return renderChain(layers.flat());
  const down = renderGraph(stages, placeDown(layers), 'down');
  const fitsAcross = layers.length <= MAX_COLUMNS && layers.every((layer) => layer.length <= MAX_COLUMNS);
  return markup`<div class="graph">${fitsAcross && renderGraph(stages, placeAcross(layers), 'across')}${down}</div>`;
}

/** A long sequence wraps like text, because a column of it would fill pages. */
function renderChain(stages: readonly ViewStep[]): Html {
  const links = stages.map((stage, index) => {
    const arrow =
      index < stages.length - 1 && describeEdge({ x: 0, y: 0 }, { x: CHAIN_PITCH, y: 0 }, 'across');
    return markup`<svg width="${CHAIN_PITCH}" height="${NODE.height}">${renderNode(stage, { x: 0, y: 0 })}<path d="${arrow}" /></svg>`;
  });
  return markup`<div class="graph chain" role="img" aria-label="Order of the stages">${links}</div>`;
}

function computeLayers(stages: readonly ViewStep[]): ViewStep[][] {
  const nodes = stages.map(({ id, dependsOn }) => ({ name: id, dependsOn }));
  return computeGraphLayers(nodes).map((layer) => layer.flatMap((index) => stages[index] ?? []));
}

function placeAcross(layers: readonly ViewStep[][]): Map<string, Point> {
  const rows = Math.max(...layers.map((layer) => layer.length));
  return new Map(
    layers.flatMap((layer, column) =>
      layer.map(({ id }, row) => [
        id,
        { x: column * ACROSS_PITCH.x, y: (row + (rows - layer.length) / 2) * ACROSS_PITCH.y },
      ]),
    ),
  );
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
  const width = Math.max(...[...places.values()].map(({ x }) => x)) + NODE.width + 2;
  const height = Math.max(...[...places.values()].map(({ y }) => y)) + NODE.height + 2;
  const edges = listDirectEdges(stages).map(([from, to]) =>
    describeEdge(placeOf(from), placeOf(to), direction),
  );
  return markup`<svg class="${direction}" width="${width}" height="${height}" viewBox="-1 -1 ${width} ${height}" role="img" aria-label="Order of the stages"><path d="${edges.join('')}" />${stages.map((stage) => renderNode(stage, placeOf(stage.id)))}</svg>`;
}

/** Leaves out a dependency that follows from the others, because its line would run behind the stages in between. */
function listDirectEdges(stages: readonly ViewStep[]): [from: string, to: string][] {
  const dependencies = new Map(stages.map(({ id, dependsOn }) => [id, dependsOn]));
  return stages.flatMap(({ id, dependsOn }) => {
    const implied = new Set(dependsOn.flatMap((direct) => dependencies.get(direct) ?? []));
    // Iterating a Set also visits what is added meanwhile.
    for (const ancestor of implied) for (const next of dependencies.get(ancestor) ?? []) implied.add(next);
    return dependsOn.filter((from) => !implied.has(from)).map((from): [string, string] => [from, id]);
  });
}

/** A curve with an arrowhead, as SVG path data. */
function describeEdge(from: Point, to: Point, direction: Direction): string {
  if (direction === 'across') {
    const [x1, y1, x2, y2] = [from.x + NODE.width, from.y + NODE.height / 2, to.x, to.y + NODE.height / 2];
    const middle = (x1 + x2 - 6) / 2;
    return `M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2 - 6} ${y2}h6m-5 -4l5 4l-5 4`;
  }
  const [x1, y1, x2, y2] = [from.x + NODE.width / 2, from.y + NODE.height, to.x + NODE.width / 2, to.y];
  return `M${x1} ${y1}C${x1} ${y1 + 12} ${x2} ${y2 - 18} ${x2} ${y2 - 6}v6m-4 -5l4 5l4 -5`;
}

function renderNode({ name, phase, tone, start, end }: ViewStep, { x, y }: Point): Html {
  const duration = formatSpan(toMs(end) - toMs(start));
  // An inner SVG clips a name whose characters are wider than usual.
  return markup`<svg class="node ${tone}" x="${x}" y="${y}" width="${NODE.width}" height="${NODE.height}"><rect x="0.5" y="0.5" width="${NODE.width - 1}" height="${NODE.height - 1}" rx="5" /><text class="name" x="9" y="17">${shorten(name, MAX_NAME)}</text><text x="9" y="33">${phase}${duration && ` · ${duration}`}</text></svg>`;
}
