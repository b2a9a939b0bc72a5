/** The geometry of a graph of steps, in layers: a step comes after every step that it depends on. */
import { computeGraphLayers } from '../../../core/graph.js';
import type { ViewStep } from '../../../core/view/model.js';

export interface Point {
  x: number;
  y: number;
}

export interface Size {
  width: number;
  height: number;
}

export type Direction = 'across' | 'down';

export function computeLayers(steps: readonly ViewStep[]): ViewStep[][] {
  const nodes = steps.map(({ id, dependsOn }) => ({ name: id, dependsOn }));
  return computeGraphLayers(nodes).map((layer) => layer.flatMap((index) => steps[index] ?? []));
}

/** Places each layer in a column. @param pitch the distance between the corners of neighbors */
export function placeAcross(layers: readonly ViewStep[][], pitch: Point): Map<string, Point> {
  const rows = Math.max(...layers.map((layer) => layer.length));
  return new Map(
    layers.flatMap((layer, column) =>
      layer.map(({ id }, row) => [
        id,
        { x: column * pitch.x, y: (row + (rows - layer.length) / 2) * pitch.y },
      ]),
    ),
  );
}

export const measureGraph = (places: ReadonlyMap<string, Point>, node: Size): Size => ({
  width: Math.max(...[...places.values()].map(({ x }) => x)) + node.width,
  height: Math.max(...[...places.values()].map(({ y }) => y)) + node.height,
});

/** Leaves out a dependency that follows from the others, because its line would run behind the steps in between. */
export function listDirectEdges(steps: readonly ViewStep[]): [from: string, to: string][] {
  const dependencies = new Map(steps.map(({ id, dependsOn }) => [id, dependsOn]));
  return steps.flatMap(({ id, dependsOn }) => {
    const implied = new Set(
      dependsOn.length < 2 ? [] : dependsOn.flatMap((direct) => dependencies.get(direct) ?? []),
    );
    // Iterating a Set also visits what is added meanwhile.
    for (const ancestor of implied) for (const next of dependencies.get(ancestor) ?? []) implied.add(next);
    return dependsOn.filter((from) => !implied.has(from)).map((from): [string, string] => [from, id]);
  });
}

/** A curve with an arrowhead between two nodes, as SVG path data. */
export function describeEdge(from: Point, to: Point, direction: Direction, node: Size): string {
  if (direction === 'across') {
    const [x1, y1, x2, y2] = [from.x + node.width, from.y + node.height / 2, to.x, to.y + node.height / 2];
    const middle = (x1 + x2 - 6) / 2;
    return `M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2 - 6} ${y2}h6m-5 -4l5 4l-5 4`;
  }
  const [x1, y1, x2, y2] = [from.x + node.width / 2, from.y + node.height, to.x + node.width / 2, to.y];
  return `M${x1} ${y1}C${x1} ${y1 + 12} ${x2} ${y2 - 18} ${x2} ${y2 - 6}v6m-4 -5l4 5l4 -5`;
}
