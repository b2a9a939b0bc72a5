import type { WorkspaceDocuments } from './documents.js';
import type { OperationRow } from './rows.js';

export async function listRunOperations(documents: WorkspaceDocuments, run: string): Promise<OperationRow[]> {
  const rows = await documents.list<OperationRow>('operation');
  return rows.map(({ row }) => row).filter((row) => row.run === run);
}
