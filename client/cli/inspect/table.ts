import type { KubeObject } from '../../../kube/object.js';
import type { KindTable } from '../core/kind-support.js';
import { formatPrinterCell } from '../core/printer-columns.js';
import { oneLine } from '../core/render/text.js';
import type { KindSource } from './source.js';

const NAME_ONLY: KindTable = { header: ['NAME'], row: ({ metadata }) => [oneLine(metadata.name)] };

/** Builds the columns of a kind: the system's own if it has any, and otherwise those of `kubectl get`. */
export async function buildTable(source: KindSource, { isWide }: { isWide: boolean }): Promise<KindTable> {
  const { table = NAME_ONLY } = source.support;
  const printerColumns = isWide || table === NAME_ONLY ? await source.loadColumns() : [];
  const added = printerColumns.filter(
    ({ name, priority }) => (isWide || priority === undefined) && !table.header.includes(name.toUpperCase()),
  );
  // A message stays last, because it has no fixed width.
  const at = table.header.at(-1) === 'MESSAGE' ? -1 : table.header.length;
  const arrange = (namespace: string, own: readonly string[], more: string[]): string[] => [
    ...(source.spansNamespaces ? [namespace] : []),
    ...own.slice(0, at),
    ...more,
    ...own.slice(at),
  ];
  return {
    header: arrange(
      'NAMESPACE',
      table.header,
      added.map(({ name }) => name.toUpperCase()),
    ),
    row: (object: KubeObject, options) =>
      arrange(
        oneLine(object.metadata.namespace ?? ''),
        table.row(object, options),
        added.map((column) => formatPrinterCell(column, object, options.now)),
      ),
  };
}
