import type { Documents } from './documents.js';
import type { OperationRow } from './rows.js';

export async function operationsOf(documents: Documents, run: string): Promise<OperationRow[]> {
  const rows = await documents.list<OperationRow>('operation');
  return rows.map(({ row }) => row).filter((row) => row.run === run);
}
