/** An item that can depend on others in its list: a stage in a plan, or an action in a workflow. */
export interface GraphNode {
  name: string;
  dependsOn?: readonly string[] | undefined;
  /** The items that it comes after only because of its place in the list. They need not succeed. */
  follows?: readonly string[] | undefined;
  /** It comes after every earlier item of the list. */
  finally?: boolean | undefined;
}

export type GraphProblem =
  | { kind: 'unknown'; index: number; dependency: number; name: string }
  | { kind: 'self'; index: number; dependency: number }
  /** The names along the cycle, with the first repeated at the end. */
  | { kind: 'cycle'; path: string[] };

/** A list runs as a graph if any item has a dependency. Otherwise it runs in list order (S4.2). */
export const isGraph = (nodes: readonly GraphNode[]): boolean =>
  nodes.some((node) => (node.dependsOn?.length ?? 0) > 0);

/**
 * Returns the indexes that each node depends on. Names are unique in a validated list. Unknown names are omitted,
 * because {@link checkGraph} reports them.
 */
export function resolveDependencies(nodes: readonly GraphNode[]): number[][] {
  const position = new Map(nodes.map((node, index) => [node.name, index]));
  return nodes.map((node, own) =>
    node.finally === true
      ? [...nodes.keys()].slice(0, own)
      : [...new Set([...(node.dependsOn ?? []), ...(node.follows ?? [])])].flatMap((name) => {
          const index = position.get(name);
          return index === undefined ? [] : [index];
        }),
  );
}

/** Finds unknown dependencies, nodes that depend on themselves and at most one cycle. */
export function checkGraph(nodes: readonly GraphNode[]): GraphProblem[] {
  const known = new Set(nodes.map((node) => node.name));
  const problems: GraphProblem[] = [];
  nodes.forEach((node, index) => {
    (node.dependsOn ?? []).forEach((name, dependency) => {
      if (name === node.name) problems.push({ kind: 'self', index, dependency });
      else if (!known.has(name)) problems.push({ kind: 'unknown', index, dependency, name });
    });
  });
  const cycle = findCycle(nodes);
  if (cycle !== undefined) problems.push({ kind: 'cycle', path: cycle });
  return problems;
}

/** Finds one cycle of two or more nodes. It is iterative so that a chain of 2,000 nodes cannot overflow the stack. */
function findCycle(nodes: readonly GraphNode[]): string[] | undefined {
  const edges = resolveDependencies(nodes).map((targets, index) =>
    targets.filter((target) => target !== index),
  );
  const state = new Array<'new' | 'open' | 'done'>(nodes.length).fill('new');
  for (let root = 0; root < nodes.length; root += 1) {
    if (state[root] !== 'new') continue;
    const path: { node: number; next: number }[] = [{ node: root, next: 0 }];
    state[root] = 'open';
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      const target = edges[top.node]?.[top.next];
      top.next += 1;
      if (target === undefined) {
        state[top.node] = 'done';
        path.pop();
      } else if (state[target] === 'open') {
        const from = path.findIndex((step) => step.node === target);
        return [...path.slice(from).map((step) => step.node), target].map(
          (index) => nodes[index]?.name ?? '',
        );
      } else if (state[target] === 'new') {
        state[target] = 'open';
        path.push({ node: target, next: 0 });
      }
    }
  }
  return undefined;
}

/** Groups nodes into layers that could run concurrently. `describe` shows them next to the actual order. */
export function computeGraphLayers(nodes: readonly GraphNode[]): number[][] {
  if (!isGraph(nodes)) return nodes.map((_, index) => [index]);
  const edges = resolveDependencies(nodes);
  const depth = new Array<number>(nodes.length).fill(0);
  // Depth is capped at the number of nodes, so a cycle cannot loop forever.
  for (let round = 0; round < nodes.length; round += 1) {
    let changed = false;
    edges.forEach((targets, index) => {
      const deepest = Math.max(0, ...targets.map((target) => (depth[target] ?? 0) + 1));
      if (deepest > (depth[index] ?? 0) && deepest < nodes.length) {
        depth[index] = deepest;
        changed = true;
      }
    });
    if (!changed) break;
  }
  const result: number[][] = [];
  depth.forEach((level, index) => (result[level] ??= []).push(index));
  return result.filter((layer) => layer !== undefined);
}

/** All direct and transitive dependencies of a node. */
export function listAncestors(edges: readonly number[][], index: number): Set<number> {
  const found = new Set<number>();
  const queue = [...(edges[index] ?? [])];
  for (let node = queue.pop(); node !== undefined; node = queue.pop()) {
    if (found.has(node)) continue;
    found.add(node);
    queue.push(...(edges[node] ?? []));
  }
  return found;
}
