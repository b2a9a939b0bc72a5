import { listActionStatuses } from '../../../../api/plan/status-actions.js';
import type { StageStatus } from '../../../../api/plan/types.js';
import { isTerminalItem } from '../../../../api/core/phase.js';
import { listDetailedSteps } from '../../../../api/plan/view/run-details.js';
import { stepTree } from '../../core/render/steps.js';
import type { TreeNode } from '../../core/render/tree.js';

export const executionTree = (stageStatuses: StageStatus[], now: number): TreeNode[] =>
  stepTree(listDetailedSteps({ stageStatuses }), now);

export const actionMessages = (stages: readonly StageStatus[]): string[] =>
  listActionStatuses(stages).map(({ message }) => message ?? '');

/** Formats the reason and message of a finished run, omitting a reason that only repeats the phase. */
export function formatOutcomeNote(status: { phase?: string; reason?: string; message?: string }): string {
  const reason = status.phase === 'Succeeded' || status.reason === status.phase ? undefined : status.reason;
  return [reason, status.message].filter((part) => part !== undefined && part !== '').join(': ');
}

/**
 * Shrinks a tree to a maximum number of lines, keeping running and failed items visible the longest. It collapses
 * finished stages first, then pending stages, then finished workflows, and finally truncates the rest.
 */
export function compactTree(nodes: readonly TreeNode[], maxLines: number): TreeNode[] {
  let tree = [...nodes];
  const folds: ((node: TreeNode) => boolean)[] = [
    (node) => node.phase === 'Succeeded' || node.phase === 'Skipped',
    (node) => node.phase === 'Pending',
    (node) => isTerminalItem(node.phase),
  ];
  for (const shouldCollapse of folds) {
    if (countLines(tree) <= maxLines) return tree;
    tree = tree.map((node) => (shouldCollapse(node) ? collapse(node) : node));
  }
  if (countLines(tree) <= maxLines) return tree;
  tree = tree.map((node) => ({
    ...node,
    children: node.children.map((child) => (child.phase === 'Running' ? child : collapse(child))),
  }));
  if (countLines(tree) <= maxLines) return tree;
  // With many stages, each sequence of inactive stages becomes one summary line.
  return collapseInactive(tree, maxLines);
}

function collapseInactive(tree: readonly TreeNode[], maxLines: number): TreeNode[] {
  const isActive = (node: TreeNode): boolean => node.phase === 'Running' || node.phase === 'Failed';
  const kept: TreeNode[] = [];
  let hidden: TreeNode[] = [];
  const flush = (): void => {
    if (hidden.length === 1) kept.push(hidden[0]!);
    if (hidden.length > 1) kept.push(summaryOf(hidden));
    hidden = [];
  };
  for (const node of tree) {
    if (isActive(node)) {
      flush();
      kept.push(node);
    } else hidden.push(node);
  }
  flush();
  if (countLines(kept) <= maxLines) return kept;
  const flat = kept.map(collapse);
  if (flat.length <= maxLines) return flat;
  const availableLines = Math.max(0, maxLines - 1);
  return [...flat.slice(0, availableLines), summaryOf(flat.slice(availableLines))].slice(
    0,
    Math.max(1, maxLines),
  );
}

function summaryOf(nodes: readonly TreeNode[]): TreeNode {
  const counts = new Map<string, number>();
  for (const { phase = '' } of nodes) counts.set(phase, (counts.get(phase) ?? 0) + 1);
  const text = [...counts].map(([phase, count]) => `${count} ${phase || 'more'}`).join(', ');
  return { label: `… ${text}`, children: [] };
}

function collapse(node: TreeNode): TreeNode {
  const actions = countLines(node.children);
  if (actions === 0) return node;
  return { ...node, children: [] };
}

function countLines(nodes: readonly TreeNode[]): number {
  return nodes.reduce((sum, node) => sum + 1 + countLines(node.children), 0);
}
