import { checkGraph } from '../../core/graph.js';
import type { GraphNode } from '../../core/graph.js';
import type { Problem } from '../../core/problem.js';
import { error } from '../../core/schemas/fields.js';

/** Reports dependencies that cannot be satisfied: `UnknownDependency` and `DependencyCycle`. */
export function checkDependencies(nodes: readonly GraphNode[], path: string, what: string): Problem[] {
  return checkGraph(nodes).map((fault) => {
    switch (fault.kind) {
      case 'unknown': {
        const names = nodes.slice(0, 20).map((node) => node.name);
        return error(
          `${path}[${fault.index}].dependsOn[${fault.dependency}]`,
          'UnknownDependency',
          `refers to ${what} "${fault.name}", which does not exist here; available: ${names.join(', ')}${nodes.length > 20 ? ', …' : ''}`,
        );
      }
      case 'self':
        return error(
          `${path}[${fault.index}].dependsOn[${fault.dependency}]`,
          'DependencyCycle',
          `${what} "${nodes[fault.index]?.name ?? ''}" depends on itself; remove it`,
        );
      case 'cycle':
        return error(
          path,
          'DependencyCycle',
          `dependsOn forms a cycle, so none of these can start: ${fault.path.join(' → ')}`,
        );
    }
  });
}
