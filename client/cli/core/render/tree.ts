import type { Style } from './style.js';
import { clipLine, truncateToWidth, oneLine, padTo, visibleWidth, wrapText } from './text.js';

/** A tree node. Its texts are plain, and the renderer sanitizes and colors them. */
export interface TreeNode {
  /** Determines the symbol and color. Absent for nodes that have no state. */
  phase?: string;
  label: string;
  /** The node's type, such as an action type. */
  kind?: string;
  /** Elapsed time. */
  time?: string;
  /** A reason, message or other detail. */
  note?: string;
  /** Further lines below the node, which are wrapped and never truncated. */
  facts?: string[] | undefined;
  children: TreeNode[];
}

export interface TreeLayout {
  style: Style;
  /** Available columns. Undefined means unlimited. */
  width?: number;
  /** Whether to wrap a note that does not fit. By default it is truncated. */
  wrapNotes?: boolean;
}

const LABEL_MAX = 48;
const GAP = '  ';

interface Row {
  node: TreeNode;
  /** The branch characters before the symbol. */
  stem: string;
  /** The branch characters for continuation lines. */
  under: string;
}

/** Renders a tree with aligned columns: branches, symbol, label, kind, time and note. */
export function renderTree(nodes: readonly TreeNode[], layout: TreeLayout): string[] {
  const rows = nodes.flatMap((node) => flattenNode(node, '', '', layout.style.unicode));
  const head = ({ node, stem }: Row): number =>
    stem.length + (node.phase === undefined ? 0 : 2) + visibleWidth(oneLine(node.label));
  const columns = {
    label: Math.min(LABEL_MAX, Math.max(0, ...rows.map(head))),
    kind: Math.max(0, ...rows.map(({ node }) => visibleWidth(oneLine(node.kind ?? '')))),
    time: Math.max(0, ...rows.map(({ node }) => (node.time ?? '').length)),
  };
  return rows.flatMap((row) => [...renderRow(row, columns, layout), ...renderFacts(row, layout)]);
}

function renderFacts({ node, under }: Row, { style, width = Infinity }: TreeLayout): string[] {
  return (node.facts ?? []).flatMap((fact) => {
    const lines = width === Infinity ? [oneLine(fact)] : wrapText(oneLine(fact), width - under.length - 2);
    return lines.map((line, index) => style.dim(`${under}${index === 0 ? '' : '  '}${line}`));
  });
}

function flattenNode(node: TreeNode, stem: string, under: string, unicode: boolean): Row[] {
  const lines = unicode
    ? { branch: '├─ ', last: '└─ ', through: '│  ' }
    : { branch: '|- ', last: '`- ', through: '|  ' };
  const bar = node.children.length > 0 ? lines.through : '   ';
  return [
    { node, stem, under: under + bar },
    ...node.children.flatMap((child, index) => {
      const isLast = index === node.children.length - 1;
      return flattenNode(
        child,
        under + (isLast ? lines.last : lines.branch),
        under + (isLast ? '   ' : lines.through),
        unicode,
      );
    }),
  ];
}

function renderRow(
  row: Row,
  columns: { label: number; kind: number; time: number },
  layout: TreeLayout,
): string[] {
  const { style, width } = layout;
  const { node, stem } = row;
  const sign = node.phase === undefined ? '' : `${style.sign(node.phase)} `;
  const label = oneLine(node.label);
  const styled =
    node.phase === undefined || node.phase === 'Succeeded' ? label : style.phase(node.phase, label);
  const cells = [padTo(`${style.dim(stem)}${sign}${styled}`, columns.label)];
  if (columns.kind > 0) cells.push(padTo(style.dim(oneLine(node.kind ?? '')), columns.kind));
  if (columns.time > 0) cells.push(style.dim((node.time ?? '').padStart(columns.time)));
  const head = cells.join(GAP);
  const note = oneLine(node.note ?? '');
  if (note === '')
    return [width === undefined ? head.trimEnd() : clipLine(head.trimEnd(), width, style.unicode)];

  const color = (text: string): string =>
    node.phase === 'Failed' || node.phase === 'Cancelled' ? style.phase(node.phase, text) : style.dim(text);
  const before = visibleWidth(head) + GAP.length;
  if (width === undefined) return [`${head}${GAP}${color(note)}`];
  if (layout.wrapNotes !== true) {
    const available = width - before;
    return [
      available < 8
        ? clipLine(head, width, style.unicode)
        : `${head}${GAP}${color(truncateToWidth(note, available, style.unicode))}`,
    ];
  }
  const MIN_NOTE = 32;
  if (width - before >= MIN_NOTE) {
    const [first = '', ...rest] = wrapText(note, width - before);
    const margin = padTo(style.dim(row.under), before);
    return [`${head}${GAP}${color(first)}`, ...rest.map((line) => `${margin}${color(line)}`)];
  }
  // There is too little space next to the columns, so put the note on the following lines.
  const margin = `${style.dim(row.under)}  `;
  return [
    clipLine(head, width, style.unicode),
    ...wrapText(note, width - visibleWidth(margin)).map((line) => `${margin}${color(line)}`),
  ];
}
